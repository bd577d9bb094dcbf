import Base
import ClusterModel
import Testing
import UnitFiles
import Volumes
import Wire

@testable import Projects

private typealias T = TestCluster
private let job = "[X-Martlet]\nJob=yes"

@Suite struct DeploymentTests {
    private let shop = [
        T.service("db"), T.service("web", after: ["db": .serviceHealthy], count: 2),
    ]

    @Test(arguments: [
        (DependencyCondition.serviceHealthy, "ok 40", "", 41), (.serviceStarted, "ok 40", "", 11),
        (.serviceStarted, "ok 3", "", 4), (.serviceCompleted, "ok 900", job, 901),
    ])
    func aServiceWaitsForItsDependency(
        _ condition: DependencyCondition, _ behaviour: String, _ more: String, _ delay: Int
    ) throws {
        var cluster = T()
        try cluster.deploy([
            T.service("web", after: ["db": condition]), T.service("db", behaviour, more),
        ])
        #expect(cluster.events == ["1 put shop:db.service", "\(delay + 1) put shop:web.service"])
    }

    @Test func aNewDependencyHasStartedOnceItsNameTakesConnections() throws {
        var cluster = T()
        try cluster.up([T.service("web", after: ["db": .serviceStarted]), T.service("db", "ok 9")])
        cluster.run(seconds: 3)
        let instance = Instance(
            service: "db", machine: "m1", unit: "shop:db.service", condition: .healthy)
        cluster.put(SystemKeys.services + "db/m1/shop:db.service/0".utf8, instance.encoded)
        #expect(cluster.settle() == .succeeded)
        #expect(cluster.events == ["1 put shop:db.service", "4 put shop:web.service"])
    }

    @Test func onlyWhatHasChangedIsWritten() throws {
        var cluster = T()
        try cluster.deploy(shop)
        #expect(try cluster.up(shop).writes.isEmpty)
        try cluster.deploy([shop[0], T.service("web", "ok 1", count: 2)])
        #expect(cluster.order == ["put shop:web@.service"])
        #expect(cluster.view.projectUnits.isEmpty)
    }

