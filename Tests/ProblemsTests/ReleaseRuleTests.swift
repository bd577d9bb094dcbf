import Base
import ClusterModel
import Problems
import Testing
import Wire

@Suite struct ReleaseRuleTests {
    private var cluster = SampleCluster()

    private func ago(_ seconds: UInt64) -> UInt64 { cluster.ago(seconds) / 1_000_000_000 }

    /// The crash loop began 40 s ago.
    private mutating func crash(updated seconds: UInt64) {
        let since = cluster.ago(40)
        cluster.run("web@1.service", on: "m1") { $0.crashLoopSince = since }
        cluster.view.updateRecords["m1"] = UpdateRecord(version: "2", updated: ago(seconds))
    }

    @Test(arguments: [(UInt64(60), true), (10, false), (3_600, false)])
    mutating func aProblemNamesTheReleaseThatItBeganWith(updated: UInt64, isNamed: Bool) throws {
        crash(updated: updated)
        let problem = try #require(cluster.problems.first)
        #expect(problem.cause.hasSuffix("; this began after 'm1' took version 2") == isNamed)
        #expect(problem.command.hasPrefix("martlet update rollback --machine m1 && ") == isNamed)
    }

    @Test mutating func duringARolloutTheCommandTakesAllMachinesBack() {
        crash(updated: 3_600)
        cluster.view.releaseRollout = ReleaseRollout(version: "2", machines: [.init(name: "m1")])
        #expect(cluster.problems.first?.command == "martlet rollout abort os --roll-back")
        cluster.view.releaseRollout?.knownProblems = ["unit/web@1.service"]
        #expect(cluster.problems.first?.command == "martlet unit status web@1.service")
    }

    @Test mutating func aReleaseThatWasRolledBackIsAWarningForAWeek() {
        cluster.view.releaseRollout = ReleaseRollout(
            version: "2", phase: .finished, rollingBack: true, stepSince: ago(0))
        #expect(cluster.summary == [])
        cluster.view.releaseRollout?.automatic = AutomaticRollout()
        #expect(cluster.summary == ["warning release-rejected release/2"])
        cluster.now = cluster.now + .seconds(7 * 86_400)
        #expect(cluster.summary == [])
    }

    @Test mutating func aBlockerThatLastsIsAWarning() {
        cluster.view.releaseRollout = ReleaseRollout(automatic: .init(blockedSince: ago(599)))
        #expect(cluster.summary == [])
        cluster.now = cluster.now + .seconds(1)
        #expect(cluster.summary == ["warning rollout-blocked rollout"])
    }
}
