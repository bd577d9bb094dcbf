internal import CloudConfig

/// Version 2 of cloud-init's `network-config`, which is a subset of netplan.
extension NetworkSettings {
    private static let sections: [(key: String, kind: Link.Kind, ownKeys: [String])] = [
        ("ethernets", .card, ["match", "set-name", "wakeonlan"]),
        ("bonds", .bond, ["interfaces", "parameters"]),
        ("bridges", .bridge, ["interfaces", "parameters"]), ("vlans", .vlan, ["id", "link"]),
    ]
    private static let deviceKeys = [
        "renderer", "dhcp4", "dhcp6", "dhcp4-overrides", "dhcp6-overrides", "dhcp-identifier",
        "accept-ra", "addresses", "gateway4", "gateway6", "nameservers", "routes", "routing-policy",
        "mtu", "macaddress", "optional",
    ]

    mutating func readVersion2(_ top: Field) throws(Diagnostic) {
        warnOfKeys(in: top, beyond: ["version", "renderer"] + NetworkSettings.sections.map(\.key))
        for (key, kind, ownKeys) in NetworkSettings.sections {
            for item in try top[key]?.mapping().entries ?? [] where item.key != "renderer" {
                warnOfKeys(in: try item.mapping(), beyond: NetworkSettings.deviceKeys + ownKeys)
                var link = try device(item, kind)
                try readAddresses(item, into: &link)
                try readRoutes(item, into: &link)
                try add(link, from: item)
            }
        }
    }

    private mutating func device(_ item: Field, _ kind: Link.Kind) throws(Diagnostic) -> Link {
        var link = Link(name: item.key, kind: kind)
        link.macAddress = try item["macaddress"]?.macAddress()
        link.mtu = try item["mtu"]?.mtu()
        link.isOptional = try item["optional"]?.isOn() ?? false
        switch kind {
        case .card:
            guard let match = try item["match"]?.mapping() else { break }
            warnOfKeys(in: match, beyond: ["macaddress", "name", "driver"])
            // Without its condition, the entry would match every card.
            for key in ["macaddress", "name", "driver"] { try match.refuseEmpty(key) }
            link.match.macAddress = try match["macaddress"]?.macAddress()
            link.match.name = match.entries.isEmpty ? "*" : try match["name"]?.pattern()
            for driver in try match.list("driver") {
                link.match.drivers.append(try driver.pattern())
            }
        case .vlan:
            link.lower = [try item.required("link").string()]
            link.options = ["Id=\(try item.required("id").vlanID())"]
        case .bond, .bridge:
            link.lower = item["interfaces"]?.strings ?? []
            try readParameters(item["parameters"], into: &link)
        }
        return link
    }

    private mutating func readAddresses(_ item: Field, into link: inout Link) throws(Diagnostic) {
        link.dhcp4 = try item["dhcp4"]?.isOn() ?? false
        link.dhcp6 = try item["dhcp6"]?.isOn() ?? false
        link.dhcp4Options = try options(NetworkOption.dhcp4, in: item["dhcp4-overrides"])
        link.dhcp6Options = try options(NetworkOption.dhcp6, in: item["dhcp6-overrides"])
        if let identifier = try item["dhcp-identifier"]?.choice(["mac", "duid"]) {
            link.dhcp4Options.append("ClientIdentifier=\(identifier)")
        }
        link.acceptsAdvertisements = try item["accept-ra"]?.isOn()
        for field in try item.list("addresses") { link.addresses.append(try address(field)) }
        guard let servers = item["nameservers"] else { return }
        warnOfKeys(in: servers, beyond: ["addresses", "search"])
        try link.resolver.read(servers, servers: "addresses", domains: "search")
    }

    private mutating func readRoutes(_ item: Field, into link: inout Link) throws(Diagnostic) {
        try link.addGateway(item["gateway4"])
        try link.addGateway(item["gateway6"])
        for field in try item.list("routes") {
            var route = try Route(
                to: field.required("to"), mask: nil, via: field["via"], metric: field["metric"])
            route.options = try options(
                NetworkOption.route, in: field, others: ["to", "via", "metric"])
            link.routes.append(route)
        }
        for field in try item.list("routing-policy") {
            link.rules.append(try options(NetworkOption.rule, in: field))
        }
    }
}
