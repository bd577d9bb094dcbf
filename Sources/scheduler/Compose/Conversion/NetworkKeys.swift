internal import Base
internal import UnitFiles

/// An entry of `ports` or `expose`.
struct PortMapping {
    var container: PortRange
    /// Nil if it is not published, or Docker would choose the port.
    var host: PortRange?
    /// Nil for all addresses.
    var address: String?
    /// The entry names all addresses, as "0.0.0.0:25:25" does.
    var isForAll = false
    var node: Node

    var isLoopback: Bool { address == "::1" || address?.hasPrefix("127.") == true }

    /// Whether the entry says that the internet is to reach it.
    var isPublic: Bool {
        isForAll || !isLoopback && address.flatMap { IPAddress($0) }?.isPrivate == false
    }

    init(port node: Node) throws {
        try node.allow([
            "target", "published", "host_ip", "protocol", "mode", "name", "app_protocol",
        ])
        let transport = try node["protocol"]?.choice(["tcp", "udp"]) ?? "tcp"
        self.node = node
        container = try PortMapping.range("\(node.text("target"))/\(transport)", node)
        if let published = try node["published"]?.text(), !["", "0"].contains(published) {
            host = try PortMapping.range("\(published)/\(transport)", node)
        }
        address = try node["host_ip"]?.text()
        isForAll = ["0.0.0.0", "::"].contains(address)
        if isForAll || address == "" { address = nil }
        if let address,
            !address.unicodeScalars.allSatisfy({
                $0.properties.isASCIIHexDigit || $0.isOne(of: ".:")
            })
        {
            throw node.error("invalid address '\(address)' in 'ports': expected an IP address")
        }
        if let host, container.numbers.count > 1, host.numbers.count != container.numbers.count {
            throw node.error(
                "the ranges \(host.span) and \(container.span) in 'ports' differ in length")
        }
    }

    /// Compose lets `expose` have the form of `ports`, of which only the container's port counts.
    init(exposed node: Node) throws {
        self.node = node
        container = try PortMapping.range(node.text().fields(":").last ?? "", node)
    }

    private static func range(_ text: String, _ node: Node) throws -> PortRange {
        do throws(UnitFault) {
            return try PortRange(text)
        } catch {
            throw node.error(error.message)
        }
    }
}

/// Ports, networks and the service's names.
extension ServiceConverter {
    private var networkMode: String { node["network_mode"]?.scalar ?? "" }
    var hasOwnNetwork: Bool {
        service.joined["network_mode"] == nil && !["host", "none"].contains(networkMode)
    }

    /// Returns all ports that the service declares.
    func convertPorts() throws -> [PortMapping] {
        var ports = try node.items("ports").map { try PortMapping(port: $0) }
        var published: Set<String> = []
        for (index, port) in ports.enumerated() {
            // The entry remains for Docker.
            if hasOwnNetwork,
                service.options.ingressPorts.contains(where: { $0.published == port.host })
            {
                ports[index].host = nil
                continue
            }
            if networkMode == "host" {
                if port.isPublic {
                    add("X-Martlet", "Public", "\(port.container)", port.node)
                } else if !port.isLoopback {
                    // podman does not get it; it only opens the firewall.
                    let ports = "\(port.container.span):\(port.container)"
                    add("Container", "PublishPort", ports, port.node)
                }
            } else if !hasOwnNetwork {
                throw fail(
                    "it has no network of its own; move 'ports' to the service that has",
                    at: port.node.place)
            } else if published.insert(
                "\(port.address ?? "") \(port.host?.span ?? "") \(port.container)"
            ).inserted {
                try publish(port)
            }
        }
        return try ports + node.items("expose").map { try PortMapping(exposed: $0) }
    }

    private func publish(_ port: PortMapping) throws {
        guard var host = port.host else {
            return warn(
                "port \(port.container.span) is not published, because the firewall opens only "
                    + "fixed ports; write "
                    + "'\(port.container.span):\(port.container.span)' for clients outside the "
                    + "cluster",
                port.node)
        }
        if host.numbers.count > port.container.numbers.count {
            host = PortRange(host.numbers.lowerBound, isUDP: host.isUDP)
            note(
                "port \(port.container.span) is published on \(host.span) of each machine that "
                    + "runs it",
                port.node)
        }
        if !host.isUDP, ["80", "443"].contains(host.span), !port.isLoopback {
            guard service.options.domains.isEmpty else {
                return note(
                    "port \(host.span) is not published, because the ingress serves its domains "
                        + "there",
                    port.node)
            }
            if project.active.contains(where: { !$0.options.domains.isEmpty }) {
                warn(
                    "port \(host.span) is also that of the ingress, which cannot serve the "
                        + "project's domains on this service's machine",
                    port.node)
            }
        }
        hasHostPort = true
        let address = port.address.map { $0.contains(":") ? "[\($0)]:" : "\($0):" } ?? ""
        add(
            "Container", "PublishPort",
            "\(address)\(host.span):\(port.container.span)\(host.isUDP ? "/udp" : "")", port.node)
        if port.isPublic {
            add("X-Martlet", "Public", host.isUDP ? "\(host)" : host.span, port.node)
        }
        if let address = port.address, !port.isLoopback {
            warn(
                "it can start only on the machine that has the address \(address); remove that, or "
                    + "add a placement constraint",
                port.node)
        }
    }

