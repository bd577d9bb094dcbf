internal import YAML

/// Reads `martlet.cluster`.
extension Reader {
    /// The settings of martlet-store(8) that joining does not set itself.
    private static let storeOptions = [
        "election-ms", "heartbeat-ms", "snapshot-rate", "metrics-address", "slow-operation",
        "recording", "log-level", "audit", "highest-version", "quota", "auto-compaction-age",
        "auto-compaction-revisions", "repair", "scrub-rate", "write-buffer", "crl-file",
        "peer-crl-file", "unix-user", "socket-group",
    ]

    mutating func cluster(_ value: YAML) -> CloudConfig.Cluster? {
        // Folders of 66f1161e have `isolate`, which every new cluster is.
        let values = section(
            value, "martlet.cluster",
            keys: ["role", "members", "token", "ca-cert", "ca-key", "store-options", "isolate"])
        guard value.isMapping else { return nil }
        let role = role(values, line: value.line)
        let members = members(values["members"], line: value.line)
        let token = requiredText("token", of: values, in: "martlet.cluster", line: value.line)
            .flatMap { setting($0, "token", line: values["token"]?.line ?? value.line) }
        let certificate = pem(values["ca-cert"], "ca-cert")
        let key = pem(values["ca-key"], "ca-key")
        let options = storeOptions(values["store-options"])
        if role == .worker, let key {
            error(key.line, "a worker must not have 'ca-key'; remove it")
        }
        for name in role == .member ? ["ca-cert", "ca-key"] : [] where values[name] == nil {
            error(value.line, "'\(name)' is missing in 'martlet.cluster'")
        }

        guard let role, let token else { return nil }
        return CloudConfig.Cluster(
            role: role, members: members, token: token, caCertificate: certificate, caKey: key,
            storeOptions: options.map(\.value), storeOptionLines: options.map(\.line),
            line: value.line)
    }

    private mutating func role(_ values: [String: YAML], line: Int) -> CloudConfig.Cluster.Role? {
        guard let text = requiredText("role", of: values, in: "martlet.cluster", line: line) else {
            return nil
        }
        let role = CloudConfig.Cluster.Role(rawValue: text)
        if role == nil { error(values["role"]?.line ?? line, "'role' must be member or worker") }
        return role
    }

    private mutating func members(_ value: YAML?, line: Int) -> [CloudConfig.Member] {
        let items = list(value, "members")
        guard (1...Limits.members).contains(items.count) else {
            error(value?.line ?? line, "'members' must list 1 to \(Limits.members) addresses")
            return []
        }
        var members: [CloudConfig.Member] = []
        for item in items {
            guard let member = member(item) else { continue }
            if let other = members.first(where: member.conflicts) {
                error(
                    item.line, "the members '\(other)' and '\(member)' share a name or an address")
            }
            members.append(member)
        }
        return members
    }

    private mutating func member(_ item: YAML) -> CloudConfig.Member? {
        guard let text = text(item, "an item of members") else { return nil }
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            .map(String.init)
        guard let address = parts.last, Names.isAddress(address) else {
            error(
                item.line,
                "invalid member \(quoted(text)); use [NAME=]ADDRESS with an IP address and no port")
            return nil
        }
        let name = parts.count == 2 ? parts[0] : nil
        if let name, !isHostName(name, line: item.line) { return nil }
        return CloudConfig.Member(name: name, address: address)
    }

    private mutating func storeOptions(_ value: YAML?) -> [CloudConfig.Located<String>] {
        let values = section(value, "store-options", keys: Reader.storeOptions)
        return Reader.storeOptions.compactMap { key in
            guard let value = values[key], let text = text(value, key),
                let setting = setting(text, key, line: value.line)
            else { return nil }
            return CloudConfig.Located(value: "\(key)=\(setting)", line: value.line)
        }
    }

    /// A value that goes into provision.conf without quoting.
    private mutating func setting(_ text: String, _ name: String, line: Int) -> String? {
        let word = Reader.trimmed(text)
        guard (1...Limits.setting).contains(word.utf8.count),
            Names.consists(word, ofAlphanumericsAnd: "-_.:=+/@,[]~")
        else {
            error(
                line,
                "'\(name)' must be 1 to \(Limits.setting) letters, digits and '-_.:=+/@,[]~'")
            return nil
        }
        return word
    }

    private mutating func pem(_ value: YAML?, _ name: String) -> CloudConfig.PEM? {
        guard let value, let text = text(value, name) else { return nil }
        return CloudConfig.PEM(bytes: Array((Reader.trimmed(text) + "\n").utf8), line: value.line)
    }
}

extension CloudConfig.Member {
    fileprivate func conflicts(with other: CloudConfig.Member) -> Bool {
        Names.isSameAddress(address, other.address)
            || name != nil && name.map(Names.short) == other.name.map(Names.short)
    }
}
