import Base
import ClusterModel
import Plans
import Records
import Testing
import UnitFiles
import Volumes
import Wire

@testable import Projects

/// `start`, `stop`, `restart` and `run`.
@Suite struct SwitchAndRunTests {
    private let services = [
        TestCluster.service("db"),
        TestCluster.service(
            "migrate", "ok 1", after: ["db": .serviceHealthy], "[X-Martlet]\nJob=yes"),
        TestCluster.service("web", after: ["db": .serviceHealthy], count: 2),
    ]

    private func deployed() throws -> TestCluster {
        var cluster = TestCluster()
        try cluster.deploy(services)
        return cluster
    }

    /// The units that the leader writes, in their order.
    private func perform(
        _ action: ServiceSwitch.Action, _ names: [String] = [], in cluster: inout TestCluster
    ) throws -> [String] {
        let earlier = cluster.order.count
        cluster.commit(
            try ServiceSwitch(action, names, of: "shop", cluster.view, id: 77, at: cluster.now)
                .writes)
        #expect(cluster.settle() == .succeeded)
        return cluster.order.dropFirst(earlier).map {
            $0.replacing("shop:", with: "").replacing(".service", with: "")
        }
    }

    @Test func dependentsStopFirstAndStartLast() throws {
        var cluster = try deployed()
        #expect(
            try perform(.stop, in: &cluster) == [
                "put web@", "gone web@1", "gone web@2", "put db", "gone db",
            ])
        #expect(
            cluster.view.unready(["db", "migrate", "new"], ofProject: "shop") == ["db", "new"])
        #expect(try perform(.stop, in: &cluster) == [])
        #expect(try perform(.start, ["web"], in: &cluster) == ["put db", "put web@"])
    }

    @Test func upStartsWhatIsStopped() throws {
        var cluster = try deployed()
        _ = try perform(.stop, ["db"], in: &cluster)
        #expect(try cluster.up(services).entries.map(\.action?.rawValue) == ["start", nil, nil])
        #expect(cluster.settle() == .succeeded)
    }

    @Test func anErrorFromItsStopDoesNotFailAStart() throws {
        var cluster = try deployed()
        _ = try perform(.stop, ["db"], in: &cluster)
        cluster.broken = ["shop:db.service"]
        cluster.commit(
            try ServiceSwitch(.start, ["db"], of: "shop", cluster.view, id: 8, at: cluster.now)
                .writes)
        cluster.run(seconds: 10)
        #expect(cluster.record?.phase == .deploying)
        cluster.broken = []
        cluster.run(seconds: 60)
        #expect(cluster.record?.phase == .deployed)
    }

    @Test func aJobRunsAgainOnlyIfItIsNamed() throws {
        var cluster = try deployed()
        #expect(try perform(.restart, in: &cluster) == ["put db", "put web@"])
        #expect(try perform(.start, in: &cluster) == [])
        #expect(try perform(.restart, ["migrate"], in: &cluster) == ["put migrate"])
    }

    @Test func membersOfAClusterRestartOneAtATime() throws {
        var (cluster, members) = (
            TestCluster(), ["a", "b"].map { TestCluster.service($0, "ok 5") }
        )
        members[0].peers = ["b"]
        try cluster.deploy(members)
        #expect(try perform(.restart, in: &cluster) == ["put a", "put b"])
        let times = cluster.events.suffix(2).compactMap { Int($0.prefix { $0 != " " }) }
        #expect(times[1] - times[0] > 5)
    }

    @Test func aMachineThatIsOfflineConfirmsNoStop() throws {
        var cluster = try deployed()
        let services = try #require(cluster.record?.services)
        #expect(cluster.view.offlineMachines(of: services) == [])
        cluster.put(SystemKeys.machines + "m1".utf8, nil)
        #expect(cluster.view.offlineMachines(of: services) == ["m1"])
    }

    @Test func aSwitchForgetsAnEarlierRefusal() throws {
        var cluster = try deployed()
        var record = try #require(cluster.record)
        (record.phase, record.isRefused) = (.rolledBack, true)
        cluster.put(ProjectKeys(project: "shop").record, record.encoded)
        _ = try perform(.restart, ["db"], in: &cluster)
        #expect(cluster.record?.isRefused == false)
    }

    @Test func aSwitchDoesNotReplaceADeployment() throws {
        var cluster = TestCluster()
        try cluster.up(services)
        let refusal = #expect(throws: PlanRefusal.self) {
            try ServiceSwitch(.stop, [], of: "shop", cluster.view, id: 1, at: cluster.now)
        }
        #expect(String(describing: refusal).contains("martlet compose down"))
    }

    @Test func withoutDependenciesOnlyTheNamedServiceIsDeployed() throws {
        var cluster = TestCluster()
        try cluster.up(services) { $0.select(["web"], withDependencies: false) }
        #expect(
            cluster.settle() == .succeeded && Array(cluster.stored.keys) == ["shop:web@.service"])
    }

    private func run(in cluster: TestCluster, lease: Int64 = 5) throws -> OneOffRun {
        let secrets = OneOffRun.Secrets([("key", [1]), ("other", [2])], lease: lease)
        let more = "Volume=shop_data:/data\n[X-Martlet]\nJob=yes\nSecret=\(secrets.names["key"]!)"
        return try OneOffRun(
            TestCluster.service("web", "ok 9", more), of: "shop", secrets, cluster.view)
    }

    private func current() -> TestCluster {
        var cluster = TestCluster()
        cluster.put(
            SystemKeys.machines + "m1".utf8, MachineRecord(takesContainerCalls: true).encoded)
        return cluster
    }

    @Test func onlyTheVolumesOutlastARun() throws {
        var cluster = current()
        let first = try run(in: cluster)
        let leases = first.writes.map { write -> Int64? in
            if case .put(let put)? = write.operation?.operation { put.lease } else { nil }
        }
        #expect(leases == [5, 5, 0])
        cluster.commit(first.writes)
        #expect(cluster.record?.volumes == ["shop_data"] && cluster.record?.isActive == false)
        let second = try run(in: cluster, lease: 6)
        #expect(
            [first, second].map(\.unit.description) == [
                "shop:web.run-1.service", "shop:web.run-2.service",
            ])
        #expect(second.writes.count == 2 && OneOff.isName(second.unit.description))
    }

    @Test func aCopyHasOnlyTheMountsOfTheDeployedReplica() throws {
        var cluster = TestCluster()
        let more = "Volume=own-%i:/a%%b\nVolume=external:/c\nPublishPort=80:80\nUser=7"
        try cluster.deploy([
            TestCluster.service("db", count: 2, more), TestCluster.service("web"),
            TestCluster.service("cache", "ok 0", "Volume=c:/c\n[X-Martlet]\nEphemeral=yes"),
        ])
        let (view, services) = (cluster.view, try #require(cluster.record).services)
        #expect(services.map { view.copyUnits(of: $0, index: nil).count } == [2, 0, 0])
        #expect(view.copyUnits(of: services[0], index: 3).isEmpty)
        let copy = try #require(view.copyUnits(of: services[0], index: 2).first)
        let file = UnitFile(copy.text)
        #expect(
            file.settings.filter { $0.key == "Volume" }.map(\.value) == [
                "own-2:/a%%b", "external:/c",
            ])
        #expect(
            ["User", "PublishPort", "Exec", "ReadOnly"].map { file.value("Container", $0) } == [
                "7", nil, "-P", "true",
            ])
        let run = try OneOffRun(
            copy, of: "shop", .init([], lease: 5), current().view, isDeployed: true)
        #expect(run.unit.description == "shop:db.run-1.service")
        #expect(run.writes.count == 1, "the project gets no volume by it")
        for number in 1...2 {
            let record = VolumeRecord(
                name: "external", namespace: "shop", unit: "shop:db@\(number).service",
                machine: "m\(number)")
            cluster.put(record.key, record.encoded)
        }
        #expect(cluster.view.copyUnits(of: services[0], index: 2).isEmpty)
    }

    @Test func aRunIsReadyWhenItsOwnFileHasStarted() throws {
        var cluster = current()
        let run = try run(in: cluster)
        cluster.commit(run.writes)
        let (unit, key) = (
            run.unit.description, SystemKeys.report(of: run.unit.description, by: "m1")
        )
        let hash = try #require(cluster.view.desiredStates[unit]).hash
        for (report, stage) in [
            (
                UnitReport(sub: "start", hash: hash &+ 1),
                OneOffRun.Stage.waiting("", isAdvancing: false)
            ),
            (UnitReport(pulling: "a"), .waiting("pulling a", isAdvancing: true)),
            (UnitReport(sub: "start", hash: hash), .ready(machine: "m1")),
        ] {
            cluster.put(key, report.encoded)
            #expect(run.stage(in: cluster.view) == stage)
        }
        cluster.put(SystemKeys.units + unit.utf8, nil)
        #expect(run.stage(in: cluster.view) == .failed("its unit '\(unit)' was removed"))
        #expect(!run.isGone(in: cluster.view))
        cluster.put(key, nil)
        #expect(run.isGone(in: cluster.view))
    }

    @Test func aRunThatARestoredStoreDoesNotKnowIsRemoved() throws {
        var cluster = current()
        cluster.commit(try run(in: cluster).writes)
        for unit in ["web.run-1", "web.run-2", "web"] {
            cluster.put(
                SystemKeys.report(of: "shop:\(unit).service", by: "m1"),
                UnitReport(sub: "start").encoded)
        }
        let keys = cluster.view.removalsOfStrayRuns.flatMap(\.success).map(\.key)
        #expect(keys == [SystemKeys.assignments + "m1/shop:web.run-2.service".utf8])
    }

    @Test func aMachineOfAnEarlierReleaseRefusesARun() {
        #expect(throws: PlanRefusal.self) { try run(in: TestCluster()) }
    }
}
