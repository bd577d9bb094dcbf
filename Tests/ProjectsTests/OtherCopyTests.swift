import ClusterModel
import Testing
import Wire

@testable import Projects

/// Deployments beside copies that they have not started.
@Suite struct OtherCopyTests {
    private var cluster = TestCluster()

    init() throws {
        try cluster.deploy([TestCluster.service("web", count: 1)])
        try cluster.up([TestCluster.service("web", "ok 1", count: 1)])
        cluster.run(seconds: 1)
    }

    @Test mutating func anInstanceThatARestoreHasLeftBehindIsRemoved() {
        let report = SystemKeys.report(of: "shop:web@4.service", by: "m2")
        cluster.put(report, UnitReport(active: "active", hash: 1).encoded)
        cluster.run(seconds: 1)
        let removed = cluster.view.locations.filter { $0.value.first?.assignment?.target == .gone }
        #expect(Array(removed.keys) == ["shop:web@4.service"])
        cluster.put(report, nil)
        #expect(cluster.settle() == .succeeded)
    }

    @Test mutating func aTrialThatKeepsRestartingHoldsNothingUp() throws {
        let hash = try #require(cluster.view.desiredStates["shop:web@.service"]).hash
        var report = UnitReport(active: "active", hash: hash)
        for _ in 0..<20 {
            report.automaticRestarts += 1
            cluster.put(SystemKeys.report(of: "shop:web@1.service", by: "m2"), report.encoded)
            cluster.run(seconds: 1)
        }
        #expect(cluster.record?.phase == .deployed)
    }

    @Test mutating func restartsThatNoPassSeesEndAtTheDeadline() {
        for _ in 0..<160 {
            cluster.restarts += 1
            cluster.run(seconds: 2)
        }
        #expect(cluster.record?.cause == "service 'web': still restarting after 5m")
    }
}
