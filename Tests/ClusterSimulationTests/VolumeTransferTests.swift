import ClusterSimulation
import Testing

/// The soak's simulation stage runs every step of every combination.
@Suite struct VolumeTransferTests {
    typealias Transfer = ClusterSimulation.Transfer

    private func run(_ transfers: [Transfer], seed: UInt64 = 1) -> ClusterSimulation.Counters {
        var (options, total) = (ClusterSimulation.Options(seed: seed), ClusterSimulation.Counters())
        for transfer in transfers {
            options.transfer = transfer
            ClusterSimulation.runEachStep(options) { options, report in
                #expect(report.violation == nil, "replay: \(options.line)")
                total += report.counters
            }
        }
        return total
    }

    /// Every fifth combination gives each operation every phase, and every fault on every machine.
    @Test(arguments: [
        ("move", 8), ("switchover", 8), ("promotion", 5), ("automaticPromotion", 5),
        ("goingBack", 5),
    ])
    func eachFaultLeavesOneWriterOnTheNewestCopy(_ operation: String, phases: Int) {
        let all = Transfer.matching("\(operation),0")
        let sample = stride(from: 0, to: all.count, by: 5).map { all[$0] }
        let words = sample.map { $0.description.split(separator: ",") }
        #expect(Set(words.map { $0[1] }).count == phases)
        #expect(Set(words.map { $0[2...3] }).count == 9 * 3)
        let counters = run(sample)
        #expect(counters.handoverFaults == sample.count)
        #expect(counters.restores >= 6 && counters.removals >= 6)
    }

    @Test func aPhaseIsInterruptedAtEachOfItsSteps() {
        let counters = run(Transfer.matching("move,installing,power,target"))
        #expect(counters.handoverFaults > 3 && counters.handovers == counters.handoverFaults)
    }

    /// The one loss is that of the promotion itself.
    @Test(arguments: ["restore,source", "restore,target", "suspend,source", "slowReboot,target"])
    func aPromotionIsNotUndone(by fault: String) {
        let counters = run(Transfer.matching("automaticPromotion,done,\(fault),0"))
        #expect(counters.losses == 1 && counters.suggestedCommands == 0)
    }

    /// The replaced source returns while the unit's lock is free.
    @Test(arguments: [
        "automaticPromotion,starting,power,target,0", "promotion,done,lateRestore,leader,0",
    ])
    func aFreeLockStartsNoReplacedCopy(_ words: String) {
        #expect(run(Transfer.matching(words)).losses == 1)
    }

    /// A task's end, its report and the machine's ledger reach the leader at different times.
    @Test(arguments: [
        "move,installing,slowReboot,target,5", "move,installing,restore,target,1",
        "promotion,starting,lateRestore,leader,11", "promotion,done,restore,source,20",
        "switchover,starting,restore,source,2",
    ])
    func aFaultAroundATaskLeavesNothingBehind(_ words: String) {
        #expect(run(Transfer.matching(words)).handoverFaults == 1)
    }

    @Test(arguments: UInt64(1)...4)
    func aStandbyTakesOverFromAMachineThatKeepsDroppingOut(seed: UInt64) {
        let counters = run(Transfer.matching("limping"), seed: seed)
        #expect(counters.handovers == 1 && counters.suggestedCommands == 0)
    }

    @Test func operationsSurviveAllFaultsAtOnce() {
        var total = ClusterSimulation.Counters()
        for seed in UInt64(1)...4 { total += run(Transfer.matching("random"), seed: seed) }
        #expect(total.handovers > 4 && total.restores > 0)
    }

    @Test(arguments: [
        (Transfer.Bug.noLastPass, "move,done,kill,leader,0", "stale or empty copy"),
        (.trustedBackup, "automaticPromotion,done,restore,target,0", "stale or empty copy"),
        (.noGate, "automaticPromotion,done,suspend,source,0", "two writers"),
        (.noRebootNotice, "move,done,slowReboot,target,0", "loses writes"),
    ])
    func aPlantedBugIsFound(_ bug: Transfer.Bug, words: String, finding: String) {
        var options = ClusterSimulation.Options(seed: 1)
        options.transfer = Transfer.matching(words).first
        options.transfer?.bug = bug
        #expect("\(ClusterSimulation.run(options))".contains(finding))
    }
}
