internal import Base
internal import UnitFiles

/// A service's `x-martlet`: its domains and ports, its schedule, and options for its unit.
struct MartletOptions {
    /// A line of the unit, in the syntax of unit files.
    struct Option {
        var section: String
        var key: String
        var value: String
        var place: Place
    }

    private(set) var domains: [Domain] = []
    /// The ports of the ingress machines that lead to it.
    private(set) var ingressPorts: [IngressPort] = []
    /// The container's port, for the service's check and for domains that name none.
    private(set) var port: UInt16?
    private(set) var options: [Option] = []
    /// Where `auto_update` is turned on. It is not in the unit, so a change restarts nothing.
    private(set) var autoUpdate: Place?

    private static let sections = ["Unit", "Container", "Service", "X-Service", "X-Martlet"]
    private static let dataPolicies = ["Backup", "Standby"]
    /// Options that the Compose file has another way to set.
    private static let reserved = [
        "X-Martlet.Count": "set 'replicas' in 'deploy'",
        "X-Martlet.File": "use 'configs' or 'volumes'",
        "X-Martlet.Image": "set 'image'",
        "X-Martlet.Namespace": "it is the project's name",
        "X-Network.Network": "set 'networks'",
        "X-Network.Internal": "set 'internal' on its networks",
        "Container.ContainerName": "set 'container_name'",
        "Service.ExecStart": "set 'command'",
    ]

    init(_ node: Node?) throws {
        let names = SchedulingOption.all.map(\.name)
        for (key, value) in try node?.entries() ?? [] {
            let matching = { (known: [String]) in
                known.first { $0.lowercased() == key.lowercased().filter { $0 != "_" } }
            }
            if key == "domains" {
                domains = try (value.scalar == nil ? value.items() : [value]).map(Domain.init)
            } else if key == "ports" {
                ingressPorts = try (value.scalar == nil ? value.items() : [value]).map(
                    IngressPort.init)
            } else if key == "port" {
                port = UInt16(try value.integer(1...65_535))
            } else if matching(["AutoUpdate"]) != nil {
                autoUpdate = try value.flag() ? value.place : nil
            } else if let section = matching(MartletOptions.sections) {
                for (key, value) in try value.entries() { try add(section, key, value) }
            } else if let option = SchedulingOption.all.first(where: { matching([$0.name]) != nil })
            {
                try add(option.section, option.name, value)
            } else {
                let known =
                    ["domains", "port", "ports", "schedule", "auto_update"]
                    + MartletOptions.sections + names
                let advice = Suggestion.question(key, among: known)
                throw value.error(
                    "unknown key '\(key)' in 'x-martlet'"
                        + (advice.isEmpty
                            ? "; expected domains, port, ports, schedule, a unit option or a section"
                            : advice))
            }
        }
    }

    /// A volume's options apply to each service that mounts it.
    init(ofVolume node: Node?) throws {
        for (key, value) in try node?.entries() ?? []
        where !["standby", "backup"].contains(key.lowercased()) {
            throw value.error(
                "unknown key '\(key)' in a volume's 'x-martlet'; expected standby or backup")
        }
        try self.init(node)
    }

    private mutating func add(_ section: String, _ key: String, _ node: Node) throws {
        if let remedy = MartletOptions.reserved["\(section).\(key)"] {
            throw node.error("'\(key)' cannot be set in 'x-martlet': \(remedy)")
        }
        guard key.isWord(with: "._-") else {
            throw node.error("invalid option '\(key)' in 'x-martlet'")
        }
        for item in node.list ?? [node] {
            var value = try MartletOptions.text(of: item, key).trimmed
            guard !value.unicodeScalars.contains(where: { $0 < " " }),
                value.unicodeScalars.last != "\\"
            else {
                throw item.invalid(expected: "one line, without a final backslash")
            }
            if ["X-Martlet", LifecycleOptions.section, UnitNetworks.section].contains(section) {
                value = try MartletOptions.translated(key, value, item)
            }
            options.append(Option(section: section, key: key, value: value, place: item.place))
        }
    }

    /// The parameters of a policy may be a map.
    private static func text(of node: Node, _ key: String) throws -> String {
        guard dataPolicies.contains(key), node.mapping != nil else { return try node.text() }
        return try node.entries().map { "\($0.key)=\(try $0.value.text())" }.joined(separator: " ")
    }

    private static func translated(_ key: String, _ value: String, _ node: Node) throws -> String {
        if key == "Update", value.contains("revert") {
            throw node.error(
                "'revert' cannot be set in 'x-martlet': a failed update reverts the whole project")
        }
        if dataPolicies.contains(key) { return PolicySpelling.canonical(value) }
        if key == "Schedule" { return CronSchedule(cron: value)?.calendar ?? value }
        if key == "BackupCommand" { return value.replacing("%", with: "%%") }
        return ["true": "yes", "false": "no"][value] ?? value
    }

    /// Each machine has its own copy of a global service's volumes, so a run must not claim one.
    func forOneOff(isGlobal: Bool, at place: Place) -> MartletOptions {
        var kept = self
        (kept.domains, kept.options) = ([], options.filter(\.appliesToOneOff))
        kept.ingressPorts = []
        if isGlobal {
            kept.options.append(
                Option(section: "X-Martlet", key: "Ephemeral", value: "yes", place: place))
        }
        return kept
    }

    /// The last value of an option of `[X-Martlet]`.
    func value(_ key: String) -> String? {
        options.last { $0.section == "X-Martlet" && $0.key == key }?.value
    }

    /// Whether the ingress sends clients to it.
    var usesIngress: Bool { !domains.isEmpty || !ingressPorts.isEmpty }

    func isOn(_ key: String) -> Bool { value(key)?.lowercased() == "yes" }
    var isScheduled: Bool { value("Schedule")?.isEmpty == false }
}
