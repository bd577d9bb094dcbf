internal import UnitFiles

/// What `martlet compose run` changes in a service for its one container.
package struct ComposeRun: Equatable, Sendable {
    package let service: String
    /// Empty for the service's own.
    package var command: [String] = []
    /// As one string. It also drops the service's command.
    package var entrypoint: String?
    package var user: String?
    package var directory: String?
    /// Each is `NAME=VALUE`.
    package var environment: [String] = []
    package var labels: [String] = []

    package init(_ service: String) { self.service = service }

    /// The keys that make a container a replica: its traffic, checks, hooks and restarts.
    private static let replicaKeys = [
        "ports", "expose", "container_name", "restart", "scale", "post_start", "pre_stop",
        "x-martlet",
    ]

    /// The service's definition for this run.
    func applied(to service: Node) throws -> Node {
        var node = service.without(ComposeRun.replicaKeys)
        node.update("deploy") { $0.without(["mode", "replicas", "restart_policy"]) }
        let list = { (key: String, words: [String]) in
            service.child(key, .list(words.map { service.child(key, .text($0)) }))
        }
        node.set("restart", node.child("restart", .text("no")))
        node.set("healthcheck", node.child("healthcheck", .null).with(fields: ["disable": "true"]))
        if let entrypoint {
            guard let split = ShellWords(entrypoint) else {
                throw Place().error("invalid --entrypoint '\(entrypoint)': a quote is not closed")
            }
            node.set("entrypoint", list("entrypoint", split.words))
        }
        if entrypoint != nil || !command.isEmpty { node.set("command", list("command", command)) }
        for case (let key, let text?) in [("user", user), ("working_dir", directory)] {
            node.set(key, node.child(key, .text(text)))
        }
        for (key, assignments) in [("environment", environment), ("labels", labels)] {
            var map = node[key] ?? node.child(key, .null)
            for parts in assignments.map({ $0.fields("=", maxSplits: 1) }) {
                map.set(parts[0], map.variable(parts[0], parts.dropFirst().first ?? ""))
            }
            node.set(key, map)
        }
        return node
    }
}

extension ComposeProject {
    /// The unit of a run: a job that is tried once, and that has neither names nor ports.
    package func convert(_ run: ComposeRun, _ inputs: ComposeConversion.Inputs)
        throws(ComposeError) -> ComposeConversion.Unit
    {
        try ComposeError.catching {
            guard let service = active.first(where: { $0.name == run.service }) else {
                throw Place().error("there is no service '\(run.service)'")
            }
            return try ServiceConverter(service.oneOff(run), ConversionContext(self, inputs))
                .convert()
        }
    }

    /// The services that this one depends on, directly or not.
    package func dependencies(of service: String) -> [String] {
        var needed: Set = [service]
        for other in active.reversed() where needed.contains(other.name) {
            needed.formUnion(other.dependencies.map(\.service))
        }
        return services.filter { $0 != service && needed.contains($0) }
    }
}

extension MartletOptions.Option {
    private static let ofReplicas = [
        "X-Martlet": [
            "Conflicts", "Drain", "Exclusive", "Global", "Health", "Job", "Ports", "Public",
            "Replaces", "Retry", "Schedule", "Spread", "Sticky", "Update",
        ],
        "Container": ["PublishPort", "HealthCmd", "Notify"],
        "Service": ["Restart", "Type", "RemainAfterExit", "ExecStartPost", "ExecStop"],
    ]

    var appliesToOneOff: Bool {
        !["X-Service", LifecycleOptions.section].contains(section)
            && MartletOptions.Option.ofReplicas[section]?.contains(key) != true
    }
}

extension Node {
    fileprivate func without(_ keys: [String]) -> Node {
        with(entries: (mapping?.entries ?? []).filter { !keys.contains($0.key) })
    }
}
