internal import UnitFiles

/// `networks`, as the section `[X-Network]`.
extension ServiceConverter {
    /// A service that is only in the project's default network needs no section.
    func convertMembership() throws {
        let keys = try networkKeys(of: service)
        let definitions = keys.map { project.root["networks"]?.mapping?[$0] }
        var names: Set<String> = []
        for (key, definition) in zip(keys, definitions) {
            let name =
                try definition?.explicitName()
                ?? (definition?.isExternal() == true ? key : "\(project.name)_\(key)")
            guard UnitNetworks.isName(name) else {
                throw (definition ?? node).error(
                    "invalid network name '\(name)': use letters, digits, '_', '.' and '-'")
            }
            names.insert(name)
        }
        let origin = node["networks"] ?? node
        if names.sorted() != UnitNetworks(namespace: project.name).names {
            for name in names.sorted() { add(UnitNetworks.section, "Network", name, origin) }
        }
        guard hasOwnNetwork, !keys.isEmpty,
            try definitions.allSatisfy({ try $0?.flag("internal") == true })
        else { return }
        add(UnitNetworks.section, "Internal", "yes", origin)
        for port in try node.items("ports") {
            let mapping = try PortMapping(port: port)
            guard mapping.host != nil, !mapping.isLoopback else { continue }
            warn(
                "unlike in Docker, port \(mapping.container.span) is published although all its "
                    + "networks are internal", port)
        }
    }

    private func networkKeys(of service: Service) throws -> [String] {
        if let owner = project.active.first(where: { $0.name == service.joined["network_mode"] }) {
            return try networkKeys(of: owner)
        }
        guard service.node["network_mode"]?.scalar != "host" else {
            // Docker's containers reach such a service from every network.
            let own = try project.root.entries("networks").filter {
                try !$0.value.isExternal() && !$0.value.flag("internal")
            }
            return own.map(\.key) + ["default"]
        }
        let keys = try service.node.entries("networks").map(\.key)
        return keys.isEmpty || service.node["network_mode"] != nil ? ["default"] : keys
    }
}
