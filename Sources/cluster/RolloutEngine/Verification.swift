internal import Base
internal import ClusterModel
internal import Placement
internal import Problems
internal import Readiness
internal import Records
internal import Wire

/// The applications judge the changed machines.
extension RolloutController {
    private var verifying: [String] {
        rollout.machines.filter { $0.stage == .verifying }.map(\.name)
    }

    /// An operator's rollback halts instead: what it has undone is known to be bad.
    mutating func turnBack(because reason: String, suspect: RolloutSuspect? = nil) {
        guard rollout.config?.rollback != true else { return halt(reason) }
        rollout.turnBack(because: reason)
        (rollout.suspect, rollout.waiting) = (suspect, "")
        beginStep()
    }

    /// Turns back when a symptom has lasted. While a machine is down, others fail for lack of it.
    mutating func judge() {
        let isAnyDown = cluster.rebootLocks.values.contains { $0.granted != 0 }
        guard !rollout.rollingBack, !isAnyDown, otherRollout?.waveMachines.isEmpty != false,
            let problem = findings.suspect
        else {
            if !rollout.rollingBack { rollout.failingSince = 0 }
            return
        }
        if hasLasted() { blame(problem) }
    }

    private mutating func hasLasted() -> Bool {
        if rollout.failingSince == 0 { rollout.failingSince = time }
        let timer = timer(after: .failing, since: rollout.failingSince, soak: soak)
        return timer.verdict(at: .zero + .seconds(time)) != .waiting
    }

    /// The record keeps what the timer has seen, so that it outlives a leader.
    private func timer(after seen: ReadinessTimer.Observation, since: UInt64, soak: UInt64)
        -> ReadinessTimer
    {
        let start = Instant.zero + .seconds(since)
        var timer = ReadinessTimer(
            .rollout(soak: .seconds(soak), afterOutage: rollout.hasOutage), at: start)
        timer.observe(seen, at: start)
        return timer
    }

    private mutating func blame(_ problem: Problem) {
        blame(
            RolloutSuspect(machine: problem.machine ?? "", unit: problem.unit ?? ""),
            problem.sentence)
    }

    mutating func blame(_ suspect: RolloutSuspect, _ reason: String) {
        turnBack(
            because: "\(rollout.subject) failed on '\(suspect.machine)': \(reason)",
            suspect: suspect)
    }

    // MARK: Trials

    /// The applications that are healthy on one of the machines that pass the test.
    private func applications(on isIncluded: (String) -> Bool) -> Set<String> {
        let conditions = UnitConditions(cluster)
        return Set(
            cluster.locations.filter { unit, places in
                places.contains {
                    isIncluded($0.machine) && conditions.condition(of: unit, $0) == .healthy
                }
            }.keys.map(\.application))
    }

    /// Those that are healthy on a changed machine that has passed.
    private var proven: Set<String> {
        let done = rollout.machines.filter {
            $0.stage == .done && rollout.hasChanged($0, in: cluster)
        }
        return applications(on: Set(done.map(\.name)).contains)
    }

    /// The units that should run on the wave's machines and have had no problem before, by name.
    private var waveUnits: [(unit: String, place: ClusterView.UnitLocation)] {
        let (wave, known) = (Set(verifying), Set(rollout.knownProblems))
        return cluster.locations.flatMap { unit, places in
            places.filter {
                wave.contains($0.machine) && $0.assignment?.target == .running
                    && known.isDisjoint(with: ["unit/\(unit)", "unit/\(unit)/\($0.machine)"])
            }.map { (unit: unit, place: $0) }
        }.sorted { ($0.unit, $0.place.machine) < ($1.unit, $1.place.machine) }
    }

    /// A cloud-config moves no unit. A second copy of an application's only instance would take half
    /// of its writes, and one of the two would then be discarded.
    private var judgedInPlace: Set<String> {
        guard rollout.kind == .config else { return [] }
        let instances = Dictionary(grouping: cluster.locations.keys, by: \.application)
        return Set(instances.filter { $0.value.count == 1 }.keys)
    }

    /// A drained machine proves nothing, so each application that has not run on a changed machine
    /// is tried on one.
    mutating func beginVerification() {
        beginStep()
        if !rollout.rollingBack { forgetRepairedUnits() }
        let (wave, known) = (verifying, Set(rollout.knownProblems))
        guard !wave.isEmpty else { return }
        if rollout.rollingBack {
            let trial = rollout.suspect.map { RolloutTrial(unit: $0.unit, machine: $0.machine) }
            rollout.trials = possible(trial.map { [[$0]] } ?? [])
            return
        }
        let tried = proven.union(waveUnits.map(\.unit.application))
        let untried = cluster.locations.keys.sorted().filter {
            !tried.contains($0.application) && !known.contains("unit/\($0)")
        }
        let wanted = untried.map { unit in
            wave.map { RolloutTrial(unit: unit, machine: $0) }.filter { !known.contains($0.id) }
        }
        rollout.trials = possible(wanted, isFirst: true)
    }

