internal import Base
internal import ClusterModel
internal import ReleaseBundle
internal import Wire

extension ClusterView {
    /// The record that starts a rollout of the highest version that a machine was offered and may
    /// reboot for now; nil if there is none. `time` is in seconds since 1970.
    func automaticRollout(at time: UInt64) -> ReleaseRollout? {
        let (last, rejected) = (releaseRollout, rejectedVersions)
        let drafts = machines { $0.offer != nil && !$0.outsideWindow }.compactMap {
            name -> ReleaseRollout? in
            guard let offer = updateRecords[name]?.offer, !rejected.contains(offer.version) else {
                return nil
            }
            var draft = ReleaseRollout(version: offer.version, content: offer.content)
            draft.attempt = max((last?.attempt ?? 0) + 1, time * 1_000_000_000)
            let excluded = last?.version == offer.version ? last?.automatic?.excluded : nil
            draft.automatic = AutomaticRollout(excluded: excluded ?? [])
            return isReady(name, for: draft) ? draft : nil
        }
        guard
            var rollout = drafts.max(by: { ReleaseVersion($0.version) < ReleaseVersion($1.version) }
            )
        else { return nil }
        (rollout.id, rollout.since, rollout.rejected) = (rollout.attempt, time, rejected)
        (rollout.soakSeconds, rollout.rebootSeconds) = (RolloutLimits.soak, RolloutLimits.reboot)
        rollout.parallel = 1
        return rollout
    }

    /// Whether the machine was offered the release of this automatic rollout, and can take it.
    fileprivate func isReady(_ name: String, for rollout: ReleaseRollout) -> Bool {
        guard let record = updateRecords[name], machines[name] != nil else { return false }
        return record.offer == rollout.offer && record.version != rollout.version
            && record.hold.isEmpty && record.failure?.attempt != rollout.attempt
            && rollout.automatic?.excluded.contains(name) == false
    }
}

/// Takes the operator's part in an automatic rollout: chooses the machines, and reads the plan.
extension RolloutController {
    /// Whether an automatic rollout goes on without this machine, whose turn has not come.
    func isLeaving(_ name: String) -> Bool {
        rollout.automatic != nil && !rollout.rollingBack && !cluster.isReady(name, for: rollout)
            && cluster.updateRecords[name]?.version != rollout.version
    }

    /// A machine that may still boot the release stays until it has withdrawn it. One that leaves
    /// comes back when it is ready, or gets a later rollout.
    mutating func followOffers() {
        guard rollout.automatic != nil, !rollout.rollingBack else { return }
        rollout.machines = rollout.machines.compactMap { machine in
            let isOnline = cluster.machines[machine.name] != nil
            guard machine.stage == .pending || machine.stage == .preparing && isOnline,
                isLeaving(machine.name)
            else { return machine }
            var machine = machine
            machine.stage = .pending
            return cluster.updateRecords[machine.name]?.staged == rollout.version ? machine : nil
        }
        let known = Set(rollout.machines.map(\.name))
        let others = cluster.machineNames.filter { !known.contains($0) }
        let ready = others.filter { cluster.isReady($0, for: rollout) }
        rollout.skipped = others.filter { !cluster.isReady($0, for: rollout) }
        rollout.machines += ready.map { RolloutMachine($0, of: .release, in: cluster) }
        if rollout.machines.isEmpty, rollout.phase == .running { rollout.phase = .aborted }
    }

    /// Nothing has changed yet, so none of these waits ends in a halt.
    mutating func beginIfPossible() {
        rollout.machines = []
        followOffers()
        guard rollout.phase == .running, haveAllAnswered() else { return }
        let plan = plan
        guard isUnblocked(plan), isAnyWindowOpen() else { return postponeDeadlines() }
        rollout.machines = plan.steps.map { RolloutMachine($0.machine, of: .release, in: cluster) }
        rollout.parallel = plan.draft.parallel
        rollout.automatic?.hasBegun = true
        beginStep()
    }

    private var plan: RolloutPlan {
        var options = RolloutPlan.Options()
        options.skipped = rollout.skipped
        return RolloutPlan(
            .release(.init(version: rollout.version)), options, cluster, at: .zero + .seconds(time))
    }

    /// Machines ask their sources when they see the rollout. Without this wait, the first to hear of
    /// a release would be the canary, even if it had the database.
    private mutating func haveAllAnswered() -> Bool {
        let end = rollout.since + RolloutLimits.stragglers
        let late = cluster.machines {
            $0.followsSource && $0.offer == nil && $0.hold.isEmpty
                && ReleaseVersion($0.floor) < ReleaseVersion(rollout.version)
        }.filter { cluster.machines[$0] != nil }
        guard !late.isEmpty, time < end else { return true }
        report(waitingFor: "\(listed(machines: late)) to be offered the release", until: end)
        return false
    }

    private mutating func isUnblocked(_ plan: RolloutPlan) -> Bool {
        guard let blocker = plan.blockers.first else {
            rollout.automatic?.blockedSince = 0
            return true
        }
        if rollout.automatic?.blockedSince == 0 { rollout.automatic?.blockedSince = time }
        report(waitingFor: "a plan without this blocker: \(blocker)", until: 0)
        return false
    }

    private mutating func isAnyWindowOpen() -> Bool {
        let names = rollout.machines.map(\.name)
        if names.contains(where: { cluster.updateRecords[$0]?.outsideWindow == false }) {
            return true
        }
        report(waitingFor: "a maintenance window of \(listed(machines: names))", until: 0)
        return false
    }
}
