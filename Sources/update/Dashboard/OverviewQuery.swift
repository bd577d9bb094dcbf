package import Base
internal import ClusterModel
package import OmahaServer
internal import Problems
internal import Wire

extension DashboardView {
    package func overview(_ omaha: OmahaDatabase, _ history: VersionHistory) -> JSON {
        let (problems, applications) = (cluster.problems(at: now), cluster.applications)
        let (store, names) = (cluster.store ?? StoreReport([]), cluster.machineNames)
        let voters = store.members.filter { !$0.isLearner }
        let services = serviceRows
        let running = applications.filter { $0.job == nil }
        let plain = applications.filter {
            cluster.projects[String($0.name.prefix { $0 != ":" })] == nil
        }
        return JSON([
            "health": .string(problems.hasError ? "critical" : problems.health),
            "problem_count": .count(problems.count),
            "problems": .array(problems.prefix(Page.size).map(DashboardView.json)),
            "application_count": .count(applications.count),
            "applications": .array(applications.sortedByNeed.prefix(Page.size / 10).map(\.json)),
            "projects": projects(Page(search: "", offset: 0)),
            "other_applications": .array(plain.sortedByNeed.prefix(Page.size / 10).map(\.json)),
            "machines": ratio(cluster.machines.count, names.count),
            "units": ratio(
                running.reduce(0) { $0 + min($1.healthy, $1.desired) },
                running.reduce(0) { $0 + $1.desired }),
            "services": ratio(
                services.count { $0.instances.contains { $0.condition == .healthy } },
                services.count),
            "store": ratio(voters.count { store.fault(of: $0) == nil }, voters.count),
            "quorum": .bool(store.leading != nil),
            "members": .array(
                store.members.map {
                    JSON(["name": .string($0.name), "role": .string(store.role(of: $0))])
                }),
            "machine_states": .array(
                names.prefix(500).map {
                    JSON(["machine": .string($0), "state": .string(state(of: $0))])
                }),
            "clients": .count(omaha.instances.count), "versions": history.json, "rollout": rollout,
            "events": timeline(limit: 8, isFolded: true),
        ])
    }

    private func ratio(_ good: Int, _ total: Int) -> JSON {
        JSON(["good": .count(good), "total": .count(total)])
    }

    /// The fields of `martlet health --json`. Here `kind` has always been that of the subject, so the
    /// problem's is `type`.
    static func json(_ problem: Problem) -> JSON {
        let subject = problem.subject
        let own = JSON([
            "critical": .bool(problem.severity == .error), "type": .string(problem.kind.rawValue),
            "kind": .string((subject.kind == .member ? .store : subject.kind).rawValue),
            "name": .string(subject.name), "text": .string(problem.cause),
        ])
        return .object(
            (own.members ?? []) + (problem.json.members ?? []).filter { $0.name != "kind" })
    }
}

extension [Application] {
    /// Those that lack instances come first.
    fileprivate var sortedByNeed: [Application] {
        filter { $0.healthy < $0.desired } + filter { $0.healthy >= $0.desired }
    }
}
