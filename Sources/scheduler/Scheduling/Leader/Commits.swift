internal import Base
internal import Placement
internal import Records
internal import UnitFiles
package import Wire

/// The writes that a leader has decided and the store has not confirmed.
struct Commits {
    struct Rollback {
        var text: String
        /// The hash of the unit file that is replaced.
        var hash: UInt64
        var status: RollingUpdateStatus
    }

    /// The transactions of the current plan that have not been sent.
    var queue: ArraySlice<TxnRequest> = []
    var isWriting = false
    var rollbacks: [String: Rollback] = [:]

    var openCalls: [Dispatcher.Call] {
        [.commit, .verifyLeadership]
            + rollbacks.keys.sorted().flatMap { [.readForRollback($0), .rollBack($0)] }
    }
}

extension Dispatcher {
    /// A condition that holds only while this scheduler leads; nil if it does not.
    package var leadership: Compare? {
        guard case .leading(_, let key, let token) = phase else { return nil }
        return Compare(target: .create, key: key, number: token)
    }

    mutating func plan(at time: Time) {
        guard let leadership else { return }
        let decisions = state.plan(at: time)
        nextPlan = state.controller.due
        effects.append(.planned(decisions))
        log(decisions)
        for decision in decisions { prepare(decision) }
        let (marks, conditions) = (state.markRevisions, [leadership, state.volumeCondition])
        let batches = Batch.batches(decisions, at: time.wall) { state.operation(for: $0, at: $1) }
        let corrections = state.confined.takeCorrections(while: leadership)
        commits.queue = ArraySlice(
            corrections + batches.map { $0.request(conditions, marks: marks) })
        commitNext()
        state.auditor.start(at: time.now)
    }

    private mutating func prepare(_ decision: Controller.Decision) {
        switch decision {
        case .assign(_, let machine, _, _), .release(_, let machine):
            state.auditor.noteChange(on: machine)
        case .revert(let unit, let text, let hash, let status):
            commits.rollbacks[unit] = Commits.Rollback(text: text, hash: hash, status: status)
            let key = SystemKeys.units + Array(unit.utf8)
            effects += [
                .store(.cancel(.rollBack(unit))), .store(.call(.readForRollback(unit), .get(key))),
            ]
        case .explain, .setUpdateStatus, .noteRun, .noteReboot, .bind, .unbind: break
        }
    }

    /// One transaction at a time, so that no decision is written before those that it depends on.
    private mutating func commitNext() {
        let request = commits.queue.popFirst()
        commits.isWriting = request != nil
        if let request { effects.append(.store(.call(.commit, .transact(request)))) }
        if request == nil, commits.rollbacks.isEmpty { refusal = nil }
    }

    private mutating func noteRefusal(in reply: StoreReply, at now: Instant) {
        guard case .failed(_?, let message) = reply else { return }
        refusal = message
        pause = now + Limits.refusalPause
    }

    mutating func handleCommit(_ reply: StoreReply, at now: Instant) {
        noteRefusal(in: reply, at: now)
        if let failure = reply.failure {
            effects.log(.warning, "cannot commit assignments: \(failure); reloading cluster state")
            return reload()
        }
        if reply == .committed(false), let leadership {
            return effects.append(.store(.call(.verifyLeadership, .get(leadership.key))))
        }
        commitNext()
        nextPlan = .zero
    }

    /// A comparison has failed: another scheduler leads, or a machine's mark or a volume has changed.
    mutating func handleConflict(_ reply: StoreReply, at now: Instant) {
        if case .pairs(let pairs) = reply, pairs.first?.createRevision != leadership?.number {
            return stepDown("this scheduler no longer holds the election key", at: now)
        }
        effects.log(
            .info,
            "assignments conflict with a concurrent change to a machine or a volume; reloading cluster state"
        )
        reload()
    }

    // MARK: Rollbacks

    /// Rolls back only if nobody has submitted another unit file in the meantime.
    mutating func rollBack(_ unit: String, _ reply: StoreReply, at time: Time) {
        guard case .pairs(let pairs) = reply else {
            return finishRollback(unit, reply, at: time.now)
        }
        guard let rollback = commits.rollbacks[unit], let leadership, let pair = pairs.first,
            let request = DesiredUnitRecord.revert(
                pair, to: rollback.text, from: rollback.hash, rollback.status, while: leadership,
                at: time.wall)
        else { return finishRollback(unit, .done, at: time.now) }
        effects.append(.store(.call(.rollBack(unit), .transact(request))))
    }

    /// The controller already acts on the previous unit file, so after a failure it starts over.
    mutating func finishRollback(_ unit: String, _ reply: StoreReply, at now: Instant) {
        commits.rollbacks[unit] = nil
        if reply.failure == nil, !commits.isWriting, commits.rollbacks.isEmpty { refusal = nil }
        noteRefusal(in: reply, at: now)
        guard let failure = reply.failure else { return }
        effects.log(.warning, "cannot roll back '\(unit)': \(failure); reloading cluster state")
        reload()
    }

    // MARK: Logging

    private mutating func log(_ decisions: [Controller.Decision]) {
        if state.controller.isStorm, !wasStorm {
            effects.log(
                .warning,
                "many machines were lost at once; rate-limiting the rescheduling of their units")
        }
        wasStorm = state.controller.isStorm
        let isLong = decisions.count > Limits.loggedDecisions
        if isLong {
            effects.log(
                .info, "made \(decisions.count) scheduling decisions; not logging each assignment")
        }
        effects += decisions.filter { !isLong || !$0.isRoutine }.compactMap(\.logLine).map(
            Effect.log)
    }
}

extension Controller.Decision {
    /// A plan may have thousands of these.
    fileprivate var isRoutine: Bool {
        switch self {
        case .assign, .release, .explain, .bind, .unbind: true
        case .setUpdateStatus, .noteRun, .revert, .noteReboot: false
        }
    }

    fileprivate var logLine: LogLine? {
        switch self {
        case .assign(let unit, let machine, _, _):
            LogLine(.info, "assigning '\(unit)' to '\(machine)'")
        case .release(let unit, let machine): LogLine(.info, "removing '\(unit)' from '\(machine)'")
        case .explain(let unit, let reason?): LogLine(.info, "'\(unit)' is pending: \(reason)")
        case .setUpdateStatus(let unit, let status?):
            LogLine(.info, "rolling update of '\(unit)': \(status.summary)")
        case .revert(let unit, _, _, let status):
            LogLine(.warning, "rolling back '\(unit)' to its previous unit file: \(status.reason)")
        case .noteReboot(let machine, let request) where request.granted != 0:
            LogLine(
                .info,
                "machine '\(machine)' "
                    + (request.keepsUnits ? "may be changed" : "is drained and may reboot"))
        case .bind(let binding):
            LogLine(.info, "'\(binding.unit)' keeps the \(binding.volume) on '\(binding.machine)'")
        case .explain, .setUpdateStatus, .noteRun, .noteReboot, .unbind: nil
        }
    }
}
