internal import Base
internal import ClusterModel
internal import NetworkModel
internal import Problems
internal import Wire

/// What the health rule finds that was not there before the rollout.
struct Findings {
    /// Those that have begun, and what is under way.
    let problems: [Problem]
    let transitions: [Problem]
    /// What was wrong already if the rollout begins now. A unit that is not up yet may never have
    /// worked, and the finding about its service may be only a warning at this moment.
    let baseline: [Problem]
    /// The IDs of all that the rule finds, known or not.
    let present: Set<String>
    /// The machines that have what is rolled out.
    let changed: Set<String>
    /// For the known problems: an ID for each machine that has the release, and is not in the rollout.
    let ahead: [String]
    /// The applications that have an unfinished rolling update, which may be what breaks them.
    let updating: Set<String>

    /// What a release or a cloud-config can be blamed for. A machine that is offline or cut off holds
    /// a rollout up, but proves nothing against it.
    private static let symptoms: Set<Problem.Kind> = [
        .daemonFailed, .provisioningFailed, .crashLoop, .unitFailed, .unitUnhealthy,
        .unitNeverHealthy, .unitExited, .serviceUnreachable, .tunnelDown, .largePacketsDropped,
    ]

    init(_ cluster: ClusterView, _ rollout: ReleaseRollout, at time: UInt64) {
        var all = cluster.assessment(at: .zero + .seconds(time))
        // Replicas are spread after the rollout, so it must not wait for that.
        all.problems.removeAll { $0.kind == .replicasTogether }
        all.transitions.removeAll { $0.kind == .replicasTogether }
        let known = Set(rollout.knownProblems)
        let isNew = { (problem: Problem) in
            problem.isRelevant && known.isDisjoint(with: [problem.id, problem.knownID])
        }
        // One that gets the release after the baseline, as by a reset, judges it too.
        let (unlisted, id) = (rollout.unlisted(in: cluster), { (name: String) in "ahead/\(name)" })
        ahead = unlisted.map(id)
        changed = Set(
            rollout.machines.filter { rollout.hasChanged($0, in: cluster) }.map(\.name)
                + unlisted.filter { rollout.hasBaseline && !known.contains(id($0)) })
        let suspects = changed.union(rollout.suspect.map { [$0.machine] } ?? [])
        problems = all.problems.filter(isNew).map { cluster.locating($0, among: suspects) }
        transitions = all.transitions.filter(isNew).map { cluster.locating($0, among: suspects) }
        baseline =
            all.problems.filter { $0.isRelevant || $0.isOfApplication }
            + all.transitions.filter(\.isOfApplication)
        present = Set(
            (all.problems + all.transitions).flatMap { [$0.id, $0.knownID] }
                + cluster.banList.map(\.id) + ahead)
        updating = Set(
            cluster.rollingUpdates.keys.filter { cluster.unfinishedUpdate(of: $0) != nil }.map(
                \.application))
    }

    func isOnChanged(_ problem: Problem) -> Bool { problem.machine.map(changed.contains) ?? false }

    /// The first problem that keeps the rollout from going on. A failing route does so at once.
    var obstacle: Problem? {
        problems.first { $0.isOfApplication || isOnChanged($0) }
            ?? transitions.first { $0.kind == .serviceUnreachable }
    }

    /// To follow "waiting for". A unit that is starting is no fault.
    func describe(_ problem: Problem) -> String {
        if let unit = problem.unit, let machine = problem.machine, !problems.contains(problem) {
            return "'\(unit)' to be healthy on '\(machine)'"
        }
        let text = problem.sentence.prefix(RolloutLimits.awaitedLength)
        return "this to end: \(text)\(text.count < problem.sentence.count ? "..." : "")"
    }

    /// A symptom on a changed machine, unless its application fails on other machines as well, or is
    /// being updated.
    var suspect: Problem? {
        let symptoms = problems.filter(Findings.isSymptom)
        let excused = updating.union(symptoms.filter { !isOnChanged($0) }.compactMap(\.application))
        return symptoms.first { isOnChanged($0) && $0.application.map(excused.contains) != true }
    }

    /// A unit that has not become healthy may only be slow, until the rule calls that an error.
    static func isSymptom(_ problem: Problem) -> Bool {
        symptoms.contains(problem.kind) && problem.machine != nil
            && (problem.severity == .error || problem.kind == .unitExited)
    }

    /// What is wrong on one of these machines, or is still under way there.
    func first(on machines: Set<String>) -> Problem? {
        (problems + transitions).first { $0.machine.map(machines.contains) == true }
    }
}

extension Problem {
    /// A job says nothing until its next run, and warnings about machines stop nothing.
    fileprivate var isRelevant: Bool {
        guard ![.jobFailed, .jobOverdue, .updateStopped].contains(kind), subject.kind != .rollout
        else { return false }
        return severity == .error || subject.kind == .unit && kind != .unitPending
    }

    /// Its entry among the known problems. A unit's wait has the ID of its crash, and must not excuse that.
    var knownID: String { kind == .unitPending ? "wait/\(subject.name)" : id }

    var isOfApplication: Bool {
        subject.kind == .unit || subject.kind == .service || kind == .domainFailing
    }
    var unit: String? { subject.kind == .unit ? subject.name : nil }
    var application: String? { unit?.application }
}

extension String {
    /// Of a unit: its template, or else itself.
    var application: String { templateName ?? self }
}

extension ReleaseRollout {
    /// The other machines that run its release, but for those that an operator has skipped.
    fileprivate func unlisted(in cluster: ClusterView) -> [String] {
        guard kind == .release else { return [] }
        let released = cluster.updateRecords.filter { $1.version == version }.keys
        return Set(released).subtracting(machines.map(\.name) + (automatic == nil ? skipped : []))
            .sorted()
    }
}

extension RolloutTrial {
    /// Of the ban that it stands for, among the known problems.
    var id: String { "ban/\(unit)/\(machine)" }
}

extension ClusterView {
    /// A route or a tunnel that fails belongs to a machine at either of its ends.
    fileprivate func locating(_ problem: Problem, among machines: Set<String>) -> Problem {
        if [.tunnelDown, .largePacketsDropped].contains(problem.kind) {
            let status = networkStatuses[problem.subject.name] ?? NetworkStatus()
            let ends = [problem.subject.name] + status.unreachable + status.dropsLargePackets
            return ends.first(where: machines.contains).map(problem.on) ?? problem
        }
        guard problem.kind == .serviceUnreachable else { return problem }
        let service = problem.subject.name
        let hosts = instances.keys.filter { $0.serviceID.description == service }.map(\.machine)
            .sorted()
        let callers = nodes.filter { $0.value.unreachable.contains(service) }.keys.sorted()
        return (hosts + callers).first(where: machines.contains).map(problem.on) ?? problem
    }

    /// The machines that units have had to leave after repeated failures.
    var banList: [RolloutTrial] {
        bans.sorted { $0.key < $1.key }.flatMap { unit, ban in
            ban.machines.map { RolloutTrial(unit: unit, machine: $0) }
        }
    }
}
