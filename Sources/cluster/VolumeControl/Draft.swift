internal import Base
internal import ClusterModel
internal import Problems
internal import UnitFiles
internal import Volumes
internal import Wire

/// Times conditions by the leader's own clock. One that a step does not ask about begins again.
struct ConditionTimers {
    private var earlier: [String: Instant] = [:]
    private var current: [String: Instant] = [:]

    var next: ConditionTimers {
        var timers = ConditionTimers()
        timers.earlier = current
        return timers
    }

    mutating func duration(of condition: String, at now: Instant) -> Instant.Span {
        current[condition] = earlier[condition] ?? now
        return now.since(earlier[condition] ?? now)
    }
}

/// One step of the controller while it is decided: the view with the step's own writes applied.
final class Draft {
    private(set) var view: ClusterView
    let work: VolumeWork
    let context: VolumeController.Context
    /// As they were before this step.
    let groups: [VolumeGroup]
    private(set) var timers: ConditionTimers
    var conditions: [Compare] = []
    lazy var targets = VolumeTargets(view)
    private lazy var health = UnitConditions(view)
    private lazy var groupsByMachine = Dictionary(grouping: groups, by: \.machine)
    private var writes: [Operation] = []
    private var advanced: [VolumeOperation] = []
    private var lastID: UInt64 = 0

    init(
        _ view: ClusterView, _ groups: [VolumeGroup], _ work: VolumeWork, _ timers: ConditionTimers,
        _ context: VolumeController.Context
    ) {
        (self.view, self.groups, self.work) = (view, groups, work)
        (self.timers, self.context) = (timers, context)
    }

    var transfers: VolumeTransfers { view.volumeTransfers }

    func finish() -> VolumeController.Step? {
        guard !writes.isEmpty else { return nil }
        write(VolumeTransfers.stepKey, [])
        return .init(
            transaction: TxnRequest(compare: [context.leadership] + conditions, success: writes),
            operations: advanced)
    }

    // MARK: Writes

    /// The step fails if the key has changed since it was read.
    func write(_ key: [UInt8], _ value: [UInt8]?, revision: Int64? = nil) {
        if let index = writes.firstIndex(where: { $0.key == key }) {
            writes.remove(at: index)
        } else {
            let number = revision ?? view.volumeRevisions[key] ?? 0
            conditions.append(Compare(target: .mod, key: key, number: number))
        }
        writes.append(.write(key, value))
        view.apply(key, value)
    }

    func put(_ record: some VolumeSetRecord) { write(record.key, record.encoded) }

    func delete(_ record: some VolumeSetRecord) { write(record.key, nil) }

    func change<Record: VolumeSetRecord & Equatable>(
        _ record: Record, _ body: (inout Record) -> Void
    ) {
        var changed = record
        body(&changed)
        if changed != record { put(changed) }
    }

    func enter(_ phase: VolumePhase, _ operation: VolumeOperation, reason: String = "") {
        var next = operation
        (next.phase, next.since, next.reason) = (
            phase, context.time, String(reason.prefix(Limits.reason))
        )
        next.step &+= 1
        advanced.append(next)
        put(next)
    }

    func set(_ record: VolumeRecord, isStored: Bool = true) {
        write(record.key, isStored ? record.encoded : nil)
        write(SystemKeys.volumeRevision, [])
    }

    /// IDs follow the clock. The number after each is free too.
    func newID() -> UInt64 {
        lastID = max(lastID, context.time)
        repeat {
            lastID += 2
        } while transfers.copies.contains { $0.id == lastID }
            || transfers.operations.contains { $0.id == lastID || $0.copy == lastID }
        return lastID
    }

    // MARK: Questions

    func duration(of condition: String) -> Instant.Span {
        timers.duration(of: condition, at: context.now)
    }

    /// How long the operation has been in its phase.
    func duration(of operation: VolumeOperation) -> Instant.Span {
        duration(of: "\(operation.id) \(operation.step)")
    }

    func group(of data: VolumeSet, on machine: String) -> VolumeGroup? {
        groupsByMachine[machine]?.first { $0.data.overlaps(data) }
    }

    func records(of data: VolumeSet, on machine: String, abandoned: Bool = false) -> [VolumeRecord]
    {
        (view.volumes ?? []).filter {
            $0.machine == machine && $0.abandoned == abandoned && data.contains($0)
        }
    }

    func location(of unit: String, on machine: String) -> ClusterView.UnitLocation? {
        view.locations[unit]?.first { $0.machine == machine }
    }

    /// Why the group does not work on its machine; nil once it has done so for a while.
    func doubt(about group: VolumeGroup) -> String? {
        if let fault = view.fault(of: group, health) { return fault }
        let isProven = duration(of: "healthy \(group.data.id) \(group.machine)") >= Limits.proof
        return isProven ? nil : "the units have only just started"
    }

    /// The first unit of the group that should work on its machine, and does not at this moment.
    func unhealthyUnit(of group: VolumeGroup) -> String? {
        view.runningUnits(of: group).first { unit in
            let condition = location(of: unit, on: group.machine).map {
                health.condition(of: unit, $0)
            }
            return condition != .healthy && condition != .exited
        }
    }

    /// Whether all of the group's units stop by themselves when their machine is cut off.
    func isFenced(_ group: VolumeGroup) -> Bool {
        group.data.units.allSatisfy { unit in
            guard let spec = group.specs[unit] else { return true }
            guard let location = location(of: unit, on: group.machine) else {
                return spec.isExclusive
            }
            let desired = view.desiredState(of: unit)
            return spec.isExclusive && location.assignment?.text == desired?.text
                && [nil, desired?.hash].contains(location.report?.hash)
        }
    }
}
