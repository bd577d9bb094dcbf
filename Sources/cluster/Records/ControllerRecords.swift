internal import Base
internal import ClusterModel
package import Placement
internal import Volumes
package import Wire

/// Keys and messages of proto/scheduler.proto in the words of `Controller`.
extension Assignment {
    package var edition: Controller.Edition { Controller.Edition(text, restarts: restarts) }
}

extension DesiredUnitRecord {
    package var controllerState: Controller.DesiredState {
        let target: Placement.Target? =
            switch self.target {
            case .inactive: nil
            case .loaded: .held
            case .launched, .unrecognized: .running
            }
        return Controller.DesiredState(
            Controller.Edition(text, restarts: restarts), target: target, count: Int(count),
            approved: approved, paused: paused, earlierRun: earlierRun?.progress)
    }
}

extension RolloutRecord {
    package var note: RollingUpdateStatus {
        let phase: RollingUpdateStatus.Phase =
            switch self.phase {
            case .spreading, .unrecognized: .inProgress
            case .asking: .awaitingApproval
            case .paused: .paused
            case .stopped: .stopped
            case .reverted: .reverted
            case .done: .done
            }
        return RollingUpdateStatus(before: before, hash: hash, phase: phase, reason: reason)
    }

    /// `time` is in nanoseconds since 1970.
    package init(_ note: RollingUpdateStatus, at time: UInt64) {
        let phase: RolloutPhase =
            switch note.phase {
            case .inProgress: .spreading
            case .awaitingApproval: .asking
            case .paused: .paused
            case .stopped: .stopped
            case .reverted: .reverted
            case .done: .done
            }
        self.init(
            before: note.before, hash: note.hash, phase: phase, reason: note.reason,
            since: time)
    }
}

extension RollingUpdateStatus {
    package var summary: String {
        switch phase {
        case .inProgress: "in progress"
        case .awaitingApproval: "canaries are healthy, waiting for approval"
        case .paused: "paused"
        case .stopped: "stopped because \(reason)"
        case .reverted: "rolled back because \(reason)"
        case .done: "complete"
        }
    }
}

extension JobRecord {
    package var progress: Run {
        Run(
            due: run, version: version, through: Int(through), beyond: beyond.map(Int.init),
            failed: failed.map(Int.init), ended: ended / 1_000_000_000,
            attempts: attempts.map {
                Run.Attempt(
                    instance: Int($0.instance), machine: $0.machine, reason: $0.reason,
                    exitCode: $0.exitCode)
            }, isService: isService)
    }

    package init(_ run: Run) {
        self.init(
            run: run.due, version: run.version, through: UInt32(run.through),
            beyond: run.beyond.map(Int64.init), failed: run.failed.map(Int64.init),
            ended: run.ended * 1_000_000_000,
            attempts: run.attempts.map {
                JobAttempt(
                    instance: Int64($0.instance), machine: $0.machine, reason: $0.reason,
                    exitCode: $0.exitCode)
            }, isService: run.isService)
    }
}

extension RebootRecord {
    package var note: RebootLocks.Request {
        RebootLocks.Request(
            asked: asked, granted: granted, reason: reason, isExclusive: exclusive,
            drainSeconds: drainSeconds, wave: wave, keepsUnits: keepsUnits, isAlone: isAlone,
            calledOff: calledOff)
    }

    package init(_ note: RebootLocks.Request) {
        self.init(
            asked: note.asked, granted: note.granted, reason: note.reason,
            exclusive: note.isExclusive, drainSeconds: note.drainSeconds, wave: note.wave,
            keepsUnits: note.keepsUnits, calledOff: note.calledOff, isAlone: note.isAlone)
    }
}

extension Controller.Decision {
    /// What it is to the store; nil where that takes more than one word. `time` is in nanoseconds since 1970.
    /// The other arguments are those of an assignment.
    package func operation(
        at time: UInt64, machineID: String = "", grants: [VolumeGrant] = [],
        confinement: Confinement? = nil
    ) -> Operation? {
        switch self {
        case .assign(let unit, let machine, let edition, let target):
            let assignment = Assignment(
                text: edition.text, target: AssignmentTarget(target), restarts: edition.restarts,
                machineID: machineID, volumes: grants, confinement: confinement)
            return .put(
                SystemKeys.assignments + Array("\(machine)/\(unit)".utf8), assignment.encoded)
        case .release(let unit, let machine):
            return .put(
                SystemKeys.assignments + Array("\(machine)/\(unit)".utf8),
                Assignment(target: .gone).encoded)
        case .explain(let unit, let reason?):
            let verdict = Verdict(reason: reason, since: time)
            return .put(SystemKeys.pendingReasons + Array(unit.utf8), verdict.encoded)
        case .explain(let unit, nil): return .delete(SystemKeys.pendingReasons + Array(unit.utf8))
        case .setUpdateStatus(let unit, let note?):
            return .put(
                SystemKeys.rollouts + Array(unit.utf8), RolloutRecord(note, at: time).encoded)
        case .setUpdateStatus(let unit, nil): return .delete(SystemKeys.rollouts + Array(unit.utf8))
        case .noteRun(let unit, let run?):
            return .put(SystemKeys.jobs + Array(unit.utf8), JobRecord(run).encoded)
        case .noteRun(let unit, nil): return .delete(SystemKeys.jobs + Array(unit.utf8))
        case .revert: return nil
        case .noteReboot(let machine, let note):
            return .put(SystemKeys.reboots + Array(machine.utf8), RebootRecord(note).encoded)
        case .bind(let binding): return .put(binding.record.key, binding.record.encoded)
        case .unbind(let binding): return .delete(binding.record.key)
        }
    }
}

extension DesiredUnitRecord {
    /// The transaction that restores a unit's previous file and stores the update's status. It is nil
    /// if the desired file no longer has this hash.
    ///
    /// - Parameters:
    ///   - pair: the desired state as the store has it; nothing is done once it has changed.
    ///   - time: in nanoseconds since 1970.
    package static func revert(
        _ pair: KeyValue, to text: String, from hash: UInt64, _ note: RollingUpdateStatus,
        while condition: Compare, at time: UInt64
    ) -> TxnRequest? {
        guard var desired = try? DesiredUnitRecord(decoding: pair.value.span),
            Hash64.of(Array(desired.text.utf8)) == hash
        else { return nil }
        desired.text = text
        return TxnRequest(
            compare: [condition, Compare(target: .mod, key: pair.key, number: pair.modRevision)],
            success: [
                .put(pair.key, desired.encoded),
                .put(
                    SystemKeys.rollouts + pair.key.dropFirst(SystemKeys.units.count),
                    RolloutRecord(note, at: time).encoded),
            ])
    }
}
