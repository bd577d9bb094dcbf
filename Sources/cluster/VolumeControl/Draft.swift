internal import Base
internal import ClusterModel
internal import Problems
internal import Readiness
internal import UnitFiles
internal import Volumes
internal import Wire

/// Times conditions by the leader's own clock. One that a step does not ask about begins again.
struct ConditionTimers {
    private var earlier: [String: Instant] = [:]
    private var current: [String: Instant] = [:]
    private var earlierReadiness: [String: ReadinessTimer] = [:]
    private var readiness: [String: ReadinessTimer] = [:]

    var next: ConditionTimers {
        var timers = ConditionTimers()
        (timers.earlier, timers.earlierReadiness) = (current, readiness)
        return timers
    }

    mutating func duration(of condition: String, at now: Instant) -> Instant.Span {
        current[condition] = earlier[condition] ?? now
        return now.since(earlier[condition] ?? now)
    }

    mutating func observe(
        _ seen: ReadinessTimer.Observation, of subject: String, restarts: UInt64, at now: Instant
    ) -> ReadinessTimer {
        var timer = earlierReadiness[subject] ?? ReadinessTimer(.move, at: now)
        timer.observe(seen, restarts: restarts, at: now)
        readiness[subject] = timer
        return timer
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
    /// The machines that may know of copies and losses which a restored store lacks.
    var unrecalled: Set<String> = []
    lazy var targets = VolumeTargets(view)
    lazy var stamps = view.stamps(in: context.cluster)
    private lazy var health = UnitConditions(view)
    private lazy var groupsByMachine = Dictionary(grouping: groups, by: \.machine)
    private var writes: [Operation] = []
    private var assignmentBytes = 0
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

    /// Work that can wait for the next step stays within the size of a transaction.
    var hasRoom: Bool { conditions.count < Limits.conditions && assignmentBytes < Limits.bytes }

    func hasWritten(_ key: [UInt8]) -> Bool { writes.contains { $0.key == key } }

    /// The step fails if the dispatcher or the machine has changed the assignment since it was read.
    func replace(_ assignment: Assignment, of unit: String, on machine: String) {
        let (key, value) = (SystemKeys.assignments + "\(machine)/\(unit)".utf8, assignment.encoded)
        conditions += [
            Compare(result: .greater, target: .mod, key: key, number: 0),
            Compare(result: .less, target: .mod, key: key, number: view.assignmentRevision + 1),
        ]
        writes.append(.put(key, value))
        assignmentBytes += value.count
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

    /// Whether the machines have had the time to report to this leader.
    var hasAwaitedReports: Bool { duration(of: "leading \(context.cluster)") >= Limits.reports }

    func isInDoubt(_ group: VolumeGroup) -> Bool {
        group.records.contains { $0.isInDoubt(in: context.cluster) }
    }

    func location(of unit: String, on machine: String) -> ClusterView.UnitLocation? {
        view.locations[unit]?.first { $0.machine == machine }
    }

    /// Nil if the group works on its machine at this moment.
    func fault(of group: VolumeGroup) -> GroupFault? { view.fault(of: group, health) }

    /// Whether the group has come up on its machine. The time for which it is held does not count.
    func verdict(on group: VolumeGroup, under terms: ReadinessTerms = .move)
        -> ReadinessTimer.Verdict
    {
        let isHeld = group.records.contains { !$0.movingTo.isEmpty }
        let restarts = view.runningUnits(of: group).map {
            UInt64(location(of: $0, on: group.machine)?.report?.automaticRestarts ?? 0)
        }
        let timer = timers.observe(
            isHeld ? .busy : fault(of: group)?.observation ?? .ready,
            of: "\(group.data.id) \(group.machine)", restarts: restarts.reduce(0, +),
            at: context.now)
        return timer.verdict(at: context.now, under: terms)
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
