import Base
import ClusterSimulation
import Foundation
import Testing

@Suite struct TransferTests {
    typealias Transfer = ClusterSimulation.Transfer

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
        let seconds: UInt64 = kind == .automaticPromotion ? 110 : 60
        for losesPower in [true, false] {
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
            ProcessInfo.processInfo.environment["MARTLET_TRANSFER_SEEDS"].flatMap(UInt64.init) ?? 25
        let handovers = (1...seeds).map {
            run(Transfer(.random), seed: $0, seconds: 200, without: ["restore"]).handovers
        }
        #expect(handovers.reduce(0, +) > seeds)
    }
}