    /// A unit that was repaired while the wave rebooted gets its trial.
    private mutating func forgetRepairedUnits() {
        let repaired = Set(cluster.locations.keys.map { "unit/\($0)" }).subtracting(
            findings.present)
        rollout.knownProblems.removeAll(where: repaired.contains)
    }

    /// The scheduler moves a failing unit away, which ends its problem. So it is tried there again.
    /// If that is impossible, it counts against the change, unless an outage explains it.
    private mutating func retryBannedUnits() {
        let (changed, known) = (findings.changed, Set(rollout.knownProblems))
        let busy = findings.updating.union(rollout.trials.map(\.unit.application))
        let banned = cluster.banList.filter {
            changed.contains($0.machine) && known.isDisjoint(with: [$0.id, "unit/\($0.unit)"])
                && !busy.contains($0.unit.application)
        }
        guard let first = banned.first, findings.obstacle == nil else { return }
        let trials = possible(banned.map { [$0] })
        if !trials.isEmpty {
            rollout.trials += trials
        } else if rollout.hasOutage
            || cluster.bans[first.unit]?.machines.allSatisfy(changed.contains) != true
        {
            rollout.knownProblems += banned.map(\.id)
        } else {
            blame(ban: first)
        }
    }

    /// A move is an outage, so only a release makes one, and never to repeat a failure.
    private func possible(_ choices: [[RolloutTrial]], isFirst: Bool = false) -> [RolloutTrial] {
        guard !choices.isEmpty else { return [] }
        var rehearsal = Rehearsal(cluster.placement())
        return rehearsal.startTrials(
            choices, skipped: judgedInPlace, mayMove: isFirst && rollout.kind == .release)
    }

    private func place(of trial: RolloutTrial) -> ClusterView.UnitLocation? {
        cluster.locations[trial.unit]?.first {
            $0.machine == trial.machine && $0.assignment?.target == .running
        }
    }

    // MARK: The verdict

    mutating func verify() {
        guard rollout.phase != .halted else { return }
        if time >= rollout.stepSince + RolloutLimits.trialStart { dropImpossibleTrials() }
        guard !rollout.rollingBack else { return retrySuspect() }
        judgeMoves()
        if !rollout.rollingBack { retryBannedUnits() }
        guard !rollout.rollingBack, rollout.phase != .halted else { return }
        let machines = Set(verifying + rollout.trials.map(\.machine))
        if let problem = findings.suspect ?? findings.obstacle ?? findings.first(on: machines) {
            rollout.healthySince = 0
            if isOverdue, findings.isOnChanged(problem),
                problem.application.map(findings.updating.contains) == false,
                findings.problems.allSatisfy({ findings.isOnChanged($0) || $0.unit == nil })
            {
                return blame(problem)
            }
            return wait(for: findings.describe(problem), within: RolloutLimits.verification + soak)
        }
        awaitSoak()
    }

    /// A unit that has moved for its trial leaves again if it keeps failing, and may then work.
    private mutating func judgeMoves() {
        let (bans, conditions) = (cluster.banList, UnitConditions(cluster))
        let failed = rollout.trials.first { trial in
            bans.contains(trial) && !findings.updating.contains(trial.unit.application)
                && possible([[trial]]).isEmpty
                && cluster.currentLocations(trial.unit).contains {
                    conditions.condition(of: trial.unit, $0) == .healthy
                }
        }
        if let failed, findings.obstacle == nil { blame(ban: failed) }
    }

    private mutating func blame(ban: RolloutTrial) {
        let suspect = RolloutSuspect(machine: ban.machine, unit: ban.unit)
        blame(suspect, "unit '\(ban.unit)' kept failing there, and has moved away")
    }

    /// The cluster has changed since they were chosen: a unit was stopped, or a machine cordoned.
    private mutating func dropImpossibleTrials() {
        let waiting = rollout.trials.filter {
            place(of: $0) == nil && cluster.machines[$0.machine] != nil
        }
        let kept = possible(waiting.map { [$0] }, isFirst: true)
        rollout.trials.removeAll { waiting.contains($0) && !kept.contains($0) }
    }

    private var isOverdue: Bool {
        rollout.phase == .running
            && time >= max(rollout.stepSince, rollout.since) + RolloutLimits.verification + soak
    }

