import Base
import ClusterModel
import Testing
import UnitFiles
import Wire

@testable import Projects

@Suite struct CompletionTests {
    private typealias T = TestCluster
    private var cluster = TestCluster()

    private func release(_ number: Int, web: String = "ok 0") -> [DeploymentRequest.Service] {
        [
            T.service("migrate", "ok \(number)", "[X-Martlet]\nJob=yes"),
            T.service("web", web, after: ["migrate": .serviceCompleted]),
        ]
    }

    @Test mutating func aRollbackRunsNoJobAndSaysWhoseEffectsStay() throws {
        try cluster.deploy(release(1))
        let first = try #require(cluster.view.jobs["shop:migrate.service"])
        try cluster.up(release(2, web: "hang"))
        cluster.run(seconds: 10)
        try cluster.up(release(3, web: "crash"))
        #expect(
            cluster.settle()?.message.hasSuffix("healthy. 'migrate' had run, and the effects stay")
                == true)
        #expect(cluster.view.desiredStates["shop:migrate.service"]?.earlierRun == first)
        try cluster.deploy(release(4))
        #expect(cluster.view.desiredStates["shop:migrate.service"]?.earlierRun == nil)
    }

    @Test(arguments: [false, true]) mutating func theNextTryDoesNotRepeatAOneOff(isNamed: Bool)
        throws
    {
        let seed = { T.service("seed", "ok \($0 as Int)", "[X-Lifecycle]\nEnds=on-exit") }
        try cluster.deploy([seed(0), T.service("web")])
        try cluster.up([seed(1), T.service("web", "hang")])
        cluster.run(seconds: 5)
        let run = try #require(cluster.view.jobs["shop:seed.service"])
        cluster.broken = ["shop:web.service"]
        cluster.settle()
        try cluster.up([seed(1), T.service("web")]) { $0.named = isNamed ? ["seed"] : [] }
        cluster.run(seconds: 1)
        #expect(
            cluster.view.desiredStates["shop:seed.service"]?.earlierRun == (isNamed ? nil : run))
    }

    @Test mutating func anUnchangedServiceThatKeepsCrashingDoesNotPassBetweenTwoCrashes() throws {
        try cluster.deploy([T.service("web")])
        for second in 0..<60 {
            cluster.broken = second % 9 < 2 ? ["shop:web.service"] : []
            cluster.restarts = UInt32(second / 9 + 1)
            cluster.run(seconds: 1)
            if second == 0 { try cluster.up([T.service("web")]) }
        }
        #expect(cluster.record?.unhealthy.contains("keeps failing") == true)
    }

    @Test mutating func aOneOffThatIsStillRunningIsNamed() throws {
        let seed = { T.service("seed", "ok \($0 as Int)", "[X-Lifecycle]\nEnds=on-exit") }
        try cluster.deploy([seed(900)])
        #expect(
            cluster.view.runNote(on: cluster.record!.services[0], isNamed: true)?.hasPrefix(
                "'seed' is still running") == true)
        try cluster.up([seed(901), T.service("web", "crash")])
        cluster.settle()
        #expect(cluster.record?.completed == ["seed"])
    }

    @Test mutating func aRepairPassesNoSoonerThanItsProblemEnds() throws {
        let record = ProblemRecord(kind: "crash-loop", since: 1)
        cluster.put(SystemKeys.problems + Array("unit/shop:web.service".utf8), record.encoded)
        try cluster.deploy([T.service("web")])
        #expect(cluster.second == 12)
    }

    @Test mutating func onlyNamingWhatHasEndedRunsItAgain() throws {
        try cluster.deploy(release(1))
        #expect(try cluster.up(release(1)) { $0.named = ["web"] }.writes.isEmpty)
        let plan = try cluster.up(release(1)) { $0.named = ["migrate"] }
        #expect(plan.entries.map(\.action?.rawValue) == ["restart", nil])
    }

    @Test(arguments: [("yes", nil), ("no", "update")] as [(String, String?)])
    mutating func statingWhatHoldsAlreadyRestartsNothing(overlap: String, action: String?) throws {
        try cluster.deploy([T.service("web", count: 1)])
        let plan = try cluster.up([T.service("web", count: 1, "[X-Lifecycle]\nOverlap=\(overlap)")])
        #expect(plan.entries.map(\.action?.rawValue) == [action])
    }

    @Test mutating func aRollbackWaitsForAServiceThatWasOnlyOnItsWay() throws {
        try cluster.deploy([T.service("report", "ok 3")])
        cluster.put(SystemKeys.report(of: "shop:report.service", by: "m1"), nil)
        try cluster.up([T.service("report", "crash")])
        #expect(cluster.settle()?.message.hasSuffix("previous version, and healthy") == true)
    }
}
