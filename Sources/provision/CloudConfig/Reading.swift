internal import YAML

/// The result of reading a cloud-config.
package struct Reading: Equatable, Sendable {
    /// Nil when one of the diagnostics is an error.
    package var config: CloudConfig? { diagnostics.contains { $0.kind == .error } ? nil : draft }
    /// The parts that could be read, for further checks. It must not be applied.
    package private(set) var draft = CloudConfig()
    /// Ordered by line.
    package private(set) var diagnostics: [Diagnostic] = []
    /// The variables that occur in the values of supported keys.
    package private(set) var usedVariables: [Variables.Name] = []

    package init(_ bytes: [UInt8], variables: Variables) {
        var reader = Reader(variables: variables)
        do throws(Diagnostic) {
            draft = reader.config(try UserData.document(bytes))
        } catch {
            reader.report(error)
        }
        usedVariables = reader.usedVariables
        add(reader.diagnostics)
        if let summary = reader.omitted { add([summary]) }
    }

    /// Adds the findings of a further check.
    package mutating func add(_ more: [Diagnostic]) {
        diagnostics = (diagnostics + more).sorted { $0.line < $1.line }
    }
}

extension Reader {
    /// Keys of coreos-cloudinit and of cloud-init that have no effect yet.
    private static let unsupportedKeys = [
        "users", "manage_etc_hosts", "runcmd", "bootcmd", "mounts", "swap", "ntp", "timezone",
        "ca_certs", "packages", "package_update", "package_upgrade", "groups", "password",
        "chpasswd", "ssh_pwauth", "ssh_keys", "fqdn", "locale", "disk_setup", "fs_setup",
    ]
    private static let unsupportedCoreOSKeys = [
        "etcd", "etcd2", "fleet", "flannel", "locksmith", "update", "oem",
    ]

    mutating func config(_ document: YAML?) -> CloudConfig {
        let top = section(
            document, "",
            keys: ["hostname", "ssh_authorized_keys", "write_files", "coreos", "martlet"],
            unsupported: Reader.unsupportedKeys)
        let coreos = section(
            top["coreos"], "coreos", keys: ["units"], unsupported: Reader.unsupportedCoreOSKeys)
        let martlet = section(top["martlet"], "martlet", keys: ["cluster"])
        var config = CloudConfig()
        config.hostName = hostName(top["hostname"])
        if let keys = top["ssh_authorized_keys"] {
            config.sshKeys = list(keys, "ssh_authorized_keys").compactMap { sshKey($0) }
            config.sshKeysLine = keys.line
        }
        config.files = files(top["write_files"])
        config.units = units(coreos["units"])
        config.cluster = martlet["cluster"].flatMap { cluster($0) }
        return config
    }

    private mutating func hostName(_ value: YAML?) -> String? {
        guard let value, let name = text(value, "hostname") else { return nil }
        return isHostName(name, line: value.line) ? name : nil
    }

    mutating func isHostName(_ name: String, line: Int) -> Bool {
        if Names.isHostName(name), Names.short(name).lowercased() != "localhost" { return true }
        error(
            line,
            "invalid host name \(quoted(name)); use up to \(Limits.label) letters, digits and "
                + "inner '-', and not 'localhost'")
        return false
    }

    /// A line of authorized_keys: options, if any, then the type, the key and a comment.
    private mutating func sshKey(_ value: YAML) -> String? {
        guard let text = text(value, "an item of ssh_authorized_keys") else { return nil }
        let key = Reader.trimmed(text)
        let words = key.split(whereSeparator: \.isWhitespace)
        let hasKey = zip(words, words.dropFirst()).contains { type, data in
            ["ssh-", "ecdsa-", "sk-"].contains { type.hasPrefix($0) } && data.hasPrefix("AAAA")
        }
        guard hasKey, !key.contains(where: \.isNewline) else {
            error(
                value.line,
                "not an SSH public key; expected one line such as 'ssh-ed25519 AAAA... comment'")
            return nil
        }
        return key
    }
}
