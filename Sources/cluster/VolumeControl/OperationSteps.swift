internal import Base
internal import ClusterModel
internal import Placement
internal import Readiness
internal import UnitFiles
internal import Volumes
internal import Wire

/// Takes each operation through its phases.
///
///     move               requested, preparing, copying, stopping, finishing, installing, starting
///     standby copy       requested, preparing, copying
///     promote, restore   requested, stopping, installing, starting
struct OperationSteps {
    let draft: Draft

    private var machines: [String: MachineRecord] { draft.view.machines }

    func run() {
        for operation in draft.transfers.operations where !operation.isOver { advance(operation) }
        for operation in draft.transfers.operations
        where operation.isOver && draft.duration(of: operation) >= Limits.record {
            draft.delete(operation)
        }
        updateHolds()
    }

    private func advance(_ operation: VolumeOperation) {
        guard operation.cluster == draft.context.cluster else {
            return draft.enter(.failed, operation, reason: "the store was restored from a backup")
        }
        guard operation.phase != .starting else { return awaitHealth(operation) }
        if let reason = refusal(operation) { return fail(operation, reason) }
        if operation.kind == .replicate, givesWay(operation) { return withdraw(operation) }
        guard operation.phase != .requested else { return begin(operation) }
        if let reason = interruption(operation) { return retry(operation, reason) }
        guard operation.phase == .stopping else { return follow(operation) }
        if let unit = remainingUnit(operation) {
            guard draft.duration(of: operation) >= Limits.units else { return }
            return fail(operation, "'\(unit)' has not stopped within \(Limits.units.words)")
        }
        var next = operation
        next.term = draft.context.leadership.number
        draft.enter(operation.kind == .move ? .finishing : .installing, next)
    }

    /// A unit is held for exactly as long as an operation needs that.
    private func updateHolds() {
        let holding = draft.transfers.operations.filter(\.holdsUnits)
        for var record in draft.view.volumes ?? [] where !record.abandoned {
            let operation = holding.first {
                $0.source == record.machine && $0.contents.contains(record)
            }
            guard record.movingTo != operation?.target ?? "" else { continue }
            (record.movingTo, record.resumes) = (operation?.target ?? "", operation == nil)
            draft.set(record)
        }
    }

    // MARK: Obstacles

    /// Why the operation can never finish.
    private func refusal(_ operation: VolumeOperation) -> String? {
        if case .unrecognized = operation.kind {
            return "the leading scheduler is of an earlier release"
        }
        if operation.cancel, !operation.isIrreversible { return "it was cancelled" }
        let (data, source) = (operation.contents, operation.source)
        guard let group = draft.group(of: data, on: source), group.machineID == operation.sourceID,
            !draft.records(of: data, on: source).isEmpty,
            data.volumes.allSatisfy(group.data.volumes.contains)
        else { return "the current copy is no longer on '\(source)'" }
        if operation.needsLostSource, machines.has(source, id: operation.sourceID) {
            return "'\(source)' is back with the current copy"
        }
        if operation.target != source,
            let other = draft.view.volumes?.first(where: {
                $0.machine == operation.target && !$0.abandoned && data.overlaps($0)
            })
        {
            return "'\(other.unit)' keeps its own '\(other.name)' on '\(operation.target)'"
        }
        if operation.kind == .promote, promoted(by: operation) == nil {
            return "the copy on '\(operation.target)' has been replaced or deleted"
        }
        if operation.kind == .promote, operation.needsLostSource, draft.isInDoubt(group),
            let newer = draft.elections(of: group).lazy.compactMap(\.arrival).first
        {
            return
                "the store was restored, and '\(newer)' has a newer copy in place. See 'martlet health'"
        }
        if operation.sends, !draft.isInDoubt(group), let reason = group.copyObstacle(machines) {
            return reason
        }
        guard operation.kind == .move else { return nil }
        return group.data.volumes == data.volumes
            ? group.anchor : "its units now have other volumes"
    }

    private func promoted(by operation: VolumeOperation) -> VolumeCopy? {
        draft.transfers.copies(of: operation.contents).first {
            $0.id == operation.copy && $0.machine == operation.target
        }
    }

    private func givesWay(_ operation: VolumeOperation) -> Bool {
        absentMachine(operation) != nil
            || draft.group(of: operation.contents, on: operation.source)?.standby == nil
            || draft.transfers.operations(on: operation.contents).contains {
                $0.kind != .replicate && !$0.isOver
            }
    }

    private func absentMachine(_ operation: VolumeOperation) -> String? {
        if !machines.has(operation.target, id: operation.targetID) {
            return "'\(operation.target)' is offline"
        }
        let isNeeded = !operation.needsLostSource
        return isNeeded && !machines.has(operation.source, id: operation.sourceID)
            ? "'\(operation.source)' is offline" : nil
    }