    private mutating func awaitSoak() {
        let conditions = UnitConditions(cluster)
        let unstarted = rollout.trials.first { trial in
            place(of: trial).map { conditions.condition(of: trial.unit, $0) } != .healthy
                && !cluster.hasEnded(trial.unit)
                && cluster.locations[trial.unit]?.contains { $0.report?.ended == true } != true
        }
        if let trial = unstarted {
            rollout.healthySince = 0
            let reason = "'\(trial.unit)' to be healthy on '\(trial.machine)'"
            return wait(for: reason, within: RolloutLimits.verification + soak)
        }
        let (units, proven) = (waveUnits, proven)
        let restarts = units.map { UInt64($0.place.report?.automaticRestarts ?? 0) }
        if rollout.healthySince == 0 || rollout.restarts != restarts.reduce(0, +) {
            (rollout.healthySince, rollout.restarts) = (time, restarts.reduce(0, +))
            if isOverdue, let worst = restarts.max(), worst > 0, !rollout.rollingBack {
                let (unit, place) = units[restarts.firstIndex(of: worst)!]
                let suspect = RolloutSuspect(machine: place.machine, unit: unit)
                return blame(suspect, "unit '\(unit)' keeps restarting")
            }
        }
        let isNew =
            !rollout.trials.isEmpty || units.contains { !proven.contains($0.unit.application) }
        let span = isNew ? soak : min(soak, RolloutLimits.settle)
        let end = max(
            timer(after: .ready, since: rollout.healthySince, soak: span).due.nanoseconds
                / 1_000_000_000,
            (inputs.watchedSince ?? time) + min(span, RolloutLimits.freshReports))
        guard time < end else { return pass() }
        let subject =
            isNew
            ? "the applications on \(listed(machines: verifying))" : listed(machines: verifying)
        report(waitingFor: "\(subject) to stay healthy for \(span) s", until: end)
    }

    /// An application that a drain or a move has brought to a changed machine may have missed every
    /// soak. The wait has a limit, because the times in reports are from other machines' clocks.
    mutating func haveAllSoaked() -> Bool {
        let (changed, known) = (findings.changed, Set(rollout.knownProblems))
        var oldest: [String: UInt64] = [:]
        for (unit, places) in cluster.locations
        where !known.contains("unit/\(unit)") && cluster.jobs[unit.application] == nil {
            for report in places.filter({ changed.contains($0.machine) }).compactMap(\.report) {
                oldest[unit.application] = min(oldest[unit.application] ?? .max, report.since)
            }
        }
        guard let last = oldest.max(by: { ($0.value, $0.key) < ($1.value, $1.key) }), !isLegacy
        else { return true }
        let end = min(
            last.value / 1_000_000_000 + soak, rollout.stepSince + RolloutLimits.lastSoaks * soak)
        guard time >= end else {
            report(waitingFor: "'\(last.key)' to stay healthy for \(soak) s", until: end)
            return false
        }
        // Each move away from a crash loop ends the symptom before it has lasted.
        let ban = cluster.banList.first {
            $0.unit.application == last.key && changed.contains($0.machine)
                && !known.contains($0.id)
        }
        guard let ban, time < last.value / 1_000_000_000 + soak else { return true }
        blame(ban: ban)
        return false
    }

    private mutating func pass() {
        for index in rollout.machines.indices where rollout.machines[index].stage == .verifying {
            rollout.machines[index].stage = rollout.rollingBack ? .pending : .done
        }
        (rollout.trials, rollout.hasOutage) = ([], false)
        beginStep()
        if rollout.phase == .running { beginWave() }
    }

    /// A fault that the suspect also shows without the change is not the change's. While a changed
    /// machine has a problem too, the rollback must not wait for that answer.
    private mutating func retrySuspect() {
        guard let suspect = rollout.suspect, !isOverdue,
            !findings.problems.contains(where: findings.isOnChanged)
        else { return pass() }
        let isSame = { (problem: Problem) in
            problem.machine == suspect.machine
                && (problem.application ?? "") == suspect.unit.application
        }
        guard let problem = (findings.problems + findings.transitions).first(where: isSame) else {
            rollout.failingSince = 0
            return awaitSoak()
        }
        rollout.healthySince = 0
        if Findings.isSymptom(problem), findings.problems.contains(problem), hasLasted(),
            rollout.phase == .running
        {
            return blameMachine(problem)
        }
        let before = rollout.kind == .release ? "the previous version" : "the previous cloud-config"
        wait(
            for: "\(findings.describe(problem)), with \(before)",
            within: RolloutLimits.verification + soak)
    }

    private mutating func blameMachine(_ problem: Problem) {
        let name = problem.machine ?? ""
        halt(
            "'\(name)' has the same fault without \(rollout.subject), so that is not to blame: \(problem.sentence)"
        )
        pass()
        (rollout.rollingBack, rollout.cause) = (false, "")
    }
}
