import ActiveRollouts
import Base
import ClusterModel
import Plans
import Testing
import UnitFiles
import Wire

@testable import Projects

@Suite struct ConfinementRolloutTests {
    private var cluster = TestCluster()
    private let limits = Confinement(memory: 1 << 30)
    private let key = Confinement.key(of: "shop")
    private let services = [
        TestCluster.service("db", "ok 5"),
        TestCluster.service("migrate", after: ["db": .serviceHealthy], "[X-Martlet]\nJob=yes"),
        TestCluster.service("web", "ok 5", after: ["db": .serviceHealthy], count: 2),
    ]

    init() throws {
        let machine = MachineRecord(runsProjects: true, rollsOutConfinement: true)
        cluster.put(SystemKeys.machines + "m1".utf8, machine.encoded)
        try cluster.deploy(services)
    }

    @discardableResult
    private mutating func begin(_ wanted: Confinement?) -> ConfinementRollout {
        let rollout = ConfinementRollout(of: "shop", to: wanted, cluster.view, by: "ann", id: 500)
        cluster.put(key, rollout.record?.encoded)
        return rollout
    }

    private mutating func step() {
        for (_, request) in ConfinementRollout.steps(cluster.view, at: cluster.now) {
            cluster.transact(request)
        }
        cluster.run(seconds: 1)
    }

    /// Returns each state of `confined` on the way.
    @discardableResult
    private mutating func finish() -> [[String]] {
        var states = [confined]
        for _ in 0..<1_000 where cluster.view.confinements["shop"]?.change != nil {
            step()
            if states.last != confined { states.append(confined) }
        }
        return states
    }

    /// The services whose stored version gets the confinement.
    private var confined: [String] {
        (cluster.record?.services ?? []).filter { service in
            guard let desired = cluster.view.desiredStates[service.unit],
                let name = UnitName(exactly: service.unit)
            else { return false }
            return cluster.view.confinements["shop"]?.assigned(
                to: name.isTemplate ? name.instance(1) : name,
                version: UnitReport.version(desired.hash, desired.restarts)) != nil
        }.map(\.name)
    }

    private var restarts: [UInt64] {
        cluster.view.desiredStates.sorted { $0.key < $1.key }.map(\.value.restarts)
    }

    @Test mutating func servicesEnterInTheOrderOfTheirDependenciesAndNoJobRuns() {
        #expect(begin(limits).effect == "restart its services as a deployment does")
        #expect(finish() == [["migrate"], ["db", "migrate"], ["db", "migrate", "web"]])
        #expect(cluster.view.confinements["shop"] == limits && restarts == [1, 0, 1])
        #expect(cluster.record?.origin == DeploymentOrigin(verb: .restart, user: "ann"))
    }

    @Test mutating func itIsListedAndAdmitsNoOtherChange() {
        begin(limits)
        step()
        let list = RolloutList(cluster.view, unread: [], scope: nil, at: cluster.now)
        #expect(list.rollouts.map(\.name) == ["shop"])
        let view = cluster.view
        #expect(throws: PlanRefusal.self) { try ConfinementPlan.requireRest(of: "shop", view) }
    }

    @Test mutating func theyLeaveInTheSameWay() {
        cluster.put(key, limits.encoded)
        begin(nil)
        #expect(finish() == [["db", "web"], ["web"], []])
        #expect(cluster.view.confinements.isEmpty && restarts == [1, 0, 1])
    }

    @Test(arguments: [true, false]) mutating func aFailureLeavesTheProjectAsItWas(enters: Bool) {
        let old = enters ? nil : limits
        cluster.put(key, old?.encoded)
        begin(enters ? limits : nil)
        for _ in 0..<1_000 where cluster.view.confinements["shop"]?.change != nil {
            cluster.broken = restarts[2] == 1 ? ["shop:web@1.service"] : []
            step()
        }
        #expect(cluster.record?.phase == .rolledBack && cluster.record?.unhealthy == "")
        #expect(cluster.view.confinements["shop"] == old && restarts == [0, 0, 0])
    }

    @Test mutating func whatAnotherDeploymentHasLeftIsRestartedAfterIt() throws {
        begin(limits)
        try cluster.up([TestCluster.service("db", "ok 4")] + services.dropFirst())
        #expect(finish() == [["migrate"], ["db", "migrate"], ["db", "migrate", "web"]])
        #expect(cluster.view.confinements["shop"] == limits && restarts == [0, 0, 1])
    }

    @Test mutating func aServiceThatIsDownDoesNotPreventIt() {
        cluster.broken = ["shop:web@1.service", "shop:web@2.service"]
        cluster.run(seconds: 2)
        begin(limits)
        #expect(finish() == [["migrate", "web"], ["db", "migrate", "web"]])
        #expect(cluster.view.confinements["shop"] == limits)
    }

    @Test mutating func newLimitsRestartNothing() {
        cluster.put(key, limits.encoded)
        #expect(begin(Confinement(memory: 1 << 31)).record == Confinement(memory: 1 << 31))
    }

    @Test mutating func noChangeIsStoredThatAnEarlierLeaderWouldNeverEnd() {
        cluster.put(SystemKeys.machines + "old".utf8, MachineRecord(runsProjects: true).encoded)
        let rollout = begin(limits)
        #expect(
            rollout.record == limits && rollout.effect.contains("at once, because machine 'old'"))
    }
}