    /// A leader of an earlier release ignores holds, so the units may have run since they stopped.
    private func interruption(_ operation: VolumeOperation) -> String? {
        guard !operation.isIrreversible else { return nil }
        let reliesOnStop =
            operation.kind == .move && [.finishing, .installing].contains(operation.phase)
        if reliesOnStop, operation.term != draft.context.leadership.number {
            return "another scheduler has become the leader"
        }
        return absentMachine(operation)
    }

    /// Nil if all have left the source; the step is then conditional on that. A lost machine cannot
    /// confirm it, but stops them as soon as it reads its assignments.
    /// A job that is stopped halfway would do a part of its work twice.
    private func runningJob(_ operation: VolumeOperation) -> String? {
        var specs = SpecCache(draft.view)
        return draft.records(of: operation.contents, on: operation.source).map(\.unit).first {
            specs[$0]?.spec.isJob == true
                && draft.location(of: $0, on: operation.source)?.assignment?.target == .running
        }
    }

    private func remainingUnit(_ operation: VolumeOperation) -> String? {
        let source = operation.source
        let absent = { (key: [UInt8]) in Compare(target: .mod, key: key, number: 0) }
        var (conditions, specs) = ([Compare](), SpecCache(draft.view))
        if machines[source] == nil { conditions.append(absent(SystemKeys.machines + source.utf8)) }
        for record in draft.records(of: operation.contents, on: source) {
            guard !record.movingTo.isEmpty else { return record.unit }
            guard specs[record.unit]?.spec.keepsData != false else { continue }
            let key = SystemKeys.assignments + "\(source)/\(record.unit)".utf8
            let location = draft.location(of: record.unit, on: source)
            if operation.needsLostSource, let gone = location?.assignment, gone.target == .gone {
                conditions.append(Compare(target: .value, key: key, value: gone.encoded))
                continue
            }
            guard location == nil else { return record.unit }
            conditions += [absent(key), absent(SystemKeys.report(of: record.unit, by: source))]
        }
        draft.conditions += conditions
        return nil
    }

    // MARK: Phases

    private func begin(_ operation: VolumeOperation) {
        let waited = draft.duration(of: operation)
        guard operation.failures == 0 || waited >= Limits.retryPause else { return }
        let other = draft.transfers.operations.first {
            $0.isUnderWay && $0.phase != .starting
                && !($0.isIrreversible && operation.needsLostSource)
                && $0.contents.overlaps(operation.contents)
                && [$0.source, $0.target].contains(
                    where: [operation.source, operation.target].contains)
        }
        if let other {
            return draft.change(operation) { $0.reason = "another operation is \(other.activity)" }
        }
        if let reason = absentMachine(operation) ?? doubt(operation) ?? missingGeneration(operation)
            ?? unsettledCopy(operation) ?? unconfirmedCopy(operation)
        {
            guard waited < Limits.machine else { return fail(operation, reason) }
            return draft.change(operation) { $0.reason = reason }
        }
        guard operation.sends else {
            protectStandby(from: operation)
            return draft.enter(.stopping, operation)
        }
        var next = operation
        (next.copy, next.progress) = (draft.newID(), nil)
        draft.enter(.preparing, next)
    }

    /// The standby copy of a volume that has vanished, or is in doubt, may have the newest data.
    private func protectStandby(from operation: VolumeOperation) {
        guard let group = draft.group(of: operation.contents, on: operation.source),
            group.copyObstacle(machines) != nil
        else { return }
        for copy in draft.transfers.copies(of: operation.contents) where copy.id != operation.copy {
            draft.change(copy) { $0.role = .diverged }
        }
    }

    /// An order may replace a copy that is in doubt, but only after the machines could report.
    private func doubt(_ operation: VolumeOperation) -> String? {
        guard let group = draft.group(of: operation.contents, on: operation.source),
            draft.isInDoubt(group), operation.sends || !draft.hasAwaitedReports
        else { return nil }
        return group.copyObstacle(machines) ?? "the store was restored"
    }

    /// Only a source that has stamped its copy knows after a restore that it may have handed it over.
    private func missingGeneration(_ operation: VolumeOperation) -> String? {
        guard operation.kind != .replicate, machines[operation.source]?.ledger != nil,
            !operation.needsLostSource,
            draft.records(of: operation.contents, on: operation.source).contains(where: {
                $0.cluster == 0
            })
        else { return nil }
        return "the volume is of an earlier release, and has yet to get its generation"
    }

    /// A report that is left from an earlier attempt must not pass for one of this.
    private func unsettledCopy(_ operation: VolumeOperation) -> String? {
        let copy = draft.transfers.copies.first {
            $0.machine == operation.target && $0.contents.overlaps(operation.contents)
                && ($0.action != nil
                    || draft.work.report($0.taskName(.uninstall), by: $0.machine) != nil)
        }
        return copy.map {
            "'\($0.machine)' has not put away an earlier copy"
                + ($0.failure.isEmpty ? "" : ": \($0.failure)")
        }
    }

