internal import CloudConfig

/// Version 1 of cloud-init's `network-config`, which Proxmox and Hetzner write.
extension NetworkSettings {
    private static let itemTypes = [
        "physical", "bond", "bridge", "vlan", "nameserver", "route", "loopback",
    ]
    private static let subnetTypes = [
        "static", "static6", "dhcp", "dhcp4", "dhcp6", "manual", "ipv6_slaac",
        "ipv6_dhcpv6-stateless", "ipv6_dhcpv6-stateful",
    ]
    private static let linkKeys = [
        "type", "id", "name", "mac_address", "mtu", "accept-ra", "subnets", "params",
        "bond_interfaces", "bridge_interfaces", "vlan_link", "vlan_id",
    ]
    private static let subnetKeys = [
        "type", "control", "address", "netmask", "prefix", "broadcast", "gateway", "metric",
        "routes",
        "dns_nameservers", "dns_search", "ipv4", "ipv6",
    ]

    mutating func readVersion1(_ top: Field) throws(Diagnostic) {
        _ = try top.required("config")
        var (nameServers, routes) = ([Field](), [Field]())
        for item in try top.list("config") {
            switch try item.required("type").choice(NetworkSettings.itemTypes) {
            case "nameserver": nameServers.append(item)
            case "route": routes.append(item)
            case "loopback": break
            case let type: try add(link(item, Link.Kind(rawValue: type) ?? .card), from: item)
            }
        }
        for item in nameServers { try addNameServers(item) }
        for item in routes { try addGlobalRoute(item) }
    }

    private mutating func link(_ item: Field, _ kind: Link.Kind) throws(Diagnostic) -> Link {
        warnOfKeys(in: item, beyond: NetworkSettings.linkKeys)
        var link = Link(name: try item.required("name").string(), kind: kind)
        link.macAddress = try item["mac_address"]?.macAddress()
        link.mtu = try item["mtu"]?.mtu()
        switch kind {
        case .card: link.match.macAddress = link.macAddress.take()
        case .vlan:
            link.lower = [try item.required("vlan_link").string()]
            link.options = ["Id=\(try item.required("vlan_id").vlanID())"]
        case .bond, .bridge:
            link.lower = try item.required("\(kind.rawValue)_interfaces").strings
            try readParameters(item["params"], into: &link)
        }
        for subnet in try item.list("subnets") {
            warnOfKeys(in: subnet, beyond: NetworkSettings.subnetKeys)
            let type = try subnet["type"]?.choice(NetworkSettings.subnetTypes) ?? "static"
            try readSubnet(subnet, type: type, addressKey: "address", into: &link)
        }
        link.acceptsAdvertisements = try item["accept-ra"]?.isOn() ?? link.acceptsAdvertisements
        return link
    }

    /// OpenStack's networks have the same form.
    mutating func readSubnet(
        _ subnet: Field, type: String, addressKey: String, into link: inout Link
    )
        throws(Diagnostic)
    {
        switch type {
        case "dhcp", "dhcp4", "ipv4_dhcp":
            link.dhcp4 = true
            if let metric = try subnet["metric"]?.number() {
                link.dhcp4Options = ["RouteMetric=\(metric)"]
            }
        case "dhcp6", "ipv6_dhcp": link.dhcp6 = true
        case "ipv6_dhcpv6-stateful", "ipv6_dhcpv6-stateless", "ipv6_slaac":
            // The router's advertisement says whether the DHCPv6 client starts.
            (link.dhcp6, link.acceptsAdvertisements) = (true, true)
        case "manual": return
        default:
            let mask = subnet["prefix"] ?? subnet["netmask"]
            link.addresses.append(try address(subnet.required(addressKey), mask: mask))
            try link.addGateway(subnet["gateway"], metric: subnet["metric"])
        }
        for item in try subnet.list("routes") { link.routes.append(try route(item)) }
        try link.resolver.read(subnet, servers: "dns_nameservers", domains: "dns_search")
    }

    private mutating func route(_ item: Field) throws(Diagnostic) -> Route {
        var route = try Route(
            to: item.required(item["destination"] == nil ? "network" : "destination"),
            mask: item["prefix"] ?? item["netmask"], via: item["gateway"], metric: item["metric"])
        route.options = try options(
            NetworkOption.route, in: item,
            others: [
                "type", "id", "network", "destination", "prefix", "netmask", "gateway", "metric",
                "services",
            ])
        return route
    }

    private mutating func addNameServers(_ item: Field) throws(Diagnostic) {
        warnOfKeys(in: item, beyond: ["type", "address", "search", "interface"])
        guard let interface = item["interface"] else {
            return try resolver.read(item, servers: "address", domains: "search")
        }
        let index = try interface.parse("an interface of this file", index(of:))
        try self[index].resolver.read(item, servers: "address", domains: "search")
    }

    /// systemd-networkd has routes only on links, so it goes to the one that reaches its gateway.
    private mutating func addGlobalRoute(_ item: Field) throws(Diagnostic) {
        let route = try route(item)
        let direct = route.gateway.flatMap { gateway in links.firstIndex { $0.reaches(gateway) } }
        let dynamic = links.firstIndex { $0.dhcp4 || $0.dhcp6 }
        guard let index = direct ?? dynamic ?? links.firstIndex(where: \.isAddressed) else {
            throw item.error("needs an interface with an address")
        }
        self[index].routes.append(route)
    }
}
