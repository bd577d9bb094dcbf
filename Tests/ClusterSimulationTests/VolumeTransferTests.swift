import Base
import ClusterSimulation
import Foundation
import Testing

@Suite struct VolumeTransferTests {
    typealias Transfer = ClusterSimulation.Transfer

    /// The soak also kills only the scheduler at each step, and tries more seeds.
    private let isSoak = ProcessInfo.processInfo.environment["MARTLET_SOAK"] != nil

    @discardableResult
    private func run(_ transfer: Transfer, seed: UInt64, seconds: UInt64, without: [String])
        -> ClusterSimulation.Counters
    {
        var options = ClusterSimulation.Options(seed: seed)
        (options.machines, options.transfer, options.duration, options.without) = (
            5, transfer, .seconds(seconds), without
        )
        var lines: [String] = []
        options.trace = { lines.append($0) }
        let report = ClusterSimulation.run(options)
        #expect(
            report.violation == nil,
            "\(transfer), seed \(seed):\n\(lines.suffix(60).joined(separator: "\n"))")
        return report.counters
    }

    @Test(
        arguments: [Transfer.Kind.move, .reboot, .promotion, .automaticPromotion],
        Transfer.Victim.allCases)
    func aCrashAtAnyStepLeavesOneWriterWithAllItsData(
        _ kind: Transfer.Kind, _ victim: Transfer.Victim
    ) {
        let seconds: UInt64 = kind == .automaticPromotion ? 100 : kind == .promotion ? 45 : 25
        for losesPower in isSoak ? [true, false] : [true] {
            let unreached = (1...200).first { step in
                let transfer = Transfer(kind, crashing: victim, at: step, losesPower: losesPower)
                let counters = run(
                    transfer, seed: UInt64(step), seconds: seconds,
                    without: ClusterSimulation.faults)
                // A promotion is given up if the source returns, and a switch if the standby is away.
                if kind == .move || counters.faults == 0 {
                    #expect(counters.handovers == 1, "\(transfer)")
                }
                return counters.faults == 0
            }
            #expect(unreached ?? 0 > 10)
        }
    }

    @Test func operationsSurviveAllFaultsAtOnce() {
        let seeds =
            UInt64(isSoak ? 300 : 8)
        let handovers = (1...seeds).map {
            run(Transfer(.random), seed: $0, seconds: 200, without: ["restore"]).handovers
        }
        #expect(handovers.reduce(0, +) > seeds)
    }

    @Test func aMoveWithoutItsLastPassIsFound() {
        var (options, transfer) = (ClusterSimulation.Options(seed: 1), Transfer(.move))
        transfer.skipsLastPass = true
        (options.machines, options.transfer, options.without) = (
            5, transfer, ClusterSimulation.faults
        )
        #expect("\(ClusterSimulation.run(options))".contains("stale or empty copy"))
    }
}
