internal import Base
package import ClusterModel
internal import Plans
internal import Problems
internal import ReleaseBundle
package import Wire

/// What the controller knows besides the cluster's view.
package struct RolloutInputs: Equatable, Sendable {
    /// By machine; see proto/join.proto.
    package var requests: [String: ChangeRequest] = [:]
    package var reports: [String: ChangeReport] = [:]
    /// The addresses that refused a new connection, for those of `RolloutEffects.probes` that were made.
    package var probes: [RolloutProbe: [String]] = [:]
    /// Since when this scheduler has led, with a current view of a store that has a leader.
    private(set) var watchedSince: UInt64?

    package init() {}

    /// `cluster` is nil while this scheduler does not lead, or its view may be out of date.
    package mutating func watch(_ cluster: ClusterView?, at time: UInt64) {
        watchedSince = cluster?.store?.leading == nil ? nil : min(watchedSince ?? time, time)
    }
}

/// Moves a rollout on. Machines act on their stage in its record, and report in records of their own.
package struct RolloutController {
    let cluster: ClusterView
    let inputs: RolloutInputs
    let voters: [RebootSurvey.Voter]
    /// In seconds since 1970.
    let time: UInt64
    var rollout: ReleaseRollout
    var cachedFindings: Findings?

    /// The rollout's next state; nil if it stays as it is. If no release is being rolled out, it may
    /// be the start of an automatic rollout. `time` is in seconds since 1970.
    package static func advance(
        _ kind: RolloutKind, in cluster: ClusterView, _ inputs: RolloutInputs = RolloutInputs(),
        at time: UInt64
    ) -> ReleaseRollout? {
        let active = cluster.active(kind)
        guard let rollout = active ?? (kind == .release ? cluster.automaticRollout(at: time) : nil),
            cluster.store?.leading != nil,
            let voters = cluster.store?.voters(on: cluster.machines),
            kind == .config || !cluster.hasLegacyController(among: voters)
        else { return nil }
        var controller = RolloutController(
            cluster: cluster, inputs: inputs, voters: voters, time: time, rollout: rollout)
        controller.advance()
        return controller.rollout == active ? nil : controller.rollout
    }

    private mutating func advance() {
        (rollout.waiting, rollout.deadline) = ("", 0)
        guard !pauseIfRestored() else { return }
        if rollout.stepSince == 0 { rollout.stepSince = time }
        if rollout.isPlanning { beginIfPossible() }
        guard !rollout.isPlanning else { return }
        updateMachines()
        // What is broken after a restore says nothing about the change. A resume takes a new baseline.
        guard rollout.phase != .paused || rollout.halt != Self.restored else { return }
        let wasChanging = rollout.machines.contains(where: \.stage.isChanging)
        if !rollout.hasBaseline {
            guard wasChanging || isLegacy || rollout.rollingBack || areApplicationsSteady() else {
                return
            }
            takeBaseline()
        }
        let wasRollingBack = rollout.rollingBack
        if rollout.kind == .release { followRelease() } else { followConfig() }
        followOffers()
        haltIfLockIsOverdue()
        if rollout.phase != .halted { judge() }
        // The machines of the wave that has failed must be among those that a rollback chooses from.
        if rollout.kind == .release, rollout.rollingBack != wasRollingBack { updateStages() }
        if !rollout.machines.contains(where: \.stage.isChanging) {
            if wasChanging { beginVerification() }
            if rollout.machines.contains(where: { $0.stage == .verifying }) {
                verify()
            } else if rollout.phase == .running {
                beginWave()
            }
        }
        rollout.current = rollout.machines.first(where: \.stage.isChanging)?.name ?? ""
        if rollout.phase != .running { (rollout.waiting, rollout.deadline) = ("", 0) }
    }

    var findings: Findings {
        mutating get {
            cachedFindings = cachedFindings ?? Findings(cluster, rollout, at: time)
            return cachedFindings!
        }
    }

    /// The records of earlier releases have no soak time, and take in no machine.
    var isLegacy: Bool { rollout.parallel == 0 }
    var soak: UInt64 { UInt64(isLegacy ? RolloutLimits.soak : rollout.soakSeconds) }

    // MARK: Waits and halts

    /// The first wait of a step counts. A resume gives each wait its whole time again.
    mutating func wait(for reason: String, within limit: UInt64, since start: UInt64? = nil) {
        let deadline = max(start ?? rollout.stepSince, rollout.since) + limit
        if time >= deadline { halt("timed out waiting for \(reason)") }
        report(waitingFor: reason, until: deadline)
    }

    /// For a wait that something else ends.
    mutating func report(waitingFor reason: String, until deadline: UInt64) {
        if rollout.waiting.isEmpty { (rollout.waiting, rollout.deadline) = (reason, deadline) }
    }

    mutating func halt(_ reason: String) {
        if rollout.phase == .running { (rollout.phase, rollout.halt) = (.halted, reason) }
    }

    mutating func beginStep() {
        (rollout.stepSince, rollout.healthySince, rollout.failingSince) = (time, 0, 0)
    }

    func lockDeadline(of machine: String) -> UInt64 {
        let lock = cluster.rebootLocks[machine] ?? RebootRecord()
        return max(max(lock.granted, lock.asked) / 1_000_000_000, rollout.since)
            + UInt64(rollout.rebootSeconds)
    }

    private mutating func haltIfLockIsOverdue() {
        for (name, lock) in cluster.rebootLocks.sorted(by: { $0.key < $1.key }) {
            let isOnline = cluster.machines[name] != nil
            guard lock.granted != 0 && !lock.keepsUnits || !isOnline, time >= lockDeadline(of: name)
            else { continue }
            let state =
                isOnline ? cluster.updateRecords[name]?.progress ?? "not reporting" : "offline"
            halt(
                "'\(name)' has held the reboot lock for over \(rollout.rebootSeconds) s, and is \(state)"
            )
        }
    }

    // MARK: The record

    private static let restored = "the store was restored from a backup"

    /// A backup has the rollout as it once was, and the operator may have ended it since.
    private mutating func pauseIfRestored() -> Bool {
        let (old, new) = (rollout.clusterID, cluster.store?.clusterID ?? 0)
        rollout.clusterID = new
        guard old != 0, old != new else { return false }
        (rollout.phase, rollout.halt) = (.paused, Self.restored)
        (rollout.current, rollout.trials, rollout.hasBaseline) = ("", [], false)
        rollout.attempt = max(rollout.attempt + 1, time * 1_000_000_000)
        for index in rollout.machines.indices where rollout.machines[index].stage != .done {
            rollout.machines[index].stage = rollout.machines[index].changed ? .done : .pending
        }
        return true
    }

    /// Drops the machines that were removed from the cluster, and takes in those that have joined.
    private mutating func updateMachines() {
        let (cluster, isRelease) = (cluster, rollout.kind == .release)
        rollout.machines.removeAll {
            isRelease
                ? cluster.updateRecords[$0.name] == nil
                : cluster.provisioning[$0.name] == nil && cluster.machines[$0.name] == nil
        }
        guard !isLegacy, !rollout.rollingBack, rollout.automatic == nil else { return }
        let known = Set(rollout.machines.map(\.name) + rollout.skipped)
        let others = cluster.machines.keys.filter { !known.contains($0) }.sorted()
        rollout.machines += others.filter(needsChange).map {
            RolloutMachine($0, of: rollout.kind, in: cluster)
        }
    }

    private func needsChange(_ name: String) -> Bool {
        guard let config = rollout.config else {
            guard let record = cluster.updateRecords[name] else { return false }
            return record.version != rollout.version
                && (rollout.allowDowngrade
                    || ReleaseVersion(record.floor) <= ReleaseVersion(rollout.version))
        }
        let role = voters.contains { $0.machine == name } ? "member" : "worker"
        return !config.rollback && cluster.provisioning[name] != nil
            && ["", role].contains(config.role)
            && (try? MachineSelector(config.selector))?.selects(name, in: cluster) == true
    }
}

extension RolloutMachine {
    init(_ name: String, of kind: RolloutKind, in cluster: ClusterView) {
        let record = cluster.updateRecords[name]
        let generation = cluster.provisioning[name]?.generation.map(String.init)
        self.init(name: name, previous: (kind == .release ? record?.version : generation) ?? "")
        if kind == .release { floor = record?.floor ?? "" }
    }
}

extension ClusterView {
    /// Whether a member's martlet-update is of a release in which it moved rollouts on itself.
    func hasLegacyController(among voters: [RebootSurvey.Voter]) -> Bool {
        voters.contains {
            machines[$0.machine] != nil && updateRecords[$0.machine]?.followsStages == false
        }
    }
}
