internal import Base
internal import ClusterModel
internal import Patches
internal import Wire

/// What nobody would hear of otherwise, because no operator follows an automatic rollout.
extension ClusterView {
    func releaseFindings(at now: Instant) -> [Finding] {
        [blockedRollout, rejectedRelease(at: now)].compactMap { $0 }
    }

    private var blockedRollout: Finding? {
        guard let rollout = activeRollout, rollout.isPlanning, rollout.phase == .running,
            let since = rollout.automatic?.blockedSince, since != 0
        else { return nil }
        let problem = Problem(
            "rollout", .rolloutBlocked, .warning, .init(.rollout, rollout.version),
            "cannot begin, and waits for \(rollout.waiting)",
            run: "martlet update plan \(rollout.version.shellWord)")
        return Finding(problem, since: since &* 1_000_000_000, after: Limits.blockedRollout)
    }

    private func rejectedRelease(at now: Instant) -> Finding? {
        guard let rollout = failedAutomaticRollout,
            now.seconds < rollout.stepSince &+ Limits.rejectionSeconds
        else { return nil }
        let left = machines { $0.version == rollout.version }
        let rest = left.isEmpty ? "" : ", but still runs on \(listed(machines: left))"
        let changes = PatchStatus.changes(of: rollout.version, in: self).map {
            ", which changes \($0),"
        }
        return Finding(
            Problem(
                "release/\(rollout.version)", .releaseRejected, .warning,
                .init(.rollout, rollout.version),
                "was rolled back, and \(rollout.subject)\(changes ?? "") is not installed automatically\(rest): \(rollout.cause)",
                run: left.first.map(rollbackCommand) ?? "martlet update rollout"))
    }
}

/// A problem that began with a release names it.
extension ClusterView {
    private static let releaseSymptoms: Set<Problem.Kind> = [
        .daemonFailed, .crashLoop, .unitFailed, .unitUnhealthy, .unitNeverHealthy, .unitExited,
    ]

    func namingRelease(in finding: Finding, at now: Instant) -> Finding {
        let old = finding.problem
        guard ClusterView.releaseSymptoms.contains(old.kind), let machine = old.machine,
            let record = updateRecords[machine], began(finding, with: record, at: now)
        else { return finding }
        let isDeployed = wasDeployed(old.subject, after: record.updated)
        guard !isDeployed || activeRollout?.version == record.version else { return finding }
        let suffix = "; this began after '\(machine)' took version \(record.version)"
        let cause = old.cause.prefix(max(0, Limits.textLength - suffix.count)) + suffix
        let problem = Problem(
            old.id, old.kind, old.severity, old.subject, String(cause),
            run: isDeployed ? old.command : rollbackCommand(for: machine))
        return Finding(
            problem.on(machine), since: finding.since?.nanoseconds ?? 0, after: finding.delay)
    }

    /// A reboot makes every report new, so the problem's record and the rollout say what is older.
    /// While the rollout lasts, drains bring units to the machine long after its boot.
    private func began(_ finding: Finding, with record: UpdateRecord, at now: Instant) -> Bool {
        let id = finding.problem.id
        let rollout = releaseRollout.flatMap { $0.version == record.version ? $0 : nil }
        guard record.updated != 0, rollout?.knownProblems.contains(id) != true else { return false }
        let stored = problemRecords[id].flatMap {
            $0.ended == 0 ? Instant(nanoseconds: $0.since) : nil
        }
        let start = (stored ?? finding.since ?? now).seconds
        guard start + Limits.releaseSeconds.before >= record.updated else { return false }
        return rollout?.hasEnded == false
            && rollout?.includes(finding.problem.machine ?? "") == true
            || start <= record.updated + Limits.releaseSeconds.after
    }

    /// Of a deployment and a release, the later one is the likelier cause. A release that is still
    /// being judged is named all the same.
    private func wasDeployed(_ subject: Problem.Subject, after time: UInt64) -> Bool {
        guard subject.kind == .unit else { return false }
        let owner = owner(of: subject.name)
        let update = rollingUpdates[owner]
        let changed = RecentChange.last(of: owner, update, in: self)?.time ?? update?.since ?? 0
        return Instant(nanoseconds: changed).seconds > time
    }

    private func rollbackCommand(for machine: String) -> String {
        if let rollout = activeRollout, rollout.includes(machine),
            rollout.version == updateRecords[machine]?.version
        {
            return "martlet rollout abort os --roll-back"
        }
        let target = "--machine \(machine.shellWord)"
        return "martlet update rollback \(target) && martlet update reboot --coordinated \(target)"
    }
}
