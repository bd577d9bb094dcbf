internal import Base
internal import ClusterModel
internal import Problems
internal import Wire

/// Between two waves: which machines come next, and whether the rollout is over.
extension RolloutController {
    mutating func beginWave() {
        let left = rollout.machines.filter { ($0.stage == .done) == rollout.rollingBack }
        let remaining = (rollout.rollingBack ? left.reversed() : left).map(\.name)
        guard !remaining.isEmpty else { return finish() }
        let order = order(of: remaining.filter(isAvailable))
        // A canary that has gone offline may come back with the release.
        let canaries = rollout.machines.filter {
            order.isCanary && cluster.machines[$0.name] == nil && mayHaveRelease($0)
        }
        guard !order.candidates.isEmpty, canaries.isEmpty else {
            let names = listed(machines: canaries.isEmpty ? remaining : canaries.map(\.name))
            return wait(for: "\(names) (offline or on hold)", within: RolloutLimits.wait)
        }
        guard let ready = readyCandidates(order), isQuiet() else { return }
        var planner = WavePlanner(cluster, rollout, voters: voters)
        let wave = planner.wave(from: ready, order, remaining: remaining)
        if let obstacle = wave[0].obstacle {
            return wait(
                for: "'\(wave[0].machine)' to be allowed to go down: \(obstacle)",
                within: RolloutLimits.wait)
        }
        begin(wave)
    }

    /// A halt or a pause takes a machine's stage back, but an offline one has withdrawn nothing.
    private func mayHaveRelease(_ machine: RolloutMachine) -> Bool {
        guard machine.stage == .pending, rollout.kind == .release,
            let record = cluster.updateRecords[machine.name]
        else { return machine.stage == .preparing }
        return [record.staged, record.version].contains(rollout.version)
    }

    private func isAvailable(_ name: String) -> Bool {
        cluster.machines[name] != nil && !isLeaving(name)
            && (rollout.kind == .config || cluster.updateRecords[name]?.hold.isEmpty == true)
    }

    /// The suspect of a rollback goes first and alone, to be tried on what it had before.
    private func order(of names: [String]) -> WaveOrder {
        let suspect = names.filter { rollout.rollingBack && $0 == rollout.suspect?.machine }
        let done = rollout.machines.filter { $0.stage == .done }
        return WaveOrder(
            suspect.isEmpty ? names : suspect,
            changed: done.filter { rollout.hasChanged($0, in: cluster) }.map(\.name),
            done: done.count, voters: voters, parallel: Int(rollout.parallel),
            switches: PlannedSwitches(cluster, for: rollout.kind), in: cluster,
            isRollback: rollout.rollingBack)
    }

    /// Nil while a release is still to be installed on them, or their windows are closed.
    private mutating func readyCandidates(_ order: WaveOrder) -> [String]? {
        guard rollout.kind == .release, !rollout.rollingBack else { return order.candidates }
        let open = order.candidates.filter { cluster.updateRecords[$0]?.outsideWindow == false }
        let next = (open.isEmpty ? order.candidates : open).prefix(order.size)
        prepare(next + order.upcoming)
        guard !open.isEmpty else {
            report(waitingFor: "a maintenance window of \(listed(machines: Array(next)))", until: 0)
            postponeDeadlines()
            return nil
        }
        let (ready, late) = (open.filter(hasInstalled), next.filter { !hasInstalled($0) })
        if late.isEmpty || !ready.isEmpty && time >= rollout.stepSince + RolloutLimits.stragglers {
            return ready
        }
        wait(
            for: "\(listed(machines: late)) to install version \(rollout.version)",
            within: RolloutLimits.wait)
        return nil
    }

    /// For a wait without a deadline of its own: the next wait counts from about its end. The record
    /// is not rewritten each second for that.
    mutating func postponeDeadlines() {
        if time >= rollout.stepSince + RolloutLimits.stragglers { rollout.stepSince = time }
    }

    private mutating func prepare(_ names: some Sequence<String>) {
        let names = Set(names)
        for index in rollout.machines.indices
        where rollout.machines[index].stage == .pending
            && names.contains(rollout.machines[index].name)
        {
            rollout.machines[index].stage = .preparing
        }
    }

    /// A daemon of an earlier release installs only in its turn.
    private func hasInstalled(_ name: String) -> Bool {
        guard let record = cluster.updateRecords[name] else { return false }
        return !record.followsStages || [record.staged, record.version].contains(rollout.version)
    }

    /// One wave at a time is judged. A rollback goes first, because something is broken until it
    /// ends. Otherwise a cloud-config does: it is quick, and may be a repair.
    var otherRollout: ReleaseRollout? {
        guard let other = cluster.active(rollout.kind.other), other.phase == .running else {
            return nil
        }
        let isFirst =
            other.kind == .config
            ? !undoesRelease(rollout, before: other) : undoesRelease(other, before: rollout)
        return isFirst || !other.waveMachines.isEmpty ? other : nil
    }

    /// A rollback that waits for machines that are offline or on hold gives up its turn.
    private func undoesRelease(_ release: ReleaseRollout, before config: ReleaseRollout) -> Bool {
        release.rollingBack && !config.rollingBack
            && release.machines.contains {
                release.hasChanged($0, in: cluster) && cluster.machines[$0.name] != nil
                    && cluster.updateRecords[$0.name]?.hold.isEmpty == true
            }
    }

    /// Whether nothing else is going down, and nothing has broken.
    private mutating func isQuiet() -> Bool {
        if let other = otherRollout {
            report(waitingFor: "the rollout of \(other.subject)", until: other.deadline)
            postponeDeadlines()
        } else if let holder = cluster.lockHolders.first {
            wait(for: "'\(holder)' to release the reboot lock", within: RolloutLimits.wait)
        } else if !rollout.rollingBack, let machine = emptyingMachine {
            report(
                waitingFor: "the volumes to leave '\(machine)', which is being retired or drained",
                until: 0)
            postponeDeadlines()
        } else if !rollout.rollingBack, let problem = findings.obstacle {
            wait(for: findings.describe(problem), within: RolloutLimits.verification)
        } else {
            return true
        }
        return false
    }

    private mutating func begin(_ wave: [WavePlanner.Entry]) {
        let names = wave.map(\.machine)
        for index in rollout.machines.indices where names.contains(rollout.machines[index].name) {
            (rollout.machines[index].stage, rollout.machines[index].since) = (.changing, time)
        }
        if !rollout.rollingBack {
            // What has been repaired since must not break again.
            rollout.knownProblems = rollout.knownProblems.filter(findings.present.contains)
        }
        rollout.wave += 1
        rollout.hasOutage = wave.contains { !$0.outages.isEmpty || !$0.switches.isEmpty }
        beginStep()
        wait(for: "\(listed(machines: names)) to take the reboot lock", within: RolloutLimits.wait)
    }

    private mutating func finish() {
        let unsettled = rollout.machines.filter { rollout.rollingBack && mayStillChange($0) }
        if !unsettled.isEmpty {
            let names = listed(machines: unsettled.map(\.name))
            wait(for: "\(names) to withdraw version \(rollout.version)", within: RolloutLimits.wait)
        } else if !rollout.rollingBack,
            let problem = findings.obstacle ?? findings.transitions.first(where: \.isOfApplication)
        {
            wait(for: findings.describe(problem), within: RolloutLimits.verification)
        } else if rollout.rollingBack || haveAllSoaked() {
            rollout.phase = .finished
        }
    }
}
