import Base
import Placement
import Testing
import UnitFiles

/// A unit with `[X-Service]` and no `Health=`.
@Suite struct ServiceCheckTests {
    private static let options = "Count=3\nUpdate=deadline=30s revert=yes\n[X-Service]\nPort=80"

    private func cluster() throws -> ControllerHarness {
        var cluster = ControllerHarness()
        cluster.add("m1", "m2", "m3")
        try cluster.want("w@.service", "v1", Self.options)
        try cluster.settle()
        return cluster
    }

    @Test func anUpdateThatFailsItsChecksIsRolledBack() throws {
        var cluster = try cluster()
        cluster.isSlow = true
        try cluster.want("w@.service", "v2", Self.options)
        try cluster.settle()
        try cluster.report("w@1", .unwell)
        cluster.isSlow = false
        try cluster.wait(20)
        #expect(cluster.versions == "v2 v1 v1")
        try cluster.wait(10)
        #expect(
            cluster.versions == "v1 v1 v1"
                && cluster.updateStatuses["w@.service"]?.phase == .reverted)
    }

    @Test func aCheckThatFailsOnBothMachinesDoesNotHoldUpADrain() throws {
        var cluster = try cluster()
        let moved = try #require(cluster.work.first { $0.key.hasPrefix("m1/") }).key.dropFirst(3)
        var drained = ControllerHarness.machine("m1")
        drained.isDraining = true
        cluster.isSlow = true
        cluster.controller.set(machine: "m1", drained, at: cluster.now)
        try cluster.settle()
        let copy = try #require(cluster.work.last { $0.key.hasSuffix(moved) })
        let (machine, unit) = try ControllerHarness.halves(copy.key)
        #expect(machine != "m1")
        cluster.controller.heard(unit, on: machine, .unwell, version: copy.edition.version)
        try cluster.settle()
        #expect(cluster.work.contains { $0.key.hasPrefix("m1/") })
        cluster.controller.heard(unit, on: "m1", .unwell, version: copy.edition.version)
        try cluster.settle()
        #expect(!cluster.work.contains { $0.key.hasPrefix("m1/") })
    }

    @Test(arguments: [("[X-Service]\nPort=80", false), ("[X-Martlet]\nHealth=80", true)])
    func onlyHealthRestartsAUnit(options: String, isRestarted: Bool) {
        var reconciler = Reconciler()
        var desired = Reconciler.DesiredUnit(text: options, target: .running, restarts: 0)
        desired.isStarted = true
        reconciler.remember("w.service", desired, installed: options, wasTaken: true)
        reconciler.listed(["w.service": .init(active: "active", sub: "running")], at: .zero)
        var (actions, health) = ([Reconciler.Action](), [Reconciler.Health]())
        for minute in UInt64(0)..<5 {
            actions += reconciler.plan(at: .zero + .seconds(minute * 60))
        }
        for case .report(_, let report?) in actions { health.append(report.health) }
        #expect(health.first == .unproven)
        #expect(actions.contains(.restart("w.service")) == isRestarted)
    }
}
