internal import Base

/// What must be so of another service before one starts.
package struct ComposeDependency: Equatable, Sendable {
    package enum Condition: String, Sendable {
        case started, healthy, completed
    }

    package var service: String
    package var condition: Condition
    /// If not, the service may be left out by a profile.
    package var isRequired = true
    /// The dependent service restarts when this one is updated.
    package var restarts = false
}

/// An active service, with the facts that other services depend on.
struct Service {
    let name: String
    let node: Node
    private(set) var options: MartletOptions
    /// The name of its unit, and its name in DNS.
    let label: String
    let replicas: Int
    let isGlobal: Bool
    private(set) var isJob: Bool
    /// It stands for one container of `martlet compose run`.
    private(set) var isOneOff = false
    private(set) var dependencies: [ComposeDependency] = []
    /// The service whose network, processes or IPC it joins, by the key that says so.
    private(set) var joined: [String: String] = [:]

    static let namespaceKeys = ["network_mode", "pid", "ipc"]

    init(_ name: String, _ node: Node) throws {
        try ServiceKeys.check(node)
        (self.name, self.node) = (name, node)
        label = ComposeProject.label(of: name)
        guard Service.isLabel(label) else {
            throw node.error(
                "invalid service name '\(name)': use up to \(Limits.name) letters, digits, '_' and "
                    + "'-'"
            )
        }
        options = try MartletOptions(node["x-martlet"])
        let mode = try node["deploy"]?["mode"]?.choice([
            "replicated", "global", "replicated-job", "global-job",
        ])
        replicas = try (node["deploy"]?["replicas"] ?? node["scale"])?.integer(0...10_000) ?? 1
        isGlobal = mode?.hasPrefix("global") == true || options.isOn("Global")
        isJob = mode?.hasSuffix("-job") == true || options.isOn("Job") || options.isScheduled
    }

    func oneOff(_ run: ComposeRun) throws -> Service {
        var changed = try Service(name, run.applied(to: node))
        changed.options = options.forOneOff(isGlobal: isGlobal, at: node.place)
        (changed.isJob, changed.isOneOff, changed.joined) = (true, true, joined)
        return changed
    }

    static func isLabel(_ name: String) -> Bool {
        name.isWord(with: "_-") && !name.hasPrefix("-") && !name.hasSuffix("-")
            && name.utf8.count <= Limits.name
    }

    private func waitsForCompletion(of name: String) -> Bool {
        node["depends_on"]?[name]?["condition"]?.scalar == "service_completed_successfully"
    }

    private func isJob(among services: [Service]) -> Bool {
        isJob || services.contains { $0.waitsForCompletion(of: name) }
    }

    /// Finds the dependencies: those of `depends_on`, and those that other keys imply.
    mutating func link(
        to services: [Service], byName: [String: Service], inactive: [String], _ messages: Messages
    ) throws {
        isJob = isJob(among: services)
        var seen: Set<String> = []
        for (var dependency, place) in try declared() + implied(services)
        where seen.insert(dependency.service).inserted {
            guard let other = byName[dependency.service] else {
                if !dependency.isRequired { continue }
                let advice =
                    inactive.contains(dependency.service)
                    ? "whose profile is not active; add --profile, or 'required: false'"
                    : "which is not defined"
                        + Suggestion.question(dependency.service, among: services.map(\.name))
                throw place.error("service '\(name)' depends on '\(dependency.service)', \(advice)")
            }
            if other.options.isScheduled || other.replicas == 0 {
                messages.warn(
                    "service '\(name)' does not wait for '\(other.name)', which has a schedule or "
                        + "no replicas",
                    at: place)
                continue
            }
            if dependency.condition == .healthy, other.isJob(among: services) {
                dependency.condition = .completed
            }
            dependencies.append(dependency)
        }
        dependencies.sort { $0.service < $1.service }
    }

    private func declared() throws -> [(ComposeDependency, Place)] {
        let conditions: [String: ComposeDependency.Condition] = [
            "service_started": .started, "service_healthy": .healthy,
            "service_completed_successfully": .completed,
        ]
        return try node.entries("depends_on").map { name, entry in
            try entry.allow(["condition", "required", "restart"])
            let condition = try entry["condition"]?.choice(conditions.keys.sorted())
            let dependency = ComposeDependency(
                service: name, condition: condition.flatMap { conditions[$0] } ?? .started,
                isRequired: try entry["required"]?.flag() ?? true,
                restarts: try entry.flag("restart"))
            return (dependency, entry.place)
        }
    }

    private mutating func implied(_ services: [Service]) throws -> [(ComposeDependency, Place)] {
        var found: [(ComposeDependency, Place)] = []
        for entry in try node.items("links") + node.items("volumes_from") {
            let name = try Service.named(by: entry, among: services) ?? entry.text().fields(":")[0]
            found.append((ComposeDependency(service: name, condition: .started), entry.place))
        }
        for key in Service.namespaceKeys {
            guard let entry = node[key], let name = try Service.named(by: entry, among: services)
            else { continue }
            joined[key] = name
            found.append((ComposeDependency(service: name, condition: .started), entry.place))
        }
        return found
    }

    /// The service of `service:NAME` or `container:NAME`; nil for any other value.
    static func named(by entry: Node, among services: [Service]) throws -> String? {
        let parts = try entry.text().fields(":")
        guard parts.count > 1, entry.key != "links" else { return nil }
        if parts[0] == "service" { return parts[1] }
        guard parts[0] == "container" else { return nil }
        guard let owner = services.first(where: { $0.node["container_name"]?.scalar == parts[1] })
        else {
            throw entry.error(
                "'\(entry.key)' names the container '\(parts[1])', which is not of this project "
                    + "and "
                    + "may be on any machine; add it as a service")
        }
        return owner.name
    }
}

extension ComposeProject {
    /// What a service's unit is named after.
    package static func label(of service: String) -> String {
        service.unicodeScalars.split(separator: ".").map(\.string).joined(separator: "-")
    }
}
