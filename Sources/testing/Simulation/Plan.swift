import Base
import Raft
import Store

/// What kind of world a seed makes: how many, how fast, and how badly things go. Each seed draws which
/// faults there are and at which rates; one in ten is calm, one in ten brutal.
package struct Plan {
    enum Weather: String { case calm, mixed, brutal }

    var weather: Weather
    var pace: Pace
    var members: Int
    var clients: Int
    /// How long faults go on; then everything is healed.
    var duration: Instant.Span
    var settings: Store::Settings
    var network: Network.Rates
    var disk: DiskRates
    var faults: FaultRates
    var work: WorkRates
    /// Damage is without measure. The cluster may stop for good, but must not say what is wrong.
    var isBeyondRepair: Bool
    var crafts: Crafts
    /// Rights are asked for, at times.
    var hasAccess: Bool

    struct DiskRates {
        var log: ClosedRange<Instant.Span>
        var state: ClosedRange<Instant.Span>
        var snapshotChunk: Int
        var segmentBytes = Limits.segmentBytes
    }

    struct WorkRates {
        var think: Instant.Span
        var keys: Int
        var valueBytes: Int
        var disconnect: Instant.Span
        /// Relative frequencies, in the order of `Workload.Choice`.
        var weights: [Int]
        var leaseSeconds: ClosedRange<Int>
        var streamCredit: Int
        var connectionCredit: Int
    }

    init(_ options: Simulation.Options) {
        var chance = Chance(seed: options.seed, name: "plan")
        let weather: Weather =
            switch chance.below(10) {
            case 0: .calm
            case 1: .brutal
            default: .mixed
            }
        self.weather = weather
        pace = Plan.pace(options)
        let members = chance.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 7])
        let clients = chance.draw(2...8)
        self.members = options.members ?? members
        self.clients = options.clients ?? clients
        let duration = Instant.Span.milliseconds(UInt64(chance.draw(4_000...16_000)))
        self.duration = options.duration ?? duration
        settings = Plan.settings(&chance)
        settings.recordingBytes = options.recordingBytes
        var buffer = Chance(seed: options.seed, name: "plan.buffer")
        settings.writeBuffer = buffer.pick([0, 4, 32]) * settings.checkpointBytes
        settings.catchUpBytes = buffer.pick([16 << 10, 1 << 30, 1 << 30])
        network = Network.Rates(&chance)
        disk = Plan.disk(&chance)
        faults = FaultRates(weather, options.seed)
        for fault in Fault.allCases where options.without.contains(where: fault.isNamed) {
            faults.omit(fault)
        }
        work = WorkRates(&chance)
        var segments = Chance(seed: options.seed, name: "plan.segments")
        if work.valueBytes <= 100 { disk.segmentBytes = segments.pick(Limits.smallSegments) }
        isBeyondRepair = Plan.isBeyondRepair(options)
        crafts = Crafts(seed: options.seed)
        var access = Chance(seed: options.seed, name: "plan.access")
        hasAccess = access.once(in: 5)
        if pace == .long { stretch(options) }
        if options.isScript { becomeScript(options) }
    }

    private static func settings(_ chance: inout Chance) -> Store::Settings {
        let election = UInt64(chance.draw(150...400))
        return Store::Settings(
            election: .milliseconds(election),
            heartbeat: .milliseconds(election / UInt64(chance.draw(3...8))),
            checkpointBytes: chance.pick([2 << 10, 8 << 10, 32 << 10, 256 << 10]),
            trailingLogBytes: chance.pick([0, 1 << 10, 8 << 10, 64 << 10]),
            proposalTimeout: .milliseconds(UInt64(chance.draw(500...5_000))),
            progressInterval: .milliseconds(UInt64(chance.draw(100...2_000))))
    }

    private static func disk(_ chance: inout Chance) -> DiskRates {
        let slow = UInt64(chance.pick([200, 500, 2_000, 10_000]))
        return DiskRates(
            log: .microseconds(40)...(.microseconds(slow)),
            state: .microseconds(200)...(.microseconds(slow * 20)),
            snapshotChunk: chance.pick([1 << 20, 4 << 10, 512]))
    }
}

extension Plan.WorkRates {
    init(_ chance: inout Chance) {
        think = .milliseconds(UInt64(chance.pick([5, 20, 60, 200])))
        keys = chance.pick([3, 8, 20, 50])
        valueBytes = chance.pick([16, 100, 1_000])
        disconnect = .milliseconds(UInt64(chance.draw(1_000...20_000)))
        weights = Workload.Choice.allCases.map { choice in
            chance.once(in: 6) ? 0 : choice.weight * chance.draw(1...4)
        }
        if !weights.contains(where: { $0 > 0 }) || weights[0] == 0 { weights[0] = 10 }
        leaseSeconds = chance.coin() ? 1...2 : 1...6
        streamCredit = chance.pick([4 << 10, 6 << 10, 16 << 10, 1 << 20])
        connectionCredit = chance.pick([6 << 10, 16 << 10, 64 << 10, 1 << 20])
    }
}
