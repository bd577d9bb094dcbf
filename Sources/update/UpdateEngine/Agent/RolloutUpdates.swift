internal import Base
internal import BootSlots
internal import ClusterModel
internal import Wire

/// A machine's part in a rollout.
extension UpdateAgent {
    /// The running rollout, if this machine is in it, is not on hold, and has not failed in it.
    func runningRollout(_ view: MachineView) -> ReleaseRollout? {
        guard let rollout = view.cluster?.activeRollout, rollout.phase == .running,
            rollout.machines.contains(where: { $0.name == view.name }),
            journal.failure?.attempt != rollout.attempt, journal.hold.isEmpty
        else { return nil }
        return rollout
    }

    /// Whether only a reboot is missing for this machine's turn.
    func isStaged(for rollout: ReleaseRollout, _ view: MachineView) -> Bool {
        guard rollout.current == view.name else { return false }
        guard rollout.rollingBack else {
            return view.staged == rollout.version && journal.pending?.content == rollout.content
        }
        return view.table.runningRelease == rollout.version && view.staged != nil
            && view.table.hasFallback
    }

    mutating func rolloutAction(_ view: MachineView) -> Action? {
        if isAbandoned(view) { return .rollBack }
        guard let rollout = runningRollout(view) else { return nil }
        let hasVersion = view.table.runningRelease == rollout.version
        if isStaged(for: rollout, view) {
            journal.pending?.origin = .rollout
            journal.pending?.attempt = rollout.attempt
            return nil
        }
        if rollout.rollingBack {
            return hasVersion && rollout.current == view.name ? rollBack(rollout, view) : nil
        }
        guard !hasVersion else { return nil }
        let candidates = [view.table.runningRelease, ""].map {
            Candidate(version: rollout.version, baseVersion: $0, content: rollout.content)
        }
        return stage(candidates, for: rollout, installs: rollout.current == view.name, view)
    }

    /// A release that was installed for a rollout must not start by accident once that has turned away.
    private func isAbandoned(_ view: MachineView) -> Bool {
        guard let cluster = view.cluster, view.staged != nil, journal.pending?.origin == .rollout
        else { return false }
        guard let rollout = cluster.activeRollout else { return true }
        return rollout.rollingBack || !isStaged(for: rollout, view)
    }

    private mutating func rollBack(_ rollout: ReleaseRollout, _ view: MachineView) -> Action? {
        guard view.table.hasFallback else {
            let previous = rollout.machines.first { $0.name == view.name }?.previous ?? ""
            fail(
                previous, "the other slot has no good release to roll back to",
                attempt: rollout.attempt, view)
            return nil
        }
        return .rollBack
    }
}