    @Test func aBrokenServiceTakesTheWholeProjectBack() throws {
        var cluster = T()
        try cluster.deploy(shop)
        let before = cluster.view.desiredStates
        try cluster.up([
            T.service("db", "ok 1"), T.service("cache"),
            T.service("web", "crash", after: ["db": .serviceHealthy], count: 2),
        ])
        let outcome = cluster.settle()
        #expect(
            outcome?.message
                == "cannot deploy 'shop': service 'web': replica 1 on 'm1' keeps failing: "
                + "exited with status 1. It is back at its previous version, and healthy")
        #expect(cluster.view.desiredStates == before)
        #expect(cluster.record?.services.map(\.name) == ["db", "web"])
        #expect(cluster.record?.failedUnit == "shop:web@1.service")
        #expect(cluster.order.contains("gone shop:cache.service"))
    }

    @Test(arguments: [("crash", "", 4), ("missing", "", 4), ("hang", "", 301), ("crash 7", job, 8)])
    func aFirstDeploymentThatFailsLeavesNothing(_ behaviour: String, _ more: String, _ end: Int)
        throws
    {
        var cluster = T()
        try cluster.up([
            T.service("a", behaviour, more), T.service("b", after: ["a": .serviceCompleted]),
        ])
        #expect(cluster.settle()?.message.hasSuffix("and its volumes are kept") == true)
        #expect(
            cluster.events.prefix(2) == [
                "1 put shop:a.service", "\(end + 2) delete shop:a.service",
            ])
        #expect(cluster.stored.isEmpty)
    }

    @Test(arguments: [
        ("HealthInterval=2s", 30), ("HealthStartPeriod=10s", 100), ("HealthInterval=1h", 300),
    ])
    func anUpdateFailsWhenDockerWouldCallItUnhealthy(_ option: String, _ seconds: UInt64) throws {
        var cluster = T()
        let check = "HealthCmd=true\n\(option)"
        try cluster.deploy([T.service("a", "ok 200", check)])
        let began = cluster.second
        #expect(try cluster.up([T.service("a", "hang", check)]).entries[0].changes == ["Exec"])
        cluster.settle()
        #expect(cluster.events.last == "\(began + seconds + 3) put shop:a.service")
    }

    @Test func theInstanceThatFailedIsNamedAfterItHasLeft() {
        var timer = ServiceTimer(UpdatePolicy(), ServiceStatus(state: .starting), at: .zero)
        timer.observe(
            ServiceStatus(state: .failing, detail: "exit 1", unit: "a", machine: "m1"), at: .zero)
        timer.observe(ServiceStatus(state: .failed, detail: "the update has stopped"), at: .zero)
        #expect(timer.failure(under: timer.terms, at: .zero) == "exit 1")
        #expect(timer.suspect?.machine == "m1")
    }

    @Test func aSelectionContinuesTheRunningDeploymentOfTheOthers() throws {
        var cluster = T()
        try cluster.deploy([T.service("a"), T.service("b")])
        let file = [
            T.service("a", "ok 9"), T.service("b", "ok 1"),
            T.service("c", "ok 2", after: ["a": .serviceHealthy]),
        ]
        try cluster.up(file) { $0.select(["c"]) }
        cluster.run(seconds: 3)
        try cluster.up(file) { $0.select(["b"]) }
        #expect(cluster.settle() == .succeeded)
        #expect(cluster.stored.values.sorted() == ["ok 1", "ok 2", "ok 9"])
    }

    @Test func aSelectionHasItsDependencies() {
        var request = DeploymentRequest("shop", shop + [T.service("mail")])
        request.select(["web"])
        #expect(request.services.map(\.name) == ["db", "web"] && request.unselected == ["mail"])
    }

    @Test func aServiceMayCrashUntilAnotherIsReady() throws {
        var cluster = T()
        cluster.broken = ["shop:web.service"]
        try cluster.up([T.service("db", "ok 20"), T.service("web")])
        cluster.run(seconds: 25)
        cluster.broken = []
        #expect(cluster.settle() == .succeeded)
    }

    @Test func aChangeThatBreaksAnUnchangedServiceIsRolledBack() throws {
        var cluster = T()
        try cluster.deploy(shop)
        try cluster.up([T.service("db", "ok 1"), shop[1]])
        cluster.broken = ["shop:web@2.service"]
        let message = cluster.settle()?.message ?? ""
        #expect(message.contains("but is not healthy: service 'web'"))
        #expect(cluster.stored["shop:db.service"] == "ok 0")
    }

    @Test func whatWasFailingBeforeIsReportedAndTakesNothingBack() throws {
        var cluster = T()
        try cluster.deploy(shop + [T.service("mail")])
        cluster.broken = ["shop:mail.service"]
        cluster.run(seconds: 1)
        try cluster.up([T.service("db", "ok 1"), shop[1], T.service("mail")])
        #expect(
            cluster.settle()?.message.contains("failing before still is: service 'mail'") == true)
        #expect(cluster.stored["shop:db.service"] == "ok 1")
    }

    @Test func aSlowChangeMayRepairAnUnchangedService() throws {
        var cluster = T()
        try cluster.deploy(shop)
        cluster.broken = ["shop:web@1.service"]
        cluster.run(seconds: 1)
        try cluster.up([T.service("db", "ok 100"), shop[1]])
        cluster.run(seconds: 130)
        cluster.broken = []
        #expect(cluster.settle() == .succeeded)
    }

    @Test func aRollbackSkipsADeploymentThatNeverEnded() throws {
        var cluster = T()
        try cluster.deploy(shop)
        let before = cluster.view.desiredStates
        let first = try cluster.up([T.service("db", "hang"), shop[1], T.service("extra")])
        cluster.run(seconds: 5)
        try cluster.up([T.service("db", "crash"), shop[1]])
        #expect(
            DeploymentProgress(of: "shop", first.record, cluster.view).outcome?.message
                == "project 'shop' was deployed again by another command")
        cluster.settle()
        #expect(cluster.view.desiredStates == before)
    }

    @Test func theSameRequestJoinsADeployment() throws {
        var cluster = T()
        let services = [T.service("db", "ok 9"), shop[1]]
        let first = try cluster.up(services)
        cluster.run(seconds: 3)
        let second = try cluster.up(services)
        #expect(second.writes.isEmpty && second.record.id == first.record.id)
    }

    @Test func anotherCountRestartsNothing() throws {
        var cluster = T()
        try cluster.deploy(shop)
        let more = [shop[0], T.service("web", after: ["db": .serviceHealthy], count: 5)]
        #expect(try cluster.up(more).entries.map(\.action?.rawValue) == [nil, "scale"])
        #expect(cluster.settle() == .succeeded)
        let web = cluster.view.desiredStates["shop:web@.service"]
        #expect(web?.text == shop[1].text && web?.count == 5)
        #expect(try cluster.up(more).writes.isEmpty)
    }

    @Test func aDependentRestartsIfItAsks() throws {
        var cluster = T()
        let web = T.service("web", after: ["db": .serviceHealthy], restartsWith: ["db"])
        try cluster.deploy([shop[0], web])
        #expect(
            try cluster.up([T.service("db", "ok 2"), web]).entries.map(\.action?.rawValue) == [
                "update", "restart",
            ])
        #expect(cluster.settle() == .succeeded)
        #expect(cluster.order == ["put shop:db.service", "put shop:web.service"])
    }

    @Test func anOrphanRunsUntilItsRemovalIsAskedFor() throws {
        var cluster = T()
        try cluster.deploy(shop)
        #expect(try cluster.up([shop[0]]).orphans == ["web"])
        #expect(try cluster.up([shop[0]]) { $0.unselected = ["web"] }.orphans == [])
        cluster.settle()
        #expect(cluster.stored.count == 2)
        try cluster.up([shop[0]]) { $0.removesOrphans = true }
        #expect(cluster.settle() == .succeeded)
        #expect(cluster.stored == ["shop:db.service": "ok 0"])
    }

    @Test(arguments: [("Volume=other:/d", nil, 1), ("", 1, 1), ("Volume=data-%i:/e", 2, 0)])
    func leavingAVolumeBehindIsNamed(_ volume: String, _ count: Int?, _ left: Int) throws {
        var cluster = T()
        try cluster.deploy([T.service("db", "ok 0", "Volume=data-1:/d")])
        let plan = try cluster.up([T.service("db", count: count, volume)])
        #expect(
            plan.startsWithoutData
                == Array(repeating: "'db' without its volume 'data-1'", count: left))
    }

    @Test func aServiceWithoutReplicasIsDoneWhenItHasStopped() throws {
        var cluster = T()
        try cluster.deploy([T.service("web", count: 1)])
        try cluster.deploy([T.service("web", count: 0)])
        #expect(cluster.order.last == "gone shop:web@1.service")
    }

    @Test func theVolumeOfAnotherProjectIsRefused() throws {
        var cluster = T()
        let record = VolumeRecord(
            name: "data", namespace: "blog", unit: "blog:db.service", machine: "m1")
        cluster.put(record.key, record.encoded)
        let error = #expect(throws: (any Error).self) {
            try cluster.up([T.service("db", "ok 0", "Volume=data:/d")])
        }
        #expect(error.debugDescription.contains("belongs to the project"))
    }

    @Test func aRenamedServiceNeverSharesItsVolume() throws {
        var cluster = T()
        try cluster.deploy([T.service("db", "ok 0", "Volume=data:/d")])
        let renamed = [T.service("pg", "crash", "Volume=data:/d")]
        #expect(throws: (any Error).self) { try cluster.up(renamed) }
        try cluster.up(renamed) { $0.removesOrphans = true }
        cluster.settle()
        #expect(
            cluster.order == [
                "delete shop:db.service", "gone shop:db.service", "put shop:pg.service",
                "delete shop:pg.service", "gone shop:pg.service", "put shop:db.service",
            ])
    }

    @Test func aUnitWithAnotherNameStartsBeforeTheOldOneStops() throws {
        var cluster = T()
        try cluster.deploy([T.service("web")])
        try cluster.deploy([T.service("web", "ok 5", count: 2)])
        #expect(cluster.order == ["put shop:web@.service", "delete shop:web.service"])
    }

    @Test func aRecordOfAnEarlierStoppedUpdateIsIgnored() throws {
        var cluster = T()
        try cluster.deploy([T.service("a")])
        let next = T.service("a", "ok 3")
        let key = SystemKeys.rollouts + Array("shop:a.service".utf8)
        var record = RolloutRecord(
            hash: DesiredUnitRecord(text: next.text).hash, phase: .stopped, since: 7)
        cluster.put(key, record.encoded)
        try cluster.up([next])
        cluster.run(seconds: 3)
        #expect(cluster.record?.phase == .deploying)
        (record.since, record.reason) = (8, "too slow")
        cluster.put(key, record.encoded)
        #expect(cluster.settle()?.message.contains("service 'a': too slow") == true)
    }

    @Test func unitsOfOtherNamespacesAreNeverWritten() throws {
        var cluster = T()
        let foreign = DeploymentRequest.Service(
            "a", unit: try UnitName("bank:a"), text: shop[0].text)
        try cluster.up([foreign])
        cluster.settle()
        #expect(cluster.stored.isEmpty)
    }

    @Test func aMachineOfAnEarlierReleaseRefusesTheDeployment() throws {
        var cluster = T()
        cluster.put(SystemKeys.machines + Array("old".utf8), MachineRecord(id: "1").encoded)
        #expect(throws: (any Error).self) { try cluster.up(shop) }
        #expect(cluster.record == nil)
    }

    /// Deployments replace one another, and leaders change, at random moments.
    @Test(arguments: UInt64(1)...40)
    func aProjectEndsAtOneWholeVersion(_ seed: UInt64) throws {
        var (cluster, random) = (T(), SeededGenerator(seed: seed, name: "projects"))
        var good: [String: String] = [:]
        for round in 0..<12 {
            let names = ["a", "b", "c", "d"].filter { _ in Int.random(in: 0..<5, using: &random) > 0
            }
            let services = names.enumerated().map { index, name in
                let behaviour = ["crash", "ok 0", "ok 0", "ok 0", "ok 4", "ok \(round)"]
                return T.service(
                    name, behaviour.randomElement(using: &random)!,
                    after: index == 0 ? [:] : [names[index - 1]: .serviceHealthy],
                    count: Bool.random(using: &random) ? 2 : nil)
            }
            try cluster.up(services) { $0.removesOrphans = true }
            cluster.run(seconds: .random(in: 0..<15, using: &random))
            cluster.controller = ProjectController()
            if Bool.random(using: &random) { cluster.settle() }
            guard cluster.record?.isActive == false else { continue }
            let wanted = Dictionary(
                uniqueKeysWithValues: services.map {
                    ($0.unit.description, UnitFile($0.text).value("Container", "Exec")!)
                })
            #expect((cluster.record?.phase == .rolledBack) == wanted.values.contains("crash"))
            if cluster.record?.phase == .deployed { good = wanted }
            #expect(cluster.stored == good)
            #expect(Set(cluster.record?.services.map(\.unit) ?? []) == Set(good.keys))
        }
    }
}
