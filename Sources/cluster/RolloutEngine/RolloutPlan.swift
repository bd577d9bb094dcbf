package import Base
package import ClusterModel
internal import Placement
internal import Problems
internal import Records
internal import ReleaseBundle
internal import UnitFiles
package import Wire

/// The waves of a rollout, and what would stop it, from the cluster's present state.
package struct RolloutPlan {
    package struct Release: Equatable, Sendable {
        package var version: String
        /// The hash of the content; nil if there is no file at hand.
        package var content: String?
        /// Fingerprints; empty if there is no file at hand.
        package var signers: [String] = []
        package var clusterVersions: ClusterVersionRange?

        /// A version that some machine has downloaded.
        package init(version: String) { self.version = version }
    }

    package enum Change: Equatable, Sendable {
        case release(Release)
        /// With the machines that its selector matches.
        case config(ConfigChange, machines: [String])
    }

    package struct Options: Equatable, Sendable {
        package var skipped: [String] = []
        package var allowsDowngrade: Bool
        package var ignoresWindows: Bool
        package var parallel: Int?
        package var soak: Instant.Span?
        package var drainTimeout: Instant.Span?
        package var rebootTimeout: Instant.Span?

        package init(allowsDowngrade: Bool = false, ignoresWindows: Bool = false) {
            (self.allowsDowngrade, self.ignoresWindows) = (allowsDowngrade, ignoresWindows)
        }
    }

    package struct Step {
        package var machine: String
        package var version: String
        package var role: String
        /// It counts from 1.
        package var wave: Int
        package var isCanary: Bool
        package var moves: [String] = []
        /// The units that run nowhere meanwhile.
        package var outages: [String] = []
        /// The units that switch to their standby copies.
        package var switches: [String] = []
        /// The units that move to the machine after its reboot, to be tried there.
        package var trials: [String] = []
    }

    package let change: Change
    package let view: ClusterView
    package internal(set) var steps: [Step] = []
    package internal(set) var blockers: [String] = []
    package internal(set) var warnings: [String] = []
    package private(set) var estimatedSeconds: UInt64 = 0
    let options: Options
    let voters: [RebootSurvey.Voter]
    /// The record, without its times, its machines and its content.
    package private(set) var draft = ReleaseRollout()

    package var waves: Int { steps.last?.wave ?? 0 }

    /// The view needs its `store`. `unreachable` has the reason for each machine whose martlet-update
    /// does not answer. `time` counts from 1970.
    package init(
        _ change: Change, _ options: Options, _ view: ClusterView,
        unreachable: [String: String] = [:], at time: Instant
    ) {
        (self.change, self.options, self.view) = (change, options, view)
        voters = view.store?.voters(on: view.machines) ?? []
        let names = leavingOutRolledBack(order())
        describe(workers: names.count { role(of: $0) == "worker" })
        checkCluster()
        addWaves(names)
        if draft.kind == .config, voters.count == 2, names.contains(where: isMember) {
            warnings.append(
                "the store has two members, so it is unavailable while a change restarts one or cuts it off"
            )
        }
        if case .release(let release) = change {
            check(release, unreachable: unreachable, problems: view.problems(at: time))
        }
    }

    private func isMember(_ name: String) -> Bool { voters.contains { $0.machine == name } }

    private func role(of name: String) -> String {
        voters.first { $0.machine == name }.map { $0.isLeader ? "leader" : "member" } ?? "worker"
    }

    /// Zone by zone. A good canary takes units, and has no data that would be down with it.
    private func order() -> [String] {
        let names =
            switch change {
            case .config(_, let machines): machines
            case .release(let release):
                view.machineNames.filter { view.updateRecords[$0]?.version != release.version }
            }
        let withData = Set((view.volumes ?? []).map(\.machine))
        let rank = { (name: String) in
            view.marks[name]?.cordoned == true ? 2 : withData.contains(name) ? 1 : 0
        }
        return names.filter { !options.skipped.contains($0) }
            .map { (zone: view.zone(of: $0), rank: rank($0), name: $0) }
            .sorted { $0 < $1 }.map(\.name)
    }

    /// A rollback that was interrupted and is given again must not take a machine back twice.
    private mutating func leavingOutRolledBack(_ names: [String]) -> [String] {
        guard case .config(let config, _) = change, config.rollback, config.generation == 0,
            let last = view.configRollout, last.config?.rollback == true,
            last.config?.generation == 0,
            [.halted, .aborted].contains(last.phase)
        else { return names }
        let back = Set(last.machines.filter(\.changed).map(\.name) + last.skipped)
        draft.skipped = names.filter(back.contains)
        if !draft.skipped.isEmpty {
            warnings.append(
                "leaving out \(listed(machines: draft.skipped)), which the unfinished rollback has taken back or skipped. To go back further, specify a generation"
            )
        }
        return names.filter { !back.contains($0) }
    }

    private mutating func describe(workers: Int) {
        switch change {
        case .release(let release): draft.version = release.version
        case .config(let config, _): draft.config = config
        }
        (draft.allowDowngrade, draft.ignoreWindows) = (
            options.allowsDowngrade, options.ignoresWindows
        )
        draft.skipped += options.skipped
        let share = (workers + RolloutLimits.share - 1) / RolloutLimits.share
        draft.parallel = UInt32(clamping: max(1, options.parallel ?? share))
        draft.soakSeconds = options.soak?.wholeSeconds ?? RolloutLimits.soak
        draft.drainSeconds = options.drainTimeout?.wholeSeconds ?? 0
        draft.rebootSeconds = options.rebootTimeout?.wholeSeconds ?? RolloutLimits.reboot
    }

    private mutating func checkCluster() {
        if let conflict { blockers.append(conflict) }
        if voters.isEmpty { blockers.append("the store's members cannot be listed") }
        // A machine that is running gives the lock back by itself.
        blockers += view.lockHolders.filter {
            view.machines[$0] == nil
                || draft.kind == .release && view.rebootLocks[$0]?.keepsUnits != true
        }.map(view.describeLock)
        let old = voters.map(\.machine).filter { view.machines[$0]?.runsRollouts == false }
        if draft.kind == .config, !old.isEmpty {
            blockers.append(
                "the scheduler of \(listed(machines: old)) is of an earlier release, and runs no rollouts. Update it first, or use that release's CLI"
            )
        } else if draft.kind == .release, view.hasLegacyController(among: voters) {
            draft.parallel = 1
            warnings.append(
                "a member runs an earlier release, so the machines change one at a time, and only their boots are checked"
            )
        }
    }

    private var conflict: String? { conflict(in: view) }

    package func conflict(in view: ClusterView) -> String? {
        guard let other = view.active(draft.kind), !other.givesWay
        else { return nil }
        return
            "the rollout of \(other.subject) has not ended: \(other.summary(in: view)). Follow it with '\(other.kind.command("follow"))', or use '\(other.kind.command("abort"))'"
    }

    // MARK: Waves

    private mutating func addWaves(_ names: [String]) {
        var planner = WavePlanner(view, draft, voters: voters)
        var (remaining, specs) = (names, SpecCache(view))
        while !remaining.isEmpty {
            let order = WaveOrder(
                remaining, changed: steps.map(\.machine), done: steps.count, voters: voters,
                parallel: Int(draft.parallel), switches: planner.switches, in: view)
            let wave = planner.wave(from: order.candidates, order, remaining: remaining)
            let (number, taken) = (waves + 1, Set(wave.map(\.machine)))
            for entry in wave { add(entry, toWave: number, isCanary: order.isCanary) }
            for (trial, source) in planner.trials(after: wave.map(\.machine)) {
                add(trial, from: source, &specs)
            }
            remaining.removeAll(where: taken.contains)
            estimate(wave, isFirst: number == 1)
        }
    }

    private mutating func estimate(_ wave: [WavePlanner.Entry], isFirst: Bool) {
        let (times, soak) = (RolloutLimits.estimated, UInt64(draft.soakSeconds))
        let soaks = isFirst && !view.locations.isEmpty || wave.contains { !$0.outages.isEmpty }
        estimatedSeconds += draft.kind == .release ? times.reboot : times.change
        estimatedSeconds += wave.contains { !$0.moves.isEmpty } ? times.drain : 0
        estimatedSeconds += soaks ? soak : min(soak, RolloutLimits.settle)
    }

    private mutating func add(_ entry: WavePlanner.Entry, toWave wave: Int, isCanary: Bool) {
        let name = entry.machine
        var step = Step(
            machine: name, version: RolloutMachine(name, of: draft.kind, in: view).previous,
            role: role(of: name), wave: wave, isCanary: isCanary, outages: entry.outages)
        for case .moves(let unit, let target) in entry.moves {
            step.moves.append("\(unit) to \(target)")
        }
        step.switches = entry.switches.map { "\($0.unit) to \($0.to)" }
        steps.append(step)
        guard view.machines[name] != nil else { return blockers.append(advice(forOffline: name)) }
        if let obstacle = entry.obstacle {
            blockers.append(
                "'\(name)' cannot \(draft.kind == .release ? "reboot" : "change"): \(obstacle)")
        }
        checkDrain(entry)
    }

    private mutating func add(_ trial: RolloutTrial, from source: String?, _ specs: inout SpecCache)
    {
        guard let index = steps.lastIndex(where: { $0.machine == trial.machine }),
            let stored = specs[trial.unit]
        else { return }
        steps[index].trials.append("\(trial.unit) to \(trial.machine)")
        if let source, let warning = specs.warning(aboutMoving: trial.unit, from: source) {
            warnings.append(warning)
        }
        guard !stored.desired.lifecycle(stored.spec).overlaps else { return }
        steps[index].outages = (steps[index].outages + [trial.unit]).withoutRepeats
        warnings.append(
            "'\(trial.unit)' is down while it moves to '\(trial.machine)' for its trial: it never runs twice"
        )
    }

    private func advice(forOffline name: String) -> String {
        guard draft.kind == .release else {
            return "'\(name)' is offline. Wait for it, or add '!\(name)' to --machines"
        }
        return "'\(name)' is offline. Start it, "
            + (role(of: name) == "worker"
                ? "leave it out with --skip, or use 'martlet machine remove'"
                : "or replace its store member")
    }

    // MARK: Results

    package var json: JSON {
        let rows = steps.map {
            JSON([
                "machine": .string($0.machine), "version": .string($0.version),
                "role": .string($0.role), "wave": .count($0.wave), "canary": .bool($0.isCanary),
                "moves": .array($0.moves.map(JSON.string)),
                "outages": .array($0.outages.map(JSON.string)),
                "switches": .array($0.switches.map(JSON.string)),
                "trials": .array($0.trials.map(JSON.string)),
            ])
        }
        return JSON([
            "version": .string(draft.version), "machines": .array(rows), "waves": .count(waves),
            "estimated_seconds": .count(estimatedSeconds),
            "blockers": .array(blockers.map(JSON.string)),
            "warnings": .array(warnings.map(JSON.string)),
        ])
    }

    /// The record that starts the rollout; nil if no machine needs it. `time` counts from 1970.
    package func rollout(at time: Instant) throws(RequestError) -> ReleaseRollout? {
        let prefix = "cannot roll out \(draft.subject): "
        guard blockers.isEmpty else {
            throw .failed(prefix + "\(counted(blockers.count, "blocker")); nothing was changed")
        }
        guard !steps.isEmpty else { return nil }
        var rollout = draft
        if case .release(let release) = change {
            let contents = release.content.map { Set([$0]) } ?? cachedContents
            guard contents.count == 1, let content = contents.first else {
                let reason =
                    contents.isEmpty
                    ? "no machine has its full bundle" : "the machines have different builds of it"
                throw .failed(prefix + reason + ". Specify the file")
            }
            rollout.content = content
        }
        (rollout.id, rollout.attempt) = (time.nanoseconds, time.nanoseconds)
        (rollout.since, rollout.clusterID) = (
            time.nanoseconds / 1_000_000_000, view.store?.clusterID ?? 0
        )
        rollout.machines = steps.map { RolloutMachine($0.machine, of: draft.kind, in: view) }
        if draft.kind == .release { inherit(into: &rollout) }
        return rollout
    }

    /// A downgrade rejects the versions that it leaves, or the source would bring them back. The
    /// machines that a replaced rollout of the same version has changed are part of any rollback.
    private func inherit(into rollout: inout ReleaseRollout) {
        let left = steps.map(\.version).filter {
            ReleaseVersion($0) > ReleaseVersion(draft.version)
        }
        rollout.rejected = (view.rejectedVersions + left).withoutRepeats.filter {
            $0 != draft.version
        }
        guard let replaced = view.activeRollout, replaced.version == draft.version else { return }
        let done = replaced.machines.filter {
            replaced.hasChanged($0, in: view) && !draft.skipped.contains($0.name)
        }
        rollout.machines = done + rollout.machines
    }
}

extension ReleaseRollout {
    /// Whether an operator's rollout may replace it: a cloud-config that has halted, or an automatic
    /// rollout between two waves.
    fileprivate var givesWay: Bool {
        kind == .config
            ? phase == .halted : automatic != nil && !rollingBack && waveMachines.isEmpty
    }
}
