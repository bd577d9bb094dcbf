internal import Wire

extension ReachedLimit {
    /// It is only a warning, because a limit that holds is no fault of the cluster.
    func finding(on machine: String) -> Finding {
        let words =
            ["memory", "disk"].contains(resource)
            ? "\(resource) limit of \(limit >> 20) MiB" : "limit of \(limit) \(resource)"
        let cause =
            unenforced
            ? "has a \(words) that '\(machine)' cannot enforce: it has no project quotas"
            : "has reached its \(words) on '\(machine)'"
        let problem = Problem(
            "limit/\(namespace):/\(machine)/\(resource)",
            unenforced ? .limitNotEnforced : .limitReached, .warning, .init(.project, namespace),
            cause, run: "martlet compose -p \(namespace.shellWord) stats")
        return Finding(problem.on(machine))
    }
}
