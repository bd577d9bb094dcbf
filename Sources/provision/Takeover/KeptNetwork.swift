internal import Base
internal import ClusterModel
internal import EventLoop
internal import Join
internal import NetworkModel

/// A machine's network cards, with the bonds, bridges and VLANs on them, as `ip -json` shows them.
struct KeptNetwork {
    private let links: [JSON]
    private let routes: [(route: JSON, isIPv4: Bool)]
    private let report: HostReport

    /// Without a default route of its own, DHCP must not give a card the preferred one.
    private static let lastMetric: Int64 = 2_048

    init(_ report: HostReport) {
        let all = report.json("links")?.items ?? []
        var kept = all.filter { $0["link_type"]?.text == "ether" && $0.kind == nil }
        // In a container, the card is one end of a pair.
        kept += all.filter { $0.kind == "veth" && $0["master"] == nil }
        // A bridge may be on a VLAN, which is on a bond.
        for _ in 0..<3 {
            kept += all.filter { link in
                !kept.contains(link) && kept.contains { KeptNetwork.carries($0, link) }
            }
        }
        (links, self.report) = (kept, report)
        routes = [("routes4", true), ("routes6", false)].flatMap { name, isIPv4 in
            (report.json(name)?.items ?? []).map { (route: $0, isIPv4: isIPv4) }
        }
    }

    private static func carries(_ lower: JSON, _ upper: JSON) -> Bool {
        switch upper.kind {
        case "bond", "bridge": lower["master"] == upper["ifname"]
        case "vlan": upper["link"] == lower["ifname"]
        default: false
        }
    }

    // MARK: Facts

    /// A private address beside a public one often serves only the provider, and so comes later.
    var addresses: [String] {
        let all = links.map { $0.addresses.compactMap { $0["local"]?.text } }
        let isPublic = { (link: [String]) in link.contains { !$0.isPrivateAddress } }
        return (all.filter { !isPublic($0) } + all.filter(isPublic)).flatMap { $0 }
    }

    /// The cards whose drivers the new system needs.
    var cards: [String] { used.filter { $0.kind == nil }.map(\.name) }

    var mtu: Int64 { used.compactMap { $0["mtu"]?.integer }.min() ?? 1_500 }

    /// The IPv4 networks that the containers' range must stay clear of.
    var ranges: [AddressRange] {
        let names = links.map(\.name)
        let targets = routes.filter { names.contains($0.route["dev"]?.text ?? "") }
            .compactMap { $0.route["dst"]?.text }
        return (targets + addresses).compactMap { AddressRange($0) ?? AddressRange($0 + "/32") }
            .filter { $0.prefixLength >= 8 }
    }

    /// The links with an address, and those below them.
    private var used: [JSON] {
        var found = links.filter { !$0.addresses.isEmpty }
        for _ in 0..<3 {
            found += links.filter { link in
                !found.contains(link) && found.contains { KeptNetwork.carries(link, $0) }
            }
        }
        return found
    }

    // MARK: Settings

    /// Version 2 of cloud-init's `network-config`. Cards are found by their MAC address.
    var settings: JSON {
        let kinds = [
            ("ethernets", nil), ("bonds", "bond"), ("bridges", "bridge"), ("vlans", "vlan"),
        ]
        let sections = kinds.map { section, kind in
            let entries = used.filter { $0.kind == kind }.map {
                JSON.Member($0.name, .object(device($0) + addressing($0)))
            }
            return JSON.Member(section, .object(entries))
        }
        return .object(
            [.init("version", .integer(2))] + sections.filter { $0.value != .object([]) })
    }

    private func device(_ link: JSON) -> [JSON.Member] {
        let data = link["linkinfo"]?["info_data"]
        let ports = JSON.strings(used.filter { KeptNetwork.carries($0, link) }.map(\.name))
        let mtu = members(["mtu": link["mtu"] == .integer(1_500) ? nil : link["mtu"]])
        switch link.kind {
        case "vlan": return members(["id": data?["id"], "link": link["link"]]) + mtu
        case "bond":
            let isLACP = data?["mode"]?.text == "802.3ad"
            let parameters = members([
                "mode": data?["mode"], "mii-monitor-interval": data?["miimon"],
                "transmit-hash-policy": data?["xmit_hash_policy"],
                "lacp-rate": isLACP ? data?["ad_lacp_rate"] : nil,
            ])
            return members([
                "interfaces": ports, "macaddress": link["address"],
                "parameters": .object(parameters),
            ]) + mtu
        case "bridge": return members(["interfaces": ports, "macaddress": link["address"]]) + mtu
        default:
            let permanent = link["permaddr"] ?? link["address"]
            let isChanged = link["master"] == nil && permanent != link["address"]
            return members([
                "match": .object(members(["macaddress": permanent])),
                "macaddress": isChanged ? link["address"] : nil,
            ]) + mtu
        }
    }

