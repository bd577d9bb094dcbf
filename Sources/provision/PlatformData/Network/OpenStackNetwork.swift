internal import CloudConfig

/// OpenStack's `network_data.json`.
extension NetworkSettings {
    private static let networkTypes = [
        "ipv4", "ipv6", "ipv4_dhcp", "ipv6_dhcp", "ipv6_slaac", "ipv6_dhcpv6-stateless",
        "ipv6_dhcpv6-stateful",
    ]

    init(openStack document: Field) throws(Diagnostic) {
        self.init()
        let items = try document.list("links")
        let names = try NetworkSettings.names(of: items)
        for item in items { try add(link(item, names), from: item) }
        for network in try document.list("networks") {
            let index = try network.required("link").parse("the ID of a link") {
                names[$0].flatMap(self.index(of:))
            }
            var link = self[index]
            let type = try network.required("type").choice(NetworkSettings.networkTypes)
            try readSubnet(network, type: type, addressKey: "ip_address", into: &link)
            if type == "ipv6" { link.acceptsAdvertisements = link.acceptsAdvertisements ?? false }
            try link.resolver.readServices(of: network)
            self[index] = link
        }
        try resolver.readServices(of: document)
    }

    /// An ID may be a UUID, so links get names such as `eth0`, `bond0` and `bond0.100`.
    private static func names(of items: [Field]) throws(Diagnostic) -> [String: String] {
        var names: [String: String] = [:]
        for (kind, stem) in [(Link.Kind.card, "eth"), (.bond, "bond")] {
            for (number, item) in items.filter({ $0.linkKind == kind }).enumerated() {
                names[try item.required("id").string()] = stem + "\(number)"
            }
        }
        for item in items where item.linkKind == .vlan {
            let parent = try item.required("vlan_link").parse("the ID of a link") { names[$0] }
            names[try item.required("id").string()] =
                "\(parent).\(try item.required("vlan_id").vlanID())"
        }
        return names
    }

    private mutating func link(_ item: Field, _ names: [String: String]) throws(Diagnostic) -> Link
    {
        let name = { (field: Field) throws(Diagnostic) -> String in
            try field.parse("the ID of a link") { names[$0] }
        }
        var link = Link(name: try name(item.required("id")), kind: item.linkKind)
        link.mtu = try item["mtu"]?.mtu()
        switch link.kind {
        case .card, .bridge:
            link.match.macAddress = try item.required("ethernet_mac_address").macAddress()
        case .vlan:
            link.macAddress = try item["vlan_mac_address"]?.macAddress()
            link.lower = [try name(item.required("vlan_link"))]
            link.options = ["Id=\(try item.required("vlan_id").vlanID())"]
        case .bond:
            link.macAddress = try item["ethernet_mac_address"]?.macAddress()
            for port in try item.list("bond_links") { link.lower.append(try name(port)) }
            try readParameters(
                item, into: &link,
                others: ["id", "name", "type", "mtu", "vif-id", "links", "ethernet-mac-address"])
        }
        return link
    }
}

extension Field {
    /// The other types, even `bridge`, tell how the hypervisor connects a card.
    fileprivate var linkKind: Link.Kind {
        ["bond": .bond, "vlan": .vlan][self["type"]?.text ?? ""] ?? .card
    }
}

extension Resolver {
    fileprivate mutating func readServices(of field: Field) throws(Diagnostic) {
        for service in try field.list("services") where service["type"]?.text == "dns" {
            try read(service, servers: "address")
        }
    }
}
