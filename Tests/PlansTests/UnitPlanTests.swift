import Base
import ClusterModel
import Records
import Testing
import UnitFiles
import Wire

@testable import Plans

/// What requests about units write and refuse.
@Suite struct UnitPlanTests {
    private let unit: UnitName
    private let template: UnitName

    init() throws { (unit, template) = (try UnitName("a"), try UnitName("w@.service")) }

    @Test func submittingAgainOnlyComparesTheRevision() throws {
        let change = try UnitChange.setting(
            .inactive, of: unit, text: service, stored: stored(service))
        #expect(change.isNoOp && change.write.operation == nil && change.write.revision == 7)
    }

    @Test func aTemplateStartsOnlyWithACount() {
        #expect(throws: PlanRefusal.self) {
            try UnitChange.setting(.launched, of: template, text: service, stored: nil)
        }
        #expect(UnitChange.applying(service, to: template, stored: nil).new?.target == .inactive)
        #expect(
            UnitChange.applying(twoInstances, to: template, stored: nil).new?.target == .launched)
    }

    @Test func aCountedInstanceFollowsItsTemplate() throws {
        let owner = stored(twoInstances)
        let change = try UnitChange.following(owner, as: template.instance(2), .launched)
        #expect(change?.isNoOp == true)
        for (number, target) in [(3, UnitTarget.launched), (2, .loaded)] {
            #expect(throws: PlanRefusal.self) {
                try UnitChange.following(owner, as: template.instance(number), target)
            }
        }
    }

    @Test(arguments: [true, false]) func onlyAnExitedUnitIsStartedAgain(ended: Bool) throws {
        var view = ClusterView(online: "m1")
        view.place("a.service", UnitReport(active: "inactive", ended: ended))
        let start = try UnitChange.setting(
            .launched, of: unit, text: service, stored: stored(service))
        #expect(start.restartingIfExited(in: view).new?.restarts == (ended ? 1 : 0))
    }

    @Test func pruningStaysInTheNamespacesOfTheFiles() {
        let all = ["a.service", "b.service", "shop:c.service"].map { ($0, stored(service)) }
        let changes = UnitChange.pruning(Dictionary(uniqueKeysWithValues: all), keeping: [unit])
        #expect(changes.map { "\($0.action) \($0.name)" } == ["destroy b.service"])
    }

    @Test func editsSetTheDesiredState() throws {
        let edits: [(UnitEdit, DesiredUnitRecord)] = [
            (.stop, DesiredUnitRecord(text: service, target: .loaded, restarts: 1)),
            (.unload, DesiredUnitRecord(text: service, target: .inactive)),
            (.restart, DesiredUnitRecord(text: service, target: .launched, restarts: 1)),
            (.scale(3), DesiredUnitRecord(text: service, target: .launched, count: 3)),
            (.scale(0), DesiredUnitRecord(text: service, target: .inactive)),
            (.update(text: twoInstances), DesiredUnitRecord(text: twoInstances, target: .loaded)),
        ]
        for (edit, desired) in edits {
            #expect(try edit.change(of: template, stored(service, .loaded)).new == desired)
        }
    }

    @Test func resumingApprovesTheNewFile() throws {
        let edit = UnitEdit.update(text: twoInstances, resume: true)
        let desired = try #require(try edit.change(of: template, stored(service)).new)
        #expect(desired.approved == stored(twoInstances).spec.hash && desired.paused == 0)
    }

    @Test func aRevertNeedsAnEarlierFile() throws {
        var record = RolloutRecord(phase: .done)
        #expect(throws: PlanRefusal.self) { try UnitEdit.revert(unit, record) }
        record.before = service
        #expect(try UnitEdit.revert(unit, record) == .update(text: service))
        record.phase = .reverted
        #expect(throws: PlanRefusal.self) { try UnitEdit.revert(unit, record) }
    }

    @Test(arguments: [true, false]) func aRemovalStopsUnassignedCopies(seesAll: Bool) throws {
        var view = ClusterView(online: "m1")
        view.apply(
            SystemKeys.report(of: "a.service", by: "m1"), UnitReport(active: "active").encoded)
        let removal = try UnitRemoval(
            of: unit, stored: stored(service), template: nil, view, seesAssignments: seesAll)
        let copies = seesAll ? [key(SystemKeys.assignments, "m1/a.service")] : []
        #expect(removal.writes.map(\.key) == [key(SystemKeys.units, "a.service")] + copies)
    }

    @Test func aSlowHealthCheckIsNamedOnce() {
        var view = ClusterView(online: "m1")
        let desired = stored(service).spec
        view.store("a.service", service)
        view.place("a.service", UnitReport(active: "active", hash: desired.hash, health: .unproven))
        var wait = RollingUpdateWait(
            UnitChange(name: unit, old: stored(""), new: desired), timeout: nil, at: .zero)
        let warned = [0, 9, 10, 30].filter { (now: UInt64) in
            wait.step(view, at: second(now)) != nil
        }
        #expect(warned == [10])
    }
}
