internal import NetworkModel
internal import UnitFiles

/// The names and addresses that the services of a project have, or give each other.
struct ProjectNames {
    /// In lower case.
    private(set) var labels: Set<String> = []
    /// The hosts that the ingress serves for the project, in lower case.
    private(set) var hosts: Set<String> = []
    /// The aliases of `links`, by the service that they lead to.
    private(set) var links: [String: [Node]] = [:]
    /// The service's label for each `ipv4_address`.
    private(set) var fixedAddresses: [String: String] = [:]

    init(_ services: [Service]) throws {
        for service in services {
            labels.insert(service.label.lowercased())
            hosts.formUnion(service.options.domains.map { $0.rule.fields("/")[0].lowercased() })
            for link in try service.node.items("links") {
                let parts = try link.text().fields(":")
                if parts.count == 2 {
                    links[parts[0], default: []].append(link.with(text: parts[1]))
                }
            }
            for (_, network) in try service.node.entries("networks") {
                guard let address = network["ipv4_address"]?.scalar else { continue }
                fixedAddresses[address] = service.label
            }
        }
    }

    /// Why the name cannot be an alias; nil if it can.
    fileprivate func objection(to alias: Alias) -> String? {
        let name = alias.name.lowercased()
        guard name.utf8.count <= Limits.domainName, name.fields(".").allSatisfy(Service.isLabel)
        else { return "is not a name of DNS" }
        if labels.contains(alias.serviceName.lowercased()) { return "is another service's name" }
        if hosts.contains(name) { return "leads to the ingress" }
        let reserved = [".martlet", ".skydns.local", ".cluster.local"].first { name.hasSuffix($0) }
        return reserved.map { "is in the cluster's own domain '\($0.dropFirst())'" }
    }
}

/// Another name by which Docker would let services reach a service.
struct Alias {
    let name: String
    let node: Node

    /// The name that it is registered under.
    var serviceName: String { name.contains(".") ? ServiceID.name(forDotted: name) : name }
}

extension ServiceConverter {
    func aliases() throws -> [Alias] {
        var found =
            [node.child("", .text(service.name))]
            + ["container_name", "hostname"].compactMap { node[$0] }
        found += try node.entries("networks").flatMap { try $0.value.items("aliases") }
        found += context.names.links[service.name] ?? []
        var seen: Set = ["", service.label.lowercased()]
        return try found.map { Alias(name: try $0.text(), node: $0) }.filter { alias in
            guard seen.insert(alias.serviceName.lowercased()).inserted else { return false }
            guard let reason = context.names.objection(to: alias) else { return true }
            if project.active.count > 1 {
                warn(
                    "others reach it as '\(service.label)', but not as '\(alias.name)', which "
                        + reason, alias.node)
            }
            return false
        }.sorted { $0.name < $1.name }
    }
}