    func convertNetwork() throws {
        try convertNamespaces()
        for (_, network) in try node.entries("networks") {
            let ignored = [
                "ipv4_address", "ipv6_address", "link_local_ips", "mac_address", "driver_opts",
                "priority", "gw_priority", "interface_name",
            ]
            try network.allow(ignored + ["aliases"])
            ignore(
                ignored, of: network,
                "the cluster assigns addresses, and others reach the service by its name")
        }
        try convertMembership()
        try reportUsesOfFixedAddresses()
        guard service.joined["network_mode"] == nil else {
            return ignore(
                ["hostname", "extra_hosts", "dns", "dns_search", "dns_opt"], of: node,
                "it has another service's network")
        }
        for entry in try node.items("extra_hosts") {
            set(
                "AddHost", or: "--add-host",
                try entry.text().fields("=", maxSplits: 1).joined(separator: ":"), entry)
        }
        try set("DNS", or: "--dns", from: "dns")
        try set("DNSSearch", or: "--dns-search", from: "dns_search")
        try set("DNSOption", or: "--dns-option", from: "dns_opt")
        if let servers = node["dns"], hasOwnNetwork {
            note(
                "the servers in 'dns' come after the cluster's, which forwards other names", servers
            )
        }
        try convertLoopback()
        try convertHostNames()
    }

    private func reportUsesOfFixedAddresses() throws {
        let owners = context.names.fixedAddresses
        guard !owners.isEmpty else { return }
        let values =
            try node.entries("environment").map(\.value)
            + ["command", "dns", "extra_hosts"].flatMap { try node.items($0) }
        for value in values {
            for word in (value.scalar ?? "").unicodeScalars.split(whereSeparator: {
                !$0.isDigit && $0 != "."
            }) {
                guard let owner = owners[word.string] else { continue }
                warn(
                    "\(word.string) does not lead to '\(owner)' on a cluster; use that name "
                        + "instead",
                    value)
            }
        }
    }

    private func convertNamespaces() throws {
        for key in Service.namespaceKeys {
            guard let value = node[key] else { continue }
            var mode = try value.text()
            if let other = project.active.first(where: { $0.name == service.joined[key] }) {
                try join(other, value)
                mode = "container:\(project.name)_\(other.label)"
            }
            if key != "network_mode" {
                if !mode.isEmpty { pass("--\(key)=\(mode)", value) }
            } else if !hasOwnNetwork {
                add("Container", "Network", mode, value)
            } else if !["", "bridge", "default"].contains(mode) {
                ignore([key], of: node, "it is in the project's default network")
            }
        }
        guard networkMode == "host", let mode = node["network_mode"] else { return }
        hasHostPort = true
        warn(
            "on the machine's network, the firewall opens only its 'ports', and other services are "
                + "at SERVICE.\(project.name).svc.martlet, not at localhost", mode)
    }

    private func join(_ other: Service, _ value: Node) throws {
        guard !other.isJob,
            other.isGlobal ? service.isGlobal : other.replicas == 1 && !service.isGlobal
        else {
            throw fail(
                "'\(value.key)' needs exactly one running container of '\(other.name)' beside it; "
                    + "give that one replica",
                at: value.place)
        }
        let name = try unitName(of: other.label).description
        for key in ["BindsTo", "After"] { add("Unit", key, name, value) }
        if !service.isGlobal { add("X-Martlet", "MachineOf", name, value) }
    }

    /// The cluster's DNS gives the service's address, which takes no connection before the service
    /// is healthy. In Docker, a container finds its own address under its names, and checks and
    /// binds it.
    private func convertHostNames() throws {
        try set("HostName", or: "--hostname", from: "hostname")
        // A run is a client of its service, as in `run db psql -h db`.
        guard hasOwnNetwork, node["uts"] == nil, !service.isOneOff else { return }
        var hostName = node["hostname"]?.scalar ?? ""
        if hostName.isEmpty, try isTemplate(), !service.isJob {
            nameReplicas()
        } else if hostName.isEmpty, service.replicas <= 1, !service.isGlobal {
            hostName = service.label
            add("Container", "HostName", hostName, node)
        }
        let check =
            healthCheck["test"]?.list?.compactMap(\.scalar).joined(separator: " ") ?? ""
        let names = try ([service.label] + aliases().map(\.name)).filter {
            $0 != hostName && (!service.isGlobal || check.contains($0))
        }
        guard !names.isEmpty, !service.isJob else { return }
        // The agent overrides this on the container network.
        add("Service", "Environment", "\(UnitAddress.addressVariable)=127.0.0.1", node)
        for name in names {
            add("Container", "AddHost", "\(name):${\(UnitAddress.addressVariable)}", node)
        }
    }

    /// The first replica is "web" however many there are, and the others are "web-2" and so on. For
    /// the first, the later assignment replaces the earlier.
    private func nameReplicas() {
        let variable = UnitAddress.hostNameVariable
        let stem = service.label.prefix(Limits.name - "-10000".count)
        add("Service", "Environment", "\(variable)%i=\(stem)-%i", node)
        add("Service", "Environment", "\(variable)1=\(service.label)", node)
        add("Container", "HostName", "${\(variable)%i}", node)
    }
}
