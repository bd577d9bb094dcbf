import Base
import Testing

@testable import Simulation

/// A world that fails is made small, and runs again from its line.
@Suite struct ShrinkTests {
    @Test func findsTheLeastThatFails() throws {
        func planted(_ seed: UInt64) -> Simulation.Options {
            var options = Simulation.Options(seed: seed, duration: .milliseconds(1_500))
            options.planted = Simulation.Planted(operations: 6, crashes: 1)
            return options
        }
        // One in which much happens before.
        let options = try #require(
            (1...50).lazy.map(planted).first {
                let report = Simulation.run($0)
                return report.violation?.text == "planted" && report.statistics.events > 400
            })
        let whole = Simulation.run(options)
        let shrunk = try #require(Shrink(options, limit: 120))
        let small = shrunk.smallest
        #expect(shrunk.report.violation?.text == "planted")
        #expect(small.operations! <= 6)
        #expect(small.without.count >= Simulation.faults.count - 2)
        #expect(small.duration! <= .milliseconds(1_500))
        #expect(shrunk.report.statistics.events < whole.statistics.events)
        #expect(Simulation.run(small) == shrunk.report)
    }

    @Test func hasNothingToShrinkWhereAllIsWell() {
        var options = Simulation.Options(seed: 1, clients: 1, duration: .milliseconds(300))
        options.operations = 2
        #expect(Shrink(options) == nil)
    }

    @Test func theLineSaysAllThatWasChosen() {
        var options = Simulation.Options(
            seed: 7, members: 3, clients: 2, duration: .milliseconds(900))
        options.pace = .dense
        options.operations = 5
        options.without = ["crash", "outage"]
        options.crashAt = 40
        #expect(
            options.line
                == "swift run -c release martlet-simulate --seed 7 --pace dense --members 3 "
                + "--clients 2 --ticks 900 --operations 5 --crash-at 40 --without crash "
                + "--without outage")
    }
}

/// Options change what they name and nothing else.
@Suite struct OptionTests {
    @Test func withoutAFaultItNeverComes() {
        var lines: [String] = []
        var options = Simulation.Options(seed: 2, duration: .milliseconds(5_000))
        options.trace = { if $0.contains("> crash") { lines.append($0) } }
        _ = Simulation.run(options)
        #expect(!lines.isEmpty)
        lines = []
        options.without = Simulation.faults
        _ = Simulation.run(options)
        #expect(lines.isEmpty)
    }

    @Test func clientsStopAfterTheLastOperation() {
        var options = Simulation.Options(seed: 2, duration: .milliseconds(2_000))
        options.operations = 7
        let report = Simulation.run(options)
        #expect(report.violation == nil, "\(options.line)")
        // What follows are the probe's.
        #expect((7...40).contains(report.statistics.operations))
    }

    @Test func aDurationDoesNotShiftWhatIsDrawn() {
        let drawn = World(Simulation.Options(seed: 3)).plan
        let said = World(Simulation.Options(seed: 3, duration: .seconds(1))).plan
        #expect(drawn.settings == said.settings)
        #expect(drawn.work.weights == said.work.weights)
    }

    @Test func longWorldsAreHoursOfAnOrdinaryDay() {
        var options = Simulation.Options(seed: 6, members: 3, duration: .seconds(120))
        options.pace = .long
        let report = Simulation.run(options)
        #expect(report.violation == nil, "\(options.line)")
        #expect(report.pace == .long)
        #expect(report.statistics.events < 120 * 4_000)
    }

    @Test func paceIsDrawnUnlessItIsSaid() {
        let paces = (1...64).map { World(Simulation.Options(seed: $0)).plan.pace }
        #expect(paces.contains(.long) && paces.contains(.dense))
        let timed = (1...64).map {
            World(Simulation.Options(seed: $0, duration: .seconds(1))).plan.pace
        }
        #expect(timed.allSatisfy { $0 == .dense })
    }
}

/// Power fails at each effect of a short script.
@Suite struct ExhaustionTests {
    @Test(arguments: zip([1, 3], [1, 7])) func keepsItsPromisesWhereverPowerFails(
        members: Int, step: Int
    ) {
        var reports: [Simulation.Report] = []
        let options = Simulation.Options(seed: 1, members: members, duration: .milliseconds(700))
        let (effects, failed) = Simulation.crashEverywhere(options, step: step) {
            reports.append($0)
        }
        #expect(effects > 20)
        #expect(failed.isEmpty, "\(failed.map(\.line))")
        #expect(reports.count == effects / step + 1)
        #expect(reports[0].statistics.crashes == 0)
        #expect(reports.dropFirst().allSatisfy { $0.statistics.crashes == 1 })
        #expect(reports[0].statistics.checkpoints > 0)
    }
}

/// What happens seldom does happen, and promises are kept meanwhile.
@Suite struct EventTests {
    private func total(
        _ seeds: some Sequence<UInt64>, _ choose: (inout Simulation.Options) -> Void
    ) -> RunStatistics {
        var total = RunStatistics()
        for seed in seeds {
            var options = Simulation.Options(seed: seed)
            choose(&options)
            let report = Simulation.run(options)
            #expect(report.violation == nil, "\(options.line)")
            total += report.statistics
        }
        return total
    }

    @Test func machinesAreReplacedOlderProgramsRefusedBackupsRestored() {
        var tally = total([18, 54]) { $0.pace = .dense }
        for seed in UInt64(1)...200
        where tally.replacements == 0 || tally.refusedDowngrades == 0 || tally.restorations == 0 {
            tally += total([seed]) {
                ($0.clients, $0.duration, $0.without) = (2, .seconds(5), ["outage"])
            }
        }
        #expect(tally.replacements > 0)
        #expect(tally.refusedDowngrades > 0)
        #expect(tally.restorations > 0)
        #expect(tally.replays > 0)
    }
}
