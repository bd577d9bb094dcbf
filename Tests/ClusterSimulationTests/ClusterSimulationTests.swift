import Base
import ClusterSimulation
import Testing

@Suite struct ClusterSimulationTests {
    private func options(_ seed: UInt64) -> ClusterSimulation.Options {
        var options = ClusterSimulation.Options(seed: seed)
        options.machines = 5
        options.duration = .seconds(40)
        return options
    }

    /// The simulation stage of `compose/check` runs these seeds and more, in the release build.
    @Test(arguments: UInt64(1)...3) func promisesAreKept(_ seed: UInt64) {
        let options = options(seed)
        #expect(ClusterSimulation.run(options).violation == nil, "replay: \(options.line)")
    }

    /// In this run, a rollback to a failing unit file makes an instance wait for the budget.
    @Test func theDeadlineOfAnInstanceStartsWhenItGoesDown() {
        var options = options(20_261_229_000_002)
        options.without = ["freeze", "lag", "cut", "zoneCut", "loss"]
        #expect(ClusterSimulation.run(options).violation == nil, "replay: \(options.line)")
    }

    @Test func aSeedMakesTheSameWorldAgain() {
        let report = ClusterSimulation.run(options(4))
        #expect(report.counters.faults > 0 && report.counters.assignments > 0)
        #expect(ClusterSimulation.run(options(4)) == report)
    }

    /// Each fault occurs in one of the first seeds, and no run up to that one fails.
    @Test(arguments: ["restore", "busError"]) func theClusterSurvives(_ fault: String) {
        let seed = (1...20 as ClosedRange<UInt64>).first { seed in
            var options = options(seed)
            options.machines = 3
            options.without = ClusterSimulation.faults.filter { $0 != fault && $0 != "member" }
            let report = ClusterSimulation.run(options)
            #expect(report.violation == nil, "replay: \(options.line)")
            return report.counters.restores + report.counters.busErrors > 0
        }
        #expect(seed != nil)
    }

    @Test func unitsStayWithTheirData() {
        var counters = ClusterSimulation.Counters()
        for seed in UInt64(5)...16 {
            let report = ClusterSimulation.run(options(seed))
            #expect(report.violation == nil, "replay: \(options(seed).line)")
            counters += report.counters
        }
        #expect(counters.startsWithData > 0 && counters.abandonments > 0)
    }

    /// Whoever judges must see what is wrong. Some mistakes need a long time to show.
    @Test(arguments: InjectedBug.allCases) func mistakesAreFound(_ planted: InjectedBug) {
        let seed = (1...60 as ClosedRange<UInt64>).first { seed in
            var options = options(seed)
            options.duration = .seconds(120)
            options.injectedBug = planted
            guard ClusterSimulation.run(options).violation != nil else { return false }
            options.injectedBug = nil
            return ClusterSimulation.run(options).violation == nil
        }
        #expect(seed != nil)
    }
}
