import Base
import ClusterModel
import Records
import Testing
import Volumes
import Wire

@testable import Plans

/// What requests about machines write, refuse and wait for.
@Suite struct MachinePlanTests {
    private var view = ClusterView(online: "m1", "m2", "w1")
    private let active = UnitReport(active: "active")
    private let data = VolumeRecord(
        name: "db.service", kind: .stickyUnit, unit: "db.service", machine: "m1", machineID: "id-m1"
    )

    @Test mutating func aDrainWaitsOnlyForUnitsThatCanMove() throws {
        view.store("a.service", service)
        view.store("pinned.service", service + "[X-Fleet]\nMachineID=m1\n")
        for unit in ["a.service", "pinned.service"] {
            view.place(unit, active)
            view.apply(.verdict(of: unit, Verdict(reason: "full")))
        }
        var drain = try Drain("m1", view, hasDeadline: false)
        let blocked = [drain.newlyBlocked(in: view), drain.newlyBlocked(in: view)]
        #expect(blocked.map { $0.map(\.unit) } == [["a.service"], []])
        #expect(
            drain.outcome(in: view) == .moving(["a.service", "pinned.service"], reason: "full"))
        view.place("a.service", nil)
        #expect(drain.outcome(in: view) == .stuck(["pinned.service"], byMachineID: true))
        let forced = try Drain("m1", view, hasDeadline: true)
        #expect(forced.outcome(in: view) == .moving(["pinned.service"], reason: "full"))
        view.place("pinned.service", nil)
        #expect(forced.outcome(in: view) == .drained)
    }

    @Test mutating func aDrainEndsWhenWhatStoppedFirstHasComeUp() throws {
        view.store("a.service", service + "[X-Lifecycle]\nOverlap=no\n")
        view.place("a.service", active)
        var drain = try Drain("m1", view, hasDeadline: false)
        view.place("a.service", nil)
        for second in [0, 10, 20, 25] as [UInt64] {
            #expect(drain.outcome(in: view) == .starting("a.service", reason: nil))
            view.place(
                "a.service", on: "m2",
                UnitReport(active: "active", crashLoopSince: second < 20 ? 1 : 0))
            drain.observe(view, at: .zero + .seconds(second))
        }
        #expect(drain.outcome(in: view) == .drained)
    }

    @Test mutating func aDrainThatWouldLoseDataIsRefused() {
        view.store("db.service", service + "[X-Martlet]\nSticky=yes\n")
        view.place("db.service", active)
        view.volumes = []
        #expect(throws: PlanRefusal.self) { try Drain("m1", view, hasDeadline: false) }
    }

    @Test mutating func aRemovalKeepsTheRecordsOfDataInUse() {
        view.place("db.service", active)
        view.volumes = [data]
        let writes = MachineRemoval(
            of: "m1", view, onlyIfOffline: true, withProvisioning: false, identityKey: nil
        ).writes
        let folders = [SystemKeys.machineMarks, SystemKeys.reboots, SystemKeys.updateRecords]
        let deleted = [key(SystemKeys.assignments, "m1/db.service")] + folders.map { key($0, "m1") }
        #expect(writes[0].key == key(SystemKeys.machines, "m1") && writes[0].revision == 0)
        #expect(writes.filter { $0.operation != nil }.map(\.key) == deleted)
    }

    @Test mutating func anAbandonmentEndsOnAnotherMachine() throws {
        view.store("db.service", service + "[X-Martlet]\nSticky=yes\n")
        view.place("db.service", active)
        let change = try Abandonment(
            Abandonment.Request("db.service"), records: [data], machines: view.machines,
            files: view.desiredStates.mapValues(\.text))
        let wait = AbandonmentWait(change, before: view)
        #expect(wait.units == ["db.service"] && !wait.isOver(in: view))
        view.place("db.service", on: "m2", active)
        #expect(wait.isOver(in: view) && wait.machine(of: "db.service", in: view) == "m2")
    }

    @Test func aMisspelledExclusionIsRefused() throws {
        let matches = try MachineSelector("m*,!m2").matches(in: view, provisioned: [])
        #expect(matches.map(\.name) == ["m1"])
        #expect(throws: PlanRefusal.self) {
            try MachineSelector("all,!m9").matches(in: view, provisioned: [])
        }
    }

    @Test func aCloudConfigGoesOnlyToOnlineMachinesOfItsRole() throws {
        func check(provisioned: [String] = [], isForMembers: Bool? = nil) throws {
            try MachineSelector.checkRecipients(
                try MachineSelector("all").matches(in: view, provisioned: provisioned),
                members: ["m1", "m2"], isForMembers: isForMembers)
        }
        try check()
        #expect(throws: PlanRefusal.self) { try check(isForMembers: true) }
        #expect(throws: PlanRefusal.self) { try check(provisioned: ["offline"]) }
    }
}
