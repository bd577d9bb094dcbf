internal import Base
internal import BootSlots
internal import ClusterModel
internal import Wire

/// When to reboot, and the reboot lock.
extension UpdateAgent {
    enum RebootOrder {
        case now
        /// `wave` is as in `RebootRecord`.
        case withLock(drainSeconds: UInt32, wave: UInt64 = 0)
    }

    /// Whether the pending release needs neither a rollout nor an operator to be booted.
    var rebootsUnasked: Bool { journal.pending?.origin == .source && policy.strategy == .reboot }

    /// Nil if the machine should not reboot now. If one is pending, `progress` then says why.
    mutating func rebootOrder(_ view: MachineView) -> RebootOrder? {
        if journal.rebootRequest == view.boot {
            return .withLock(drainSeconds: policy.drainSeconds)
        }
        guard let staged = view.staged else { return nil }
        if let rollout = runningRollout(view),
            isStaged(for: rollout, view) || isInstalled(for: rollout, view)
        {
            return rebootOrder(in: rollout, view)
        }
        guard rebootsUnasked, journal.hold.isEmpty,
            !isSuspendedByRollout(view), clusterRefusal(of: staged, view) == nil
        else {
            progress = "waiting for a reboot into version \(staged)"
            return nil
        }
        return awaitWindow(view) ? .now : nil
    }

    private mutating func rebootOrder(in rollout: ReleaseRollout, _ view: MachineView)
        -> RebootOrder?
    {
        guard rollout.ignoreWindows || rollout.rollingBack || awaitWindow(view) else { return nil }
        guard isStaged(for: rollout, view) else {
            progress = "waiting for its turn to reboot into version \(rollout.version)"
            return nil
        }
        return .withLock(
            drainSeconds: rollout.drainSeconds > 0 ? rollout.drainSeconds : policy.drainSeconds,
            wave: rollout.waveID)
    }

    func isInWindow(_ view: MachineView) -> Bool {
        if usesClusterWindow(view) { return isInClusterWindow(view) }
        let time = Int(view.time) + view.utcOffset
        return policy.windows.isEmpty || policy.windows.contains { $0.contains(localTime: time) }
    }

    mutating func awaitWindow(_ view: MachineView) -> Bool {
        guard !isInWindow(view) else { return true }
        let own = policy.windows.map(\.text).joined(separator: "; ")
        let windows = usesClusterWindow(view) ? view.cluster?.patches.windowText : own
        progress = "waiting for a maintenance window" + (windows.map { " (\($0))" } ?? "")
        return false
    }

    mutating func pursue(_ order: RebootOrder, _ view: MachineView) -> Action? {
        guard case .withLock(let drainSeconds, let wave) = order else {
            return reboot(movesLeader: false, view)
        }
        guard let cluster = view.cluster else {
            progress = "waiting for the store, to take the reboot lock"
            return nil
        }
        if let lock = cluster.rebootLocks[view.name], lock.granted == 0 || lock.keepsUnits {
            progress =
                lock.reason.isEmpty ? "waiting for the reboot lock" : "draining: \(lock.reason)"
            return nil
        }
        progress = retryReason(view) ?? "preparing to reboot"
        guard var survey else { return .survey }
        survey.goingDown = cluster.activeRollout?.machines(before: view.name) ?? []
        // A reboot into a good slot may be the very repair that an unhealthy machine needs.
        let fault = view.startsTrial ? survey.trialObstacle(for: view.name) : nil
        if let obstacle = survey.obstacle(for: view.name) ?? fault {
            wait("waiting to reboot: \(obstacle)", view)
            return nil
        }
        guard let lock = survey.lock, lock.granted != 0, !lock.keepsUnits else {

            return .requestLock(
                RebootRecord(
                    asked: view.time * 1_000_000_000, exclusive: true, drainSeconds: drainSeconds,
                    wave: wave, isAlone: view.isAlone))
        }
        journal.baseline = survey.baseline
        let isLeader = survey.voters.contains { $0.machine == view.name && $0.isLeader }
        return reboot(movesLeader: isLeader && survey.voters.count > 1, view)
    }

    private mutating func reboot(movesLeader: Bool, _ view: MachineView) -> Action {
        progress = view.staged.map { "rebooting into version \($0)" } ?? "rebooting"
        journal.note(progress, at: view.time)
        if view.staged != nil { journal.rebootedFrom = view.boot }
        return .reboot(movesLeader: movesLeader)
    }

    /// Withdraws a request that the leader has called off. A rollout learns of that by itself.
    mutating func abandonReboot(_ view: MachineView) -> Action? {
        guard let reason = view.cluster?.rebootLocks[view.name]?.calledOff, !reason.isEmpty else {
            return nil
        }
        if journal.rebootRequest == view.boot {
            (journal.rebootRequest, rebootCalledOff) = ("", String(reason.prefix(Limits.reason)))
            journal.note("the reboot was called off: \(rebootCalledOff)", at: view.time)
        }
        return .releaseLock
    }

    /// The next machine must know of a failure here before it gets the lock.
    mutating func release(_ lock: RebootRecord, _ view: MachineView) -> Action? {
        guard lock.granted != 0 else { return .releaseLock }
        progress = retryReason(view) ?? "verifying its boot"
        guard view.cluster?.updateRecords[view.name]?.failure == journal.failure else { return nil }
        return isHealthy ? .releaseLock : .checkHealth
    }
}
