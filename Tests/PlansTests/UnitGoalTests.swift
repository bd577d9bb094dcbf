import Base
import ClusterModel
import Readiness
import Testing
import UnitFiles
import Wire

@testable import Plans

/// What a command waits for.
@Suite struct UnitGoalTests {
    private var view = ClusterView()

    init() { view.apply(key(SystemKeys.machines, "m1"), MachineRecord(id: "1").encoded) }

    private mutating func goal(
        _ kind: UnitGoal.Kind, _ name: String, _ desired: DesiredUnitRecord?,
        from old: DesiredUnitRecord? = nil
    ) throws -> UnitGoal {
        view.apply(key(SystemKeys.units, name), desired?.encoded)
        let stored = old.map { StoredUnitSpec(spec: $0, revision: 1) }
        return UnitGoal(UnitChange(name: try UnitName(name), old: stored, new: desired), kind)
    }

    private mutating func report(
        _ number: Int, _ active: String?, restarts: UInt64 = 0, health: UnitHealth = .unchecked
    ) {
        let report = active.map {
            UnitReport(
                active: $0, hash: Hash64.of(Array(twoInstances.utf8)), restarts: restarts,
                health: health
            )
        }
        view.apply(SystemKeys.report(of: "w@\(number).service", by: "m1"), report?.encoded)
    }

    @Test mutating func startAndRestartWaitForEveryInstance() throws {
        let start = try goal(
            .started, "w@.service", DesiredUnitRecord(text: twoInstances, target: .launched))
        report(1, "active")
        #expect(start.progress(in: view) == .waiting(done: 1, next: "w@2.service"))
        report(2, "active")
        #expect(start.progress(in: view) == .reached("w@.service has 2 instances started"))
        let restart = try goal(
            .restarted, "w@.service",
            DesiredUnitRecord(text: twoInstances, target: .launched, restarts: 1))
        report(1, "active", restarts: 1)
        #expect(restart.progress(in: view) == .waiting(done: 1, next: "w@2.service"))
        report(2, "failed", restarts: 1)
        #expect(
            restart.progress(in: view)
                == .failed(
                    "'w@2.service' failed on 'm1' and will be retried. See 'martlet unit status w@2.service'"
                ))
    }

    @Test mutating func stopAndDestroyWaitForEveryInstance() throws {
        let stop = try goal(
            .stopped, "w@.service", DesiredUnitRecord(text: twoInstances, target: .loaded))
        report(1, "inactive")
        report(2, "deactivating")
        #expect(stop.progress(in: view) == .waiting(done: -1, next: "w@2.service"))
        report(2, "inactive")
        #expect(stop.progress(in: view) == .reached("w@.service stopped"))
        let destroy = try goal(.destroyed, "w@.service", nil)
        report(2, nil)
        #expect(destroy.progress(in: view) == .waiting(done: -1, next: "w@1.service"))
        report(1, nil)
        #expect(destroy.progress(in: view) == .reached("w@.service destroyed"))
    }

    @Test(arguments: ["active", "activating"])
    mutating func aUnitInACrashLoopHasNotStarted(active: String) throws {
        let desired = DesiredUnitRecord(text: service, target: .launched)
        let start = try goal(.started, "a.service", desired, from: desired)
        var report = UnitReport(
            active: active, hash: desired.hash, automaticRestarts: 3,
            lastExit: "exited with status 1", crashLoopSince: 5)
        view.place("a.service", report)
        #expect(
            start.progress(in: view)
                == .failed(
                    "'a.service' on 'm1': it keeps failing (3 restarts; last exit: exited with status 1)"
                ))
        report.crashLoopSince = 0
        report.active = "active"
        view.place("a.service", report)
        #expect(start.progress(in: view) == .reached("a.service started on m1"))
        #expect(start.terms.steady == .seconds(0))
    }

    @Test mutating func aCrashLoopOfTheOldFileDoesNotFailAStart() throws {
        let start = try goal(
            .started, "a.service", DesiredUnitRecord(text: service, target: .launched))
        view.place("a.service", UnitReport(active: "active", hash: 1, crashLoopSince: 5))
        #expect(start.progress(in: view) == .waiting(done: 0, next: "a.service"))
    }

    @Test mutating func aRollingUpdateJudgesItsOwnCrashLoop() throws {
        let desired = DesiredUnitRecord(text: service, target: .launched)
        let update = try goal(.started, "a.service", desired, from: stored("").spec)
        view.rollingUpdates["a.service"] = RolloutRecord(hash: desired.hash, phase: .spreading)
        view.place("a.service", UnitReport(active: "active", hash: desired.hash, crashLoopSince: 5))
        #expect(update.progress(in: view) == .waiting(done: 0, next: "a.service"))
    }

    @Test mutating func aChangedFileMustPassItsChecks() throws {
        let old = DesiredUnitRecord(text: service, target: .launched)
        let update = try goal(
            .started, "w@.service", DesiredUnitRecord(text: twoInstances, target: .launched),
            from: old)
        report(1, "active", health: .well)
        report(2, "active", health: .unproven)
        #expect(update.progress(in: view) == .waiting(done: 1, next: "w@2.service"))
        view.apply(key(SystemKeys.units, "w@.service"), old.encoded)
        view.rollingUpdates["w@.service"] = RolloutRecord(phase: .reverted, reason: "unhealthy")
        #expect(
            update.progress(in: view)
                == .failed("the update of 'w@.service' was rolled back: unhealthy"))
    }
}