    /// A diverged copy may be empty, which only its machine's search shows.
    private func unconfirmedCopy(_ operation: VolumeOperation) -> String? {
        guard operation.kind == .promote, let copy = promoted(by: operation), draft.isSought(copy)
        else { return nil }
        let report = draft.work.report(copy.taskName(.find), by: copy.machine)
        return report?.done == true || report?.failure.isEmpty == false
            ? nil : "'\(copy.machine)' has yet to find its copy"
    }

    private func follow(_ operation: VolumeOperation) {
        let machine =
            [.copying, .finishing].contains(operation.phase) ? operation.source : operation.target
        let task = operation.phase == .preparing ? operation.receiverName : operation.taskName
        guard let report = draft.work.report(task, by: machine), absentMachine(operation) == nil
        else {
            guard !operation.isIrreversible else {
                return draft.change(operation) { $0.reason = absentMachine(operation) ?? $0.reason }
            }
            guard draft.duration(of: "silent \(task)") >= Limits.silence else { return }
            return retry(operation, "the scheduler of '\(machine)' does not take up its task")
        }
        guard report.failure.isEmpty else {
            let reason = "on '\(machine)': \(report.failure)"
            if operation.isIrreversible, !report.permanent {
                // The volume's place may be empty, so the units stay held until an attempt ends well or is undone.
                guard draft.duration(of: operation) >= Limits.upkeepRetry else { return }
                return draft.enter(.installing, operation, reason: reason)
            }
            let isFinal = report.permanent || operation.phase == .installing
            return isFinal ? fail(operation, reason) : retry(operation, reason)
        }
        var next = operation
        if operation.phase == .copying { next.progress = report.progress ?? operation.progress }
        guard report.done else { return draft.change(operation) { $0 = next } }
        switch operation.phase {
        case .preparing: draft.enter(.copying, next)
        case .copying where operation.kind == .replicate:
            Handover(next, draft).recordStandby(isRecreated: report.recreated)
        case .copying:
            guard let job = runningJob(operation) else { return draft.enter(.stopping, next) }
            next.reason = "\(RebootLocks.jobReason) '\(job)'"
            draft.change(operation) { $0 = next }
        case .finishing: draft.enter(.installing, next)
        default:
            guard remainingUnit(operation) == nil else { return }
            Handover(next, draft).makeCurrent(hasSetAside: report.setAside)
            draft.enter(.starting, next)
        }
    }

    private func awaitHealth(_ operation: VolumeOperation) {
        guard let group = draft.group(of: operation.contents, on: operation.target) else {
            return draft.enter(
                .failed, operation, reason: "the data has left '\(operation.target)' again")
        }
        if operation.contents.units.allSatisfy(VolumeRecord.isPlaceholder) {
            return draft.enter(.done, operation)
        }
        let doubt = draft.fault(of: group)?.description ?? "the units have only just started"
        let canGoBack = operation.plannedSwitch?.goesBack == false
        switch draft.verdict(on: group, under: canGoBack ? .plannedSwitch : .move) {
        case .passed: draft.enter(.done, operation)
        case .waiting
        where canGoBack && CertainFailure(draft: draft).isShown(by: group, in: operation):
            failStart(operation, of: group, doubt)
        case .waiting: draft.change(operation) { $0.reason = String(doubt.prefix(Limits.reason)) }
        case .failed: failStart(operation, of: group, doubt)
        }
    }

    // MARK: Failures

    private func retry(_ operation: VolumeOperation, _ reason: String) {
        var next = operation
        next.failures = min(operation.failures, Limits.attempts) + 1
        let isUndone = operation.phase == .installing && operation.kind == .restore
        guard next.failures < Limits.attempts, !isUndone else { return fail(next, reason) }
        if operation.phase == .installing { cleanUp(operation) }
        draft.enter(.requested, next, reason: reason)
    }

    private func fail(_ operation: VolumeOperation, _ reason: String) {
        cleanUp(operation)
        Handover(operation, draft).forgetFailures()
        draft.enter(.failed, operation, reason: reason)
    }

    private func withdraw(_ operation: VolumeOperation) {
        cleanUp(operation)
        draft.delete(operation)
    }

    private func cleanUp(_ operation: VolumeOperation) {
        let mayBeInstalled = operation.phase == .installing && !operation.isIrreversible
        if operation.kind == .promote {
            guard mayBeInstalled, let copy = promoted(by: operation) else { return }
            return draft.change(copy) { $0.place = .maybeInstalled }
        }
        var copy = Handover(operation, draft).copyOnTarget(.discarded)
        if mayBeInstalled { copy.place = .maybeInstalled }
        guard copy.id != 0, !draft.transfers.copies.contains(where: { $0.key == copy.key }) else {
            return
        }
        draft.put(copy)
    }
}

extension VolumeOperation {
    var sends: Bool { kind == .move || kind == .replicate }

    /// The machine may have replaced its own current copy already, so only its report ends this.
    var isIrreversible: Bool { phase == .installing && source == target && !needsLostSource }

    /// While its source is offline, a promotion or a restore may overtake it.
    var awaitsSource: Bool {
        isIrreversible || phase == .starting || phase == .requested && !needsLostSource
    }
}
