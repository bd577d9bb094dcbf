package import CloudConfig

/// The files by systemd.network(5) and systemd.netdev(5) for a platform's network settings.
package struct NetworkdFiles: Equatable, Sendable {
    package static let directory = "/etc/systemd/network"
    /// They sort after the files of `ip=`, which start with 70, and before the image's `90-dhcp.network`.
    private static let prefix = "80-platform-"
    /// As in `90-dhcp.network`, so that a card keeps its lease.
    private static let dhcpDefaults = [
        "ClientIdentifier=mac", "UseDomains=yes", "UseMTU=yes", "UseHostname=no",
    ]

    /// The files to write, and then those to remove.
    package private(set) var entries: [Plan.Entry] = []
    package private(set) var findings: [Diagnostic] = []
    private var settings: NetworkSettings

    /// `existing` has the names in `directory`. Without `cards`, as in a directory tree, none is missed.
    package init(_ network: NetworkSettings?, cards: [NetworkCard], existing: [String]) {
        settings = network ?? NetworkSettings()
        settings.resolveNames(among: cards)
        if !cards.isEmpty { findings = settings.missingCards(among: cards) }
        for (index, link) in settings.links.enumerated() {
            let isPlain =
                link.name.utf8.count <= 64 && Names.consists(link.name, ofAlphanumericsAnd: "-_.")
            let stem = isPlain ? link.name : "card@\(index)"
            if link.kind != .card { add("\(stem).netdev", device(link)) }
            add("\(stem).network", sections(of: link))
        }
        let kept = Set(entries.map(\.path))
        for name in existing where name.hasPrefix(NetworkdFiles.prefix) && !name.hasSuffix(".d") {
            let path = "\(NetworkdFiles.directory)/\(name)"
            if !kept.contains(path) { entries.append(Plan.Entry(path: path, content: .absent)) }
        }
    }

    private typealias Section = (name: String, lines: [String])

    private mutating func add(_ name: String, _ sections: [Section]) {
        var text = "# From the platform's network settings. Each boot replaces this file.\n"
        for (name, lines) in sections where !lines.isEmpty {
            var seen: Set<String> = []
            text +=
                "\n[\(name)]\n"
                + lines.filter { seen.insert($0).inserted }.map { $0 + "\n" }.joined()
        }
        let path = "\(NetworkdFiles.directory)/\(NetworkdFiles.prefix)\(name)"
        entries.append(Plan.Entry(path: path, content: .file(Array(text.utf8), mode: 0o644)))
    }

    private func device(_ link: Link) -> [Section] {
        var lines = ["Name=\(link.name)", "Kind=\(link.kind.rawValue)"]
        lines += line("MACAddress", link.kind == .vlan ? link.macAddress : macAddress(of: link))
        let section = link.kind == .vlan ? "VLAN" : link.kind == .bond ? "Bond" : "Bridge"
        return [("NetDev", lines), (section, link.options)]
    }

    /// A bond or a bridge takes the address of its first port, because platforms drop unknown ones.
    private func macAddress(of link: Link) -> String? {
        link.macAddress ?? link.match.macAddress
            ?? link.lower.first.flatMap(settings.index(of:)).flatMap {
                macAddress(of: settings[$0])
            }
    }

    private func sections(of link: Link) -> [Section] {
        var properties = [
            "RequiredForOnline=\(link.isAddressed && !link.isOptional ? "routable" : "no")"
        ]
        properties += line("MTUBytes", link.mtu)
        properties += line("MACAddress", link.macAddress)
        var sections: [Section] = [
            ("Match", match(link)), ("Link", properties),
            ("Network", addressing(link) + stacking(link)),
        ]
        if link.dhcp4 { sections.append(("DHCPv4", dhcp4(link))) }
        if link.dhcp6 { sections.append(("DHCPv6", link.dhcp6Options)) }
        for route in link.routes { sections.append(("Route", lines(of: route, on: link))) }
        for rule in link.rules { sections.append(("RoutingPolicyRule", rule)) }
        return sections
    }

    /// A bond changes the address of its ports, and a VLAN has that of its card.
    private func match(_ link: Link) -> [String] {
        var lines =
            line("Name", link.match.name) + line("PermanentMACAddress", link.match.macAddress)
        lines += link.match.drivers.map { "Driver=\($0)" }
        return link.kind == .card ? lines + ["Type=ether", "Kind=!*"] : lines
    }

    private func addressing(_ link: Link) -> [String] {
        guard link.isAddressed else { return ["LinkLocalAddressing=no", "IPv6AcceptRA=no"] }
        var lines = [
            "DHCP=\(link.dhcp4 ? (link.dhcp6 ? "yes" : "ipv4") : (link.dhcp6 ? "ipv6" : "no"))"
        ]
        lines += line("IPv6AcceptRA", link.acceptsAdvertisements.map { $0 ? "yes" : "no" })
        lines += link.addresses.map { "Address=\($0.text)" }
        for resolver in [link.resolver, settings.resolver] {
            lines += resolver.servers.map { "DNS=\($0)" }
            lines += resolver.domains.map { "Domains=\($0)" }
        }
        return lines
    }

    private func stacking(_ link: Link) -> [String] {
        var lines = settings.links.filter { $0.kind == .vlan && $0.lower == [link.name] }
            .map { "VLAN=\($0.name)" }
        if link.kind != .card { lines.append("ConfigureWithoutCarrier=yes") }
        guard let master = settings.master(of: link) else { return lines }
        lines.append("\(master.kind == .bond ? "Bond" : "Bridge")=\(master.name)")
        return master.primary == link.name ? lines + ["PrimarySlave=yes"] : lines
    }

    /// Of two lines for one setting, the later counts.
    private func dhcp4(_ link: Link) -> [String] {
        NetworkdFiles.dhcpDefaults.filter { link.mtu == nil || $0 != "UseMTU=yes" }
            + link.dhcp4Options
    }

    private func lines(of route: Route, on link: Link) -> [String] {
        var lines =
            line("Destination", route.destination?.text) + line("Gateway", route.gateway?.text)
        // The kernel refuses a gateway outside the link's subnets, as beside a /32 address.
        if let gateway = route.gateway, !link.reaches(gateway), !gateway.text.hasPrefix("fe80:"),
            !(gateway.isIPv4 ? link.dhcp4 : link.dhcp6)
        {
            lines.append("GatewayOnLink=yes")
        }
        return lines + line("Metric", route.metric) + route.options
    }

    private func line(_ setting: String, _ value: (some CustomStringConvertible)?) -> [String] {
        value.map { ["\(setting)=\($0)"] } ?? []
    }
}