    private func addressing(_ link: JSON) -> [JSON.Member] {
        guard !link.addresses.isEmpty else { return [] }
        let own = routes.filter { $0.route["dev"] == link["ifname"] }
        let leased = link.addresses.filter { $0["dynamic"]?.isTrue == true }
        let hasDHCP = leased.contains { $0["family"]?.text == "inet" }
        let automatic = leased.filter { $0["family"]?.text == "inet6" }
        // Another system derives other IPv6 addresses from the same advertisement.
        let fixed = link.addresses.filter {
            !leased.contains($0) || automatic.contains($0) && $0["local"]?.text == report.sshAddress
        }
        let standard = own.first { $0.isIPv4 && $0.route["dst"]?.text == "default" }?.route
        let metric = standard.map { $0["metric"]?.integer ?? 0 } ?? KeptNetwork.lastMetric
        let isAdvertised = own.contains { $0.route["protocol"]?.text == "ra" }
        return members([
            "dhcp4": .bool(hasDHCP),
            "dhcp4-overrides": hasDHCP ? JSON(["route-metric": .integer(metric)]) : nil,
            "dhcp6": .bool(automatic.contains { $0["prefixlen"] == .integer(128) }),
            "accept-ra": .bool(isAdvertised || !automatic.isEmpty),
            "addresses": .strings(fixed.map(KeptNetwork.prefix)),
            "routes": .array(own.compactMap { route($0.route, $0.isIPv4, hasDHCP: hasDHCP) }),
            "nameservers": resolver,
        ])
    }

    /// The prefix of a point-to-point address belongs to its peer, which a route leads to.
    private static func prefix(_ address: JSON) -> String {
        let length = address["address"] == nil ? address["prefixlen"]?.integer : nil
        return (address["local"]?.text ?? "") + (length.map { "/\($0)" } ?? "")
    }

    /// Nil for a route that the new system gets by itself. dhclient does not mark its own.
    private func route(_ route: JSON, _ isIPv4: Bool, hasDHCP: Bool) -> JSON? {
        let source = route["protocol"]?.text ?? "boot"
        guard let target = route["dst"]?.text, ["boot", "static"].contains(source),
            [nil, "unicast"].contains(route["type"]?.text),
            !(hasDHCP && isIPv4 && source == "boot" && target == "default")
        else { return nil }
        let gateway = route["gateway"] ?? route["via"]?["host"]
        let everything = isIPv4 ? "0.0.0.0/0" : "::/0"
        return .object(
            members([
                "to": .string(target == "default" ? everything : target), "via": gateway,
                "metric": route["metric"], "from": hasDHCP ? nil : route["prefsrc"],
                "on-link": gateway != nil && hasDHCP && isIPv4 ? .bool(true) : nil,
                "scope": gateway == nil && isIPv4 ? .string("link") : nil,
            ]))
    }

    private var resolver: JSON {
        let rows = report.facts.rows("resolver")
        let servers = rows.filter { $0.first == "nameserver" }
            .compactMap { $0.dropFirst().first.flatMap(Join.unicastAddress) }
        let domains = rows.filter { $0.first != "nameserver" }.flatMap { $0.dropFirst() }.filter {
            $0 != "."
                && $0.allSatisfy {
                    $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0))
                }
        }
        return JSON([
            "addresses": .strings(servers.withoutRepeats),
            "search": .strings(domains.withoutRepeats),
        ])
    }

    private func members(_ pairs: KeyValuePairs<String, JSON?>) -> [JSON.Member] {
        pairs.compactMap { name, value in value.map { JSON.Member(name, $0) } }
    }
}

/// A link in the output of `ip -json -details address`.
extension JSON {
    fileprivate var name: String { self["ifname"]?.text ?? "" }
    /// Nil for a card.
    fileprivate var kind: String? { self["linkinfo"]?["info_kind"]?.text }

    /// A floating address of the ingress is not the machine's own.
    fileprivate var addresses: [JSON] {
        (self["addr_info"]?.items ?? []).filter {
            $0["scope"]?.text == "global" && $0["temporary"]?.isTrue != true
                && $0["label"]?.text?.hasSuffix(":vip") != true
        }
    }
}

extension String {
    /// Whether this IP address is of a range that the internet does not route.
    var isPrivateAddress: Bool { IPAddress(self)?.isPrivate == true }

    var isIPv6Address: Bool { contains(":") }
}
