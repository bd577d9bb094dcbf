internal import Base
internal import BootSlots
internal import ClusterModel
internal import Wire

/// A machine's part in a rollout.
extension UpdateAgent {
    /// The running rollout, if this machine is in it, is not on hold, and has not failed in it.
    func runningRollout(_ view: MachineView) -> ReleaseRollout? {
        guard let rollout = view.cluster?.activeRollout, rollout.phase == .running,
            rollout.includes(view.name),
            journal.failure?.attempt != rollout.attempt, journal.hold.isEmpty
        else { return nil }
        return rollout
    }

    /// Whether only a reboot is missing for this machine's turn.
    func isStaged(for rollout: ReleaseRollout, _ view: MachineView) -> Bool {
        guard rollout.stage(of: view.name) == .changing else { return false }
        guard rollout.rollingBack else { return isInstalled(for: rollout, view) }
        return view.table.runningRelease == rollout.version && view.staged != nil
            && view.table.hasFallback
    }

    /// Whether the rollout's release boots next, and should, because the machine's turn is near.
    func isInstalled(for rollout: ReleaseRollout, _ view: MachineView) -> Bool {
        !rollout.rollingBack && [.preparing, .changing].contains(rollout.stage(of: view.name))
            && view.staged == rollout.version && journal.pending?.content == rollout.content
    }

    mutating func rolloutAction(_ view: MachineView) -> Action? {
        if isAbandoned(view) {
            isPostponing = true
            return .rollBack
        }
        if isRollbackAbandoned(view) {
            journal.rejected.removeAll { $0 == view.table.runningRelease }
            return .cancelRollback
        }
        guard let rollout = runningRollout(view) else { return nil }
        let hasVersion = view.table.runningRelease == rollout.version
        if isInstalled(for: rollout, view) {
            journal.pending?.origin = .rollout
            journal.pending?.attempt = rollout.attempt
            return nil
        }
        let turn = rollout.stage(of: view.name)
        if rollout.rollingBack {
            return hasVersion && turn == .changing && !isStaged(for: rollout, view)
                ? rollBack(rollout, view) : nil
        }
        let isOffered = journal.offer == rollout.offer
        guard !hasVersion, isOffered || rollout.automatic == nil || turn == .changing else {
            return nil
        }
        let sources = isOffered ? offered(rollout.offer) : []
        let candidates = [view.table.runningRelease, ""].map { base in
            Candidate(
                version: rollout.version, baseVersion: base, content: rollout.content,
                urls: sources.first { $0.baseVersion == base }?.urls ?? [])
        }
        return stage(
            candidates, for: rollout, installs: [.preparing, .changing].contains(turn), view)
    }

    /// A release that was installed for a rollout must not start by accident once that has turned away.
    /// Nor must one that was installed before the strategy became `cluster`.
    private func isAbandoned(_ view: MachineView) -> Bool {
        guard let cluster = view.cluster, view.staged != nil, let origin = journal.pending?.origin,
            origin == .rollout || origin == .source && followsSource
        else { return false }
        return cluster.activeRollout.map { !isInstalled(for: $0, view) } ?? true
    }

    /// A store that was restored from a backup may know nothing of the rollback.
    private func isRollbackAbandoned(_ view: MachineView) -> Bool {
        guard journal.followsRollback, let cluster = view.cluster else { return false }
        return cluster.releaseRollout?.rollingBack != true
    }

    /// What the rollout's controller needs to know besides the slots.
    func describeRollout(in record: inout UpdateRecord, _ view: MachineView) {
        (record.followsStages, record.followsSource) = (true, followsSource)
        (record.offer, record.drainSeconds) = (journal.offer, policy.drainSeconds)
        let needsWindow =
            view.cluster?.activeRollout.map { !$0.ignoreWindows } ?? (journal.offer != nil)
        record.outsideWindow = needsWindow && !isInWindow(view)
        if let rollout = view.cluster?.releaseRollout, rollout.rollingBack,
            journal.pending?.origin != .rollout
        {
            record.withdrawn = rollout.attempt
        }
    }

    /// A version that a rollout has taken back no longer makes lower ones downgrades.
    mutating func restoreFloor(_ view: MachineView) {
        guard let rollout = view.cluster?.releaseRollout, rollout.rollingBack,
            journal.floor == rollout.version, view.table.runningRelease != rollout.version,
            let machine = rollout.machines.first(where: { $0.name == view.name })
        else { return }
        journal.floor = machine.floor
    }

    private mutating func rollBack(_ rollout: ReleaseRollout, _ view: MachineView) -> Action? {
        guard view.table.hasFallback else {
            let previous = rollout.machines.first { $0.name == view.name }?.previous ?? ""
            fail(
                previous, "the other slot has no good release to roll back to",
                attempt: rollout.attempt, view)
            return nil
        }
        journal.followsRollback = true
        return .rollBack
    }
}

extension ReleaseRollout {
    /// A controller of an earlier release names only the current machine.
    func stage(of machine: String) -> RolloutStage {
        current == machine ? .changing : machines.first { $0.name == machine }?.stage ?? .pending
    }

    /// The machines of the wave that come before this one, and may be down. Each machine counts
    /// those, so that the last one to go has counted them all.
    func machines(before machine: String) -> Set<String> {
        guard stage(of: machine) == .changing else { return [] }
        return Set(
            machines.prefix { $0.name != machine }.filter { $0.stage == .changing }.map(\.name))
    }
}
