internal import CloudConfig

/// A key of network settings that becomes one line for systemd-networkd.
struct NetworkOption {
    enum Value {
        case number, truth, address, addresses, prefix, hostName
        /// A number has this unit, unless `ms` or `s` follows it.
        case time(String)
        /// The kernel also takes a word's position in the list.
        case choice([String])
    }

    let setting: String
    let value: Value
    /// Its names in netplan, and in the kernel or ifupdown.
    let keys: [String]

    private init(_ setting: String, _ value: Value, _ keys: String...) {
        (self.setting, self.value, self.keys) = (setting, value, keys)
    }

    private static let bondModes = [
        "balance-rr", "active-backup", "balance-xor", "broadcast", "802.3ad", "balance-tlb",
        "balance-alb",
    ]
    private static let hashPolicies = ["layer2", "layer3+4", "layer2+3", "encap2+3", "encap3+4"]

    static let bond: [NetworkOption] = [
        .init("Mode", .choice(bondModes), "mode"),
        .init("LACPTransmitRate", .choice(["slow", "fast"]), "lacp-rate"),
        .init("MIIMonitorSec", .time("ms"), "mii-monitor-interval", "miimon"),
        .init("MinLinks", .number, "min-links"),
        .init(
            "TransmitHashPolicy", .choice(hashPolicies), "transmit-hash-policy", "xmit-hash-policy"),
        .init("AdSelect", .choice(["stable", "bandwidth", "count"]), "ad-select"),
        .init("AllSlavesActive", .truth, "all-members-active", "all-slaves-active"),
        .init("ARPIntervalSec", .time("ms"), "arp-interval"),
        .init("ARPIPTargets", .addresses, "arp-ip-targets", "arp-ip-target"),
        .init("ARPValidate", .choice(["none", "active", "backup", "all"]), "arp-validate"),
        .init("ARPAllTargets", .choice(["any", "all"]), "arp-all-targets"),
        .init("UpDelaySec", .time("ms"), "up-delay", "updelay"),
        .init("DownDelaySec", .time("ms"), "down-delay", "downdelay"),
        .init(
            "FailOverMACPolicy", .choice(["none", "active", "follow"]), "fail-over-mac-policy",
            "fail-over-mac"),
        .init("GratuitousARP", .number, "gratuitous-arp", "num-grat-arp"),
        .init(
            "PrimaryReselectPolicy", .choice(["always", "better", "failure"]),
            "primary-reselect-policy", "primary-reselect"),
    ]

    static let bridge: [NetworkOption] = [
        .init("STP", .truth, "stp"),
        .init("Priority", .number, "priority", "bridgeprio"),
        .init("AgeingTimeSec", .time(""), "ageing-time", "aging-time", "ageing"),
        .init("ForwardDelaySec", .time(""), "forward-delay", "fd"),
        .init("HelloTimeSec", .time(""), "hello-time", "hello"),
        .init("MaxAgeSec", .time(""), "max-age", "maxage"),
    ]

    static let dhcp6: [NetworkOption] = [
        .init("UseDNS", .truth, "use-dns"), .init("UseNTP", .truth, "use-ntp"),
        .init("UseDomains", .choice(["no", "yes", "false", "true", "route"]), "use-domains"),
        .init("SendHostname", .truth, "send-hostname"), .init("Hostname", .hostName, "hostname"),
    ]

    static let dhcp4: [NetworkOption] =
        dhcp6 + [
            .init("UseMTU", .truth, "use-mtu"), .init("UseRoutes", .truth, "use-routes"),
            .init("RouteMetric", .number, "route-metric"),
        ]

    static let route: [NetworkOption] = [
        .init("PreferredSource", .address, "from"), .init("Table", .number, "table"),
        .init("MTUBytes", .number, "mtu"), .init("GatewayOnLink", .truth, "on-link", "onlink"),
        .init("Scope", .choice(["global", "link", "host"]), "scope"),
        .init("Type", .choice(["unicast", "unreachable", "blackhole", "prohibit"]), "type"),
    ]

    static let rule: [NetworkOption] = [
        .init("From", .prefix, "from"), .init("To", .prefix, "to"),
        .init("Table", .number, "table"),
        .init("Priority", .number, "priority"), .init("FirewallMark", .number, "mark"),
        .init("TypeOfService", .number, "type-of-service"),
    ]

    /// `bond_xmit_hash_policy` and `bond-xmit-hash-policy` both mean `xmit-hash-policy`.
    static func plain(_ key: String) -> String {
        String(key.replacing("_", with: "-").trimmingPrefix("bond-").trimmingPrefix("bridge-"))
    }

    fileprivate func text(of field: Field, in parent: Field) throws(Diagnostic) -> String {
        switch value {
        case .number: return "\(try field.number())"
        case .truth: return try field.isOn() ? "yes" : "no"
        case .address: return try field.address().text
        case .prefix: return try field.prefix().text
        case .hostName: return try field.parse("a host name") { Names.isHostName($0) ? $0 : nil }
        case .addresses:
            return try parent.words(field.key, "an IP address") { AddressLiteral($0)?.text }
                .joined(separator: " ")
        case .time(let unit):
            return try field.parse("a time, such as 100 or 100ms") { text -> String? in
                let digits = text.prefix(while: \.isNumber)
                let suffix = text[digits.endIndex...]
                guard UInt32(digits) != nil, ["", "ms", "s"].contains(suffix) else { return nil }
                return suffix.isEmpty ? text + unit : text
            }
        case .choice(let words):
            if let index = field.text.flatMap({ Int($0) }), words.indices.contains(index) {
                return words[index]
            }
            return try field.choice(words)
        }
    }
}

extension NetworkSettings {
    /// The lines for the keys of `field`. It warns of those that are neither in `table` nor `others`.
    mutating func options(_ table: [NetworkOption], in field: Field?, others: [String] = [])
        throws(Diagnostic) -> [String]
    {
        guard let field = try field?.mapping() else { return [] }
        var (lines, known) = ([String](), others + table.flatMap(\.keys))
        for entry in field.entries {
            let key = NetworkOption.plain(entry.key)
            if known.contains(key) { known.append(entry.key) }
            guard let option = table.first(where: { $0.keys.contains(key) }), !others.contains(key)
            else { continue }
            lines.append("\(option.setting)=\(try option.text(of: entry, in: field))")
        }
        warnOfKeys(in: field, beyond: known)
        return lines
    }

    mutating func readParameters(_ field: Field?, into link: inout Link, others: [String] = [])
        throws(Diagnostic)
    {
        let table = link.kind == .bond ? NetworkOption.bond : NetworkOption.bridge
        link.options = try options(table, in: field, others: others + ["primary", "slaves"])
        link.primary = field?.entries.first { NetworkOption.plain($0.key) == "primary" }?.text
    }
}
