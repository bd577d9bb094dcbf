import ClusterSimulation
import Testing

/// The simulation stage of `compose/check` runs whole seeds.
@Suite struct ApplicationTests {
    /// A run without faults, in which the operator gives one kind of order.
    private func options(_ seed: UInt64, only action: String) -> ClusterSimulation.Options {
        var options = ClusterSimulation.Options(seed: seed)
        (options.hasApplication, options.machines) = (true, 3)
        options.without =
            ClusterSimulation.faults + ClusterSimulation.actions.filter { $0 != action }
        return options
    }

    /// The search begins at a seed that is known to show the bug, and so costs little.
    @Test(arguments: [
        (ApplicationBug.unjudgedUpdates, "source", UInt64(14), "all machines keep the release"),
        (.secondCopies, "config", 2, "a second copy"),
        (.forgottenEnds, "drain", 2, "runs again"),
    ])
    func aPlantedBugIsFound(_ bug: ApplicationBug, action: String, first: UInt64, finding: String)
        throws
    {
        let seed = (first...200).first { seed in
            var planted = options(seed, only: action)
            planted.applicationBug = bug
            return "\(ClusterSimulation.run(planted))".contains(finding)
        }
        let clean = options(try #require(seed), only: action)
        #expect(ClusterSimulation.run(clean).violation == nil, "replay: \(clean.line)")
    }

    @Test func theLeaderUpdatesADatabaseWhoseTagMoves() {
        let report = (6...20).lazy.map { ClusterSimulation.run(options($0, only: "pull")) }
            .first { $0.counters.autoUpdates > 0 || $0.violation != nil }
        #expect(report != nil && report?.violation == nil)
    }

    /// `SwitchChecks` and `SpreadChecks` judge these runs.
    @Test func aCalmRolloutSwitchesTheDatabaseOnce() {
        let report = (1...20).lazy.map { ClusterSimulation.run(options($0, only: "release")) }
            .first { $0.counters.switches > 0 && $0.counters.rollouts > 0 || $0.violation != nil }
        #expect(report?.counters.switches == 1 && report?.violation == nil)
    }

    @Test func aLargeProjectIsDeployedChangedAndRemoved() {
        let report = ClusterSimulation.run(options(4, only: "scale"))
        #expect(report.violation == nil && report.counters.largeProjects == 1)
    }

    @Test func aSeedMakesTheSameRunAgain() {
        var options = ClusterSimulation.Options(seed: 6)
        options.hasApplication = true
        let report = ClusterSimulation.run(options)
        #expect(report.counters.deployments > 1 && report.counters.rollouts > 0)
        #expect(ClusterSimulation.run(options) == report)
    }
}
