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

    @Test mutating func onlyNamingWhatHasEndedRunsItAgain() throws {
        try cluster.deploy(release(1))
        #expect(try cluster.up(release(1)) { $0.named = ["web"] }.writes.isEmpty)
        let plan = try cluster.up(release(1)) { $0.named = ["migrate"] }
        #expect(plan.entries.map(\.action) == ["restart", nil])
    }

    @Test(arguments: [("yes", nil), ("no", "update")] as [(String, String?)])
    mutating func statingWhatHoldsAlreadyRestartsNothing(overlap: String, action: String?) throws {
        try cluster.deploy([T.service("web", count: 1)])
        let plan = try cluster.up([T.service("web", count: 1, "[X-Lifecycle]\nOverlap=\(overlap)")])
        #expect(plan.entries.map(\.action) == [action])
    }

    @Test mutating func aRollbackWaitsForAServiceThatWasOnlyOnItsWay() throws {
        try cluster.deploy([T.service("book", "ok 3")])
        cluster.put(SystemKeys.report(of: "shop:book.service", by: "m1"), nil)
        try cluster.up([T.service("book", "crash")])
        #expect(cluster.settle()?.message.hasSuffix("previous version, and healthy") == true)
    }
}
