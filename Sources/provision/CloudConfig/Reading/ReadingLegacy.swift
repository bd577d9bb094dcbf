internal import Base
internal import YAML

/// The settings of one section of Container Linux, such as `coreos.fleet`.
struct LegacySection {
    /// The line of its key.
    var line: Int
    /// The keys have underscores.
    var settings: [(key: String, value: String, line: Int)] = []

    subscript(key: String) -> String? { settings.last { $0.key == key }?.value }
    func line(of key: String) -> Int { settings.last { $0.key == key }?.line ?? line }
    /// The items of a comma-separated value.
    func list(_ key: String) -> [String] {
        (self[key] ?? "").split(separator: ",").map { Reader.trimmed(String($0)) }.filter {
            !$0.isEmpty
        }
    }
}

/// Reads the sections for the daemons of Container Linux as settings of ours. Apart from an unknown
/// address, nothing in them is an error.
extension Reader {
    static let legacySections = ["etcd", "etcd2", "fleet", "flannel", "locksmith", "update", "oem"]

    mutating func readLegacy(
        _ coreos: [String: YAML], parent: YAML?, into config: inout CloudConfig
    ) {
        var sections: [String: LegacySection] = [:]
        for name in Reader.legacySections {
            sections[name] = coreos[name].map {
                legacySection($0, name, line: parent?.line(of: name) ?? 0)
            }
        }
        for (name, unit, successor) in [
            ("etcd", "etcd", "martlet-store"), ("etcd2", "etcd2", "martlet-store"),
            ("fleet", "fleet", "martlet-scheduler"), ("locksmith", "locksmithd", "martlet-update"),
        ] {
            guard let section = sections[name] else { continue }
            note(section.line, "'\(name)' configures its successor, \(successor)")
            let isReplaced = config.units.contains {
                $0.name == "\(unit).service" && $0.content != nil
            }
            writeDropIn(section, for: unit, withSecrets: isReplaced)
        }
        readEtcd(sections["etcd2"] ?? sections["etcd"], fleet: sections["fleet"], into: &config)
        if let section = sections["fleet"] { readFleet(section) }
        if let section = sections["locksmith"] { readLocksmith(section) }
        if let section = sections["update"] { readUpdate(section) }
        if let section = sections["flannel"] { readFlannel(section) }
        if let section = sections["oem"] { readOEM(section) }
        config.usesLegacyDaemons =
            ["etcd", "etcd2", "fleet"].contains { sections[$0] != nil }
            || config.units.contains {
                LegacyUnits.needingCluster.contains($0.name) && $0.command == .start
            }
    }

    private mutating func legacySection(_ value: YAML, _ name: String, line: Int) -> LegacySection {
        var section = LegacySection(line: line)
        if !value.isMapping { warning(line, "'\(name)' is ignored: it must be a mapping") }
        for entry in (value.entries ?? []).prefix(Limits.items) where !entry.value.isNothing {
            let key = Reader.normalized(entry.key).lowercased()
            let parts = entry.value.items ?? [entry.value]
            let texts =
                parts.allSatisfy { $0.plain != nil && !$0.isBinary }
                ? parts.compactMap { text($0, key) } : nil
            guard let text = texts.map({ Reader.trimmed($0.joined(separator: ",")) }),
                Names.consists(key, ofAlphanumericsAnd: "_"),
                text.utf8.count <= 16 * Limits.setting,
                !text.unicodeScalars.contains(where: Diagnostic.isControl)
            else {
                warning(
                    entry.line,
                    "\(Reader.quotedKey(entry.key)) in '\(name)' is ignored: it must be one line")
                continue
            }
            if !text.isEmpty { section.settings.append((key, text, entry.line)) }
        }
        return section
    }

    /// As coreos-cloudinit wrote it. Every user can read a unit's environment, so secrets are left
    /// out unless the cloud-config brings its own unit, which needs them.
    private mutating func writeDropIn(_ section: LegacySection, for unit: String, withSecrets: Bool)
    {
        let prefix = ["etcd2": "ETCD", "locksmithd": "LOCKSMITHD"][unit] ?? unit.uppercased()
        let isSecret = { (key: String) in key.contains("password") || key == "discovery" }
        let lines = section.settings.filter {
            !$0.key.contains("password") && (withSecrets || !isSecret($0.key))
        }
        .map { key, value, _ in
            let name = key.hasPrefix("window_") ? "REBOOT_\(key)" : "\(prefix)_\(key)"
            let text = value.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
            return "Environment=\"\(name.uppercased())=\(text)\""
        }
        guard !lines.isEmpty else { return }
        generate(
            "/run/systemd/system/\(unit).service.d/20-cloudinit.conf", ["[Service]"] + lines,
            line: section.line)
    }

    /// Warns about the keys that are neither used nor without meaning here.
    mutating func warnAboutKeys(of section: LegacySection, _ name: String, known: String) {
        let keys = known.split(separator: " ").map(String.init)
        for (key, _, line) in section.settings where !keys.contains(key) {
            let hint = Suggestion.question(key, among: keys)
            warning(
                line,
                "\(Reader.quotedKey(key)) in '\(name)' has no equivalent and is ignored\(hint)")
        }
    }

