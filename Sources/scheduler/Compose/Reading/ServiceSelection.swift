internal import Base

/// Applies the profiles, and sorts the active services by their dependencies.
struct ServiceSelection {
    private(set) var active: [Service] = []
    private(set) var inactive: [String] = []
    /// The names of `active`.
    private var added: Set<String> = []

    init(_ root: Node, profiles: [String], named: [String], _ loader: Loader) throws {
        let all = try root.entries("services").sorted { $0.key < $1.key }
        guard (1...Limits.services).contains(all.count) else {
            throw root.error("expected 1 to \(Limits.services) services under the key 'services'")
        }
        let names = all.map(\.key)
        if let unknown = named.first(where: { !names.contains($0) }) {
            throw Place().error(
                "there is no service '\(unknown)'" + Suggestion.question(unknown, among: names))
        }
        let own = { (node: Node) in try node.items("profiles").map { try $0.text() } }
        let enabled = Set(
            try profiles + all.filter { named.contains($0.key) }.flatMap { try own($0.value) })
        var services: [Service] = []
        for (name, node) in all {
            let wanted = try own(node)
            if wanted.isEmpty || enabled.contains("*") || !enabled.isDisjoint(with: wanted) {
                services.append(try Service(name, ServiceSelection.completed(node, name, loader)))
            } else {
                inactive.append(name)
            }
        }
        if services.isEmpty {
            loader.messages.warn(
                "every service has a profile that is not active; add --profile", at: root.place)
        }
        try ServiceSelection.checkNames(services)
        let found = services
        let unlinked = Dictionary(uniqueKeysWithValues: found.map { ($0.name, $0) })
        for index in services.indices {
            try services[index].link(
                to: found, byName: unlinked, inactive: inactive, loader.messages)
        }
        let byName = Dictionary(uniqueKeysWithValues: services.map { ($0.name, $0) })
        for service in services { try add(service, byName, path: []) }
    }

    private static func checkNames(_ services: [Service]) throws {
        var owners: [String: String] = [:]
        for service in services {
            guard let other = owners.updateValue(service.name, forKey: service.label.lowercased())
            else {
                continue
            }
            throw service.node.error(
                "the services '\(other)' and '\(service.name)' have the same name in DNS; rename "
                    + "one"
            )
        }
    }

    private mutating func add(_ service: Service, _ all: [String: Service], path: [String]) throws {
        guard !added.contains(service.name) else { return }
        guard !path.contains(service.name) else {
            let circle = path.drop { $0 != service.name } + [service.name]
            throw (service.node["depends_on"] ?? service.node).error(
                "services depend on each other: \(circle.joined(separator: " -> ")); remove one "
                    + "dependency"
            )
        }
        for other in service.dependencies.compactMap({ all[$0.service] })
        where !added.contains(other.name) {
            try add(other, all, path: path + [service.name])
        }
        active.append(service)
        added.insert(service.name)
    }

    /// With the contents of `env_file` and `label_file`, and the values of variables that have
    /// none.
    private static func completed(_ node: Node, _ name: String, _ loader: Loader) throws -> Node {
        let variables = loader.scopes["services/\(name)"]?.variables ?? [:]
        var result = node.with(
            entries: try node.entries().filter { !["env_file", "label_file"].contains($0.key) })
        for (key, files) in [("environment", "env_file"), ("labels", "label_file")] {
            var values = try read(node.items(files), variables, loader)
            for (name, value) in try node.entries(key) {
                let inherited = value.isNull && key == "environment" ? variables[name] : nil
                values.set(name, inherited.map { value.variable(name, $0) } ?? value)
            }
            guard !values.entries.isEmpty else { continue }
            result.set(key, (node[key] ?? node).child(key, .map(values)))
        }
        for (key, limit) in Limits.entries {
            try result.update(key) { list in
                let unique = Merge.unique(try list.items())
                guard unique.count <= limit else {
                    throw list.error("'\(key)' has more than \(limit) entries")
                }
                return list.with(.list(unique))
            }
        }
        return result
    }

    private static func read(_ files: [Node], _ variables: [String: String], _ loader: Loader)
        throws
        -> Node.Mapping
    {
        var values = Node.Mapping()
        for file in files {
            if file.scalar == nil { try file.allow(["path", "required", "format"]) }
            let path = try file.scalar ?? file.text("path")
            if loader.workstation.kind(path) == .missing {
                if try file["required"]?.flag() == false { continue }
                throw file.error(
                    "'\(loader.workstation.display(path))' of '\(file.key)' does not exist; create "
                        + "it"
                )
            }
            let isRaw = try file["format"]?.choice(["raw"]) != nil
            let found = try loader.assignments(in: path, at: file.place, isRaw: isRaw) {
                values[$0]?.scalar ?? variables[$0]
            }
            for (name, value) in found { values.set(name, file.variable(name, value)) }
        }
        return values
    }
}
