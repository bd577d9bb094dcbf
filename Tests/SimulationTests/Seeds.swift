import Testing

@testable import Simulation

/// Every seed that the simulator ever failed with, and what it was. A seed's world changes with the
/// simulator; what took long to find has a test of its own, too, in the room where it was mended.
private let pastFailures: [PastFailure] = [
    PastFailure(6, "a range had more keys at an earlier revision than were kept of it"),
    PastFailure(9, "a refusal that crossed with a copy of its batch made the batch twice"),
    PastFailure(12, "every member of a cluster restarted at once"),
    PastFailure(18, "a lost machine was replaced, which the ledger did not know of"),
    PastFailure(54, "the same, three times"),
    PastFailure(22, "a member that doubts its state asked for another without end"),
    PastFailure(88, "leases lived on while a leader replayed its log"),
    PastFailure(99, "a loop turned while a disk took its time with a vote", .long),
    PastFailure(273, "what is wrong with a form passed for a secret"),
    PastFailure(305, "a member that was mended doubted itself again at its next start"),
    PastFailure(381, "a log all of whose files were gone began anew as if it were whole"),
    PastFailure(462, "a frozen member slept on after all was healed"),
    PastFailure(469, "a backup of many keys was slower than who waited for it"),
    PastFailure(703, "of two members one doubted its state, and nobody could lead"),
    PastFailure(1184, "late words of a leader kept a member from voting for that very one"),
    PastFailure(2154, "a member was admitted, which its machine was never told"),
    PastFailure(2361, "a power cut while a log was mended hid the damage"),
    PastFailure(2746, "a member passed for mended with the alarm about it yet to come"),
    PastFailure(20_674, "a sole voter promoted a learner that had just lost its disk"),
    PastFailure(20_975, "a segment was dropped while the next one found no room"),
    PastFailure(21_509, "reads waited for a member that was removed"),
    PastFailure(22_748, "the only segment was dropped while the next one found no room"),
    PastFailure(20_261_121_000_030, "who joined read the old changes of members over today's"),
    PastFailure(20_261_217_000_437, "a voter was lost while two sets of voters were in force"),
    PastFailure(
        20_261_217_000_538, "a snapshot took from a client the place in line that it had again"),
    PastFailure(
        20_261_224_000_153, "who was given a snapshot showed no time to live by its own uptime"),
    PastFailure(
        20_261_226_000_139, "who had replaced another and was removed at once was let in again"),
    PastFailure(
        10_011, "the world gave a member that thawed more at once than a segment holds"),
    PastFailure(3_366, "the world was taken to be at rest while the leader had more to apply"),
]

struct PastFailure: Sendable, CustomTestStringConvertible {
    let seed: UInt64
    let pace: Plan.Pace
    let what: String

    init(_ seed: UInt64, _ what: String, _ pace: Plan.Pace = .dense) {
        self.seed = seed
        self.pace = pace
        self.what = what
    }

    var testDescription: String { "\(seed): \(what)" }
}

@Suite struct SeedTests {
    @Test(arguments: pastFailures) func keepsWhatWasMended(past: PastFailure) {
        var options = Simulation.Options(seed: past.seed)
        options.pace = past.pace
        let report = Simulation.run(options)
        #expect(report.violation == nil, "\(options.line): \(past.what)")
    }
}
