import ClusterModel
import Testing
import Wire

/// The unit counts of `martlet status`.
@Suite struct StatusTests {
    private let stage = CommandHarness()

    init() {
        stage.store.members.removeLast()
        stage.store.set(SystemKeys.machines + Array("m1".utf8), MachineRecord(id: "1a").encoded)
    }

    /// Adds a unit, which is assigned to a machine if it has a `state`.
    private func add(_ unit: String, state: String? = nil, reason: String? = nil) {
        let name = Array(unit.utf8)
        stage.store.set(SystemKeys.units + name, DesiredUnitRecord(target: .launched).encoded)
        if let reason {
            stage.store.set(SystemKeys.pendingReasons + name, Verdict(reason: reason).encoded)
        }
        guard let state else { return }
        stage.store.set(
            SystemKeys.assignments + Array("m1/\(unit)".utf8), Assignment(target: .running).encoded)
        stage.store.set(SystemKeys.report(of: unit, by: "m1"), UnitReport(active: state).encoded)
    }

    @Test func aFailedUnitIsNotPending() {
        add("api.service", state: "failed", reason: "no other machine fits")
        add("late.service", reason: "no machine fits")
        #expect(stage.run("status") == 0)
        #expect(
            stage.out.hasSuffix(
                "2 unit files, 1 machine; 1 pending (see 'martlet unit list --state pending'); "
                    + "1 failed (see 'martlet unit list --state failed')\n"))
        stage.run("status --json")
        #expect(stage.out.contains("\"units_waiting\":2"))
    }

    @Test func aProblemIsNeverCalledHealthyAndLeavesTheExitCodeToHealth() {
        #expect(stage.run("health") == 0 && stage.out == "no problems\n")
        add("late.service", reason: "no machine fits")
        let line = "error: unit 'late.service' is pending: no machine fits\n"
        #expect(
            stage.run("status") == 0 && stage.out.contains(line) && !stage.out.contains("healthy"))
        #expect(stage.run("health") == 1 && stage.out.hasPrefix(line))
        #expect(stage.run("health --json") == 1 && stage.out.contains(#""id":"unit/late.service""#))
        #expect(stage.run("health --wait --timeout 100ms") == 1)
    }

    @Test func aFinishedJobIsNotPending() {
        add("late.service", reason: "no machine fits")
        add("job.service")
        let version = UnitReport.version(DesiredUnitRecord().hash, 0)
        let record = JobRecord(version: version, through: 1, ended: 1)
        stage.store.set(SystemKeys.jobs + Array("job.service".utf8), record.encoded)
        stage.run("status")
        #expect(stage.out.contains("2 unit files, 1 machine; 1 pending"))
    }

    @Test func theListGivesSystemdsRefusalAndAPull() {
        add("two.service", state: "inactive")
        let report = UnitReport(
            active: "inactive", trouble: "bad unit file setting", pulling: "web:1")
        stage.store.set(SystemKeys.report(of: "two.service", by: "m1"), report.encoded)
        for command in ["unit list", "unit status two -n 0"] {
            stage.run(command)
            #expect(stage.out.contains("pulling web:1; bad unit file setting"))
        }
    }

    @Test func aFailedUnitIsCountedWithoutASchedulingProblem() {
        add("web.service", state: "active")
        stage.run("status")
        #expect(stage.out.hasSuffix("\n1 unit file, 1 machine\n"))
        add("api.service", state: "failed")
        stage.run("status")
        #expect(stage.out.contains("2 unit files, 1 machine; 1 failed"))
    }
}
