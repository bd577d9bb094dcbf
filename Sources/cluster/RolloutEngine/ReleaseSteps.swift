internal import ClusterModel
internal import Placement
internal import Wire

/// Follows the machines of a release's rollout, which install, drain and reboot by themselves.
extension RolloutController {
    mutating func followRelease() {
        updateStages()
        for (index, machine) in rollout.machines.enumerated() {
            guard let failure = cluster.updateRecords[machine.name]?.failure,
                failure.attempt == rollout.attempt
            else { continue }
            react(to: failure, at: index)
        }
        followSwitches()
        awaitWave()
    }

    mutating func updateStages() {
        for (index, machine) in rollout.machines.enumerated() {
            guard let record = cluster.updateRecords[machine.name] else { continue }
            rollout.machines[index].stage = stage(of: machine, record)
        }
    }

    private func stage(of machine: RolloutMachine, _ record: UpdateRecord) -> RolloutStage {
        let isChanged = record.version == rollout.version
        let isIdle = cluster.rebootLocks[machine.name] == nil && record.confirmed
        // A member of an earlier release has left only `current`.
        let stage = isLegacy && machine.name == rollout.current ? .changing : machine.stage
        switch stage {
        case .changing where isIdle && cluster.machines[machine.name] != nil:
            return stageAfterTurn(of: machine, record)
        case .pending, .preparing:
            if isChanged, isIdle, rollout.rollingBack || isLegacy { return .done }
            if rollout.rollingBack { return mayStillChange(machine) ? stage : .pending }
            // An installed release would start at the next boot, however long the pause is.
            return rollout.phase == .running ? stage : .pending
        case .done: return isChanged ? .done : .pending
        case .verifying: return isChanged || rollout.rollingBack ? stage : .pending
        default: return stage
        }
    }

    /// For a machine of the wave that is online, and does not hold the lock.
    private func stageAfterTurn(of machine: RolloutMachine, _ record: UpdateRecord) -> RolloutStage
    {
        let (isChanged, isBack) = (record.version == rollout.version, rollout.rollingBack)
        if isChanged != isBack, record.staged.isEmpty {
            return !isBack || machine.name == rollout.suspect?.machine ? .verifying : .pending
        }
        let leavesWave =
            rollout.phase != .running || !record.hold.isEmpty || record.outsideWindow && !isBack
        return !leavesWave ? .changing : isBack ? .done : .preparing
    }

    /// In a rollback: whether the machine may have the release installed, or be booting it.
    func mayStillChange(_ machine: RolloutMachine) -> Bool {
        guard rollout.kind == .release, let record = cluster.updateRecords[machine.name] else {
            return false
        }
        let isOnline = cluster.machines[machine.name] != nil
        if record.version == rollout.version || cluster.rebootLocks[machine.name] != nil {
            return true
        }
        if isOnline, record.followsStages { return record.withdrawn != rollout.attempt }
        let isStaged = record.staged == rollout.version
        return machine.stage == .preparing ? !isOnline || isStaged : !isOnline && isStaged
    }

    private mutating func react(to failure: UpdateFailure, at index: Int) {
        let name = rollout.machines[index].name
        // After a failed download or installation, the machine asks its source again later.
        let isRetried = rollout.automatic != nil && !failure.booted
        if failure.booted, !failure.machineFault {
            guard !rollout.rollingBack else { return }
            turnBack(because: "version \(rollout.version) failed on '\(name)': \(failure.reason)")
        } else if !rollout.rollingBack && !isRetried || rollout.machines[index].stage == .changing {
            halt(
                failure.booted
                    ? "'\(name)' fails the same check on its previous version, so the fault is the machine's: \(failure.reason)"
                    : "'\(name)' failed: \(failure.reason)")
        }
    }

    private mutating func awaitWave() {
        let names = rollout.machines.filter { $0.stage == .changing }.map(\.name)
        let rebooting = names.filter { cluster.rebootLocks[$0]?.granted ?? 0 != 0 }
        if let deadline = rebooting.map(lockDeadline).min() {
            report(
                waitingFor: "\(listed(machines: rebooting)) to reboot and be healthy",
                until: deadline)
        }
        let others = names.filter { !rebooting.contains($0) }
        guard let first = others.first else { return }
        let drain = others.map { rollout.drainSeconds(of: $0, in: cluster) }.max() ?? 0
        let waitsForJob = others.compactMap { cluster.rebootLocks[$0] }.contains {
            $0.reason.hasPrefix(RebootLocks.jobReason)
                && time < $0.asked / 1_000_000_000 + RolloutLimits.job
        }
        if waitsForJob {
            // The drain has at least half of its time left when the job ends.
            if time >= rollout.stepSince + RolloutLimits.wait / 2 { rollout.stepSince = time }
            return report(
                waitingFor: "a job on \(listed(machines: others)) to end",
                until: rollout.stepSince + RolloutLimits.wait / 2)
        }
        let limit = RolloutLimits.wait + UInt64(drain)
        guard time >= max(rollout.stepSince, rollout.since) + limit else {
            let isOffline = cluster.machines[first] == nil
            let reason = "\(listed(machines: others)) \(isOffline ? "to be online" : "to drain")"
            return wait(for: reason, within: limit)
        }
        let progress =
            cluster.machines[first] == nil ? "offline" : cluster.updateRecords[first]?.progress
        wait(for: "'\(first)', which is \(progress ?? "not reporting")", within: limit)
    }
}