    private mutating func readFleet(_ fleet: LegacySection) {
        warnAboutKeys(
            of: fleet, "fleet",
            known: "metadata public_ip etcd_servers etcd_request_timeout agent_ttl verbosity "
                + "engine_reconcile_interval")
        let labels = fleet.list("metadata").map {
            $0.split(separator: "=", maxSplits: 1).map { Reader.trimmed(String($0)) }
        }
        let valid = labels.filter { $0.count == 2 && !$0.contains("") }
        if valid.count < labels.count {
            warning(
                fleet.line(of: "metadata"),
                "an item of 'metadata' is ignored unless it is LABEL=VALUE")
        }
        set("label", of: .scheduler, to: valid.map { $0.joined(separator: "=") }, line: fleet.line)
        guard let address = fleet["public_ip"] else { return }
        guard Names.isAddress(address) else {
            return warning(
                fleet.line(of: "public_ip"), "'public_ip' is ignored: it is no IP address")
        }
        set("address", of: .discovery, to: [address], line: fleet.line)
    }

    private mutating func readLocksmith(_ locksmith: LegacySection) {
        warnAboutKeys(of: locksmith, "locksmith", known: "window_start window_length endpoint")
        guard locksmith["window_start"] != nil || locksmith["window_length"] != nil else { return }
        guard
            let window = Reader.window(
                locksmith["window_start"] ?? "", locksmith["window_length"] ?? "")
        else {
            return warning(
                locksmith.line,
                "the reboot window is ignored; write 'window_start: Thu 04:00' and 'window_length: 1h30m'"
            )
        }
        set("window", of: .update, to: [window], line: locksmith.line)
    }

    /// `start` is `[DAY] H:M`, and `length` is whole numbers with d, h, m or s.
    private static func window(_ start: String, _ length: String) -> String? {
        let words = start.lowercased().split(separator: " ")
        let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]
        let time = words.last?.split(separator: ":").map { UInt8($0) } ?? []
        guard words.count == 1 || words.count == 2 && days.contains(String(words[0].prefix(3))),
            time.count == 2, let hour = time[0], let minute = time[1], hour < 24, minute < 60
        else { return nil }
        var (rest, seconds) = (length[...], 0)
        while !rest.isEmpty {
            let digits = rest.prefix(while: \.isNumber)
            guard let count = UInt32(digits), let unit = rest[digits.endIndex...].first,
                let size = ["d": 86_400, "h": 3_600, "m": 60, "s": 1][unit]
            else { return nil }
            seconds += Int(count) * size
            rest = rest[digits.endIndex...].dropFirst()
        }
        guard (60...7 * 86_400).contains(seconds) else { return nil }
        let day = words.count == 2 ? "\(words[0].prefix(3)) " : ""
        return "\(day)\(hour):\(minute < 10 ? "0" : "")\(minute) \(seconds / 60)m"
    }

    private mutating func readUpdate(_ update: LegacySection) {
        warnAboutKeys(of: update, "update", known: "reboot_strategy group server")
        var lines: [String] = []
        if let group = update["group"] {
            lines.append("GROUP=\(group)")
            set("group", of: .update, to: [group], line: update.line)
        }
        if let written = update["reboot_strategy"] {
            let isOff = YAML.Plain(written) == .truth(false)
            let strategy = isOff ? "off" : written == "reboot" ? written : "etcd-lock"
            if !isOff, strategy != written {
                warning(
                    update.line(of: "reboot_strategy"),
                    "there is no reboot strategy \(quoted(written)); 'etcd-lock' is used in its place"
                )
            }
            lines.append("REBOOT_STRATEGY=\(strategy)")
            set("strategy", of: .update, to: [strategy], line: update.line)
        }
        if let server = update["server"], Reader.isWebURL(server) {
            if URLText.redacted(server) == server { lines.append("SERVER=\(server)") }
            set("server", of: .update, to: [server], line: update.line)
        } else if update["server"] != nil {
            warning(update.line(of: "server"), "'server' is ignored: it is no http or https URL")
        }
        if !lines.isEmpty { generate("/etc/coreos/update.conf", lines, line: update.line) }
    }

    private mutating func readFlannel(_ flannel: LegacySection) {
        let lines = flannel.settings.filter { !$0.key.contains("password") }.map {
            "FLANNELD_\($0.key == "interface" ? "IFACE" : $0.key.uppercased())=\($0.value)"
        }
        generatedFiles.append(
            CloudConfig.File(
                path: "/run/flannel/options.env",
                content: Array(lines.joined(separator: "\n").utf8),
                mode: 0o644, line: flannel.line))
    }

    private mutating func readOEM(_ oem: LegacySection) {
        let keys = ["id", "version_id", "name", "home_url", "bug_report_url"]
        warnAboutKeys(of: oem, "oem", known: keys.joined(separator: " "))
        guard oem["id"] != nil else { return warning(oem.line, "'oem' is ignored without 'id'") }
        let lines = keys.compactMap { key in
            oem[key].map { value in
                let isWord = Names.consists(value, ofAlphanumericsAnd: "._-")
                let escaped = value.map { "\"\\$`".contains($0) ? "\\\($0)" : "\($0)" }.joined()
                return "\(key.uppercased())=\(isWord ? value : "\"\(escaped)\"")"
            }
        }
        generate("/etc/oem-release", lines, line: oem.line)
    }
}
