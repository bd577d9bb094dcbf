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
            draft = reader.config(try UserData(bytes))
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
    private static let topKeys = [
        "hostname", "ssh_authorized_keys", "write_files", "coreos", "martlet", "users",
        "manage_etc_hosts", "runcmd", "bootcmd", "mounts", "swap", "ntp", "timezone", "ca_certs",
    ]
    /// Keys of cloud-init that have no effect.
    private static let unsupportedKeys = [
        "packages", "package_update", "package_upgrade", "groups", "password", "chpasswd",
        "ssh_pwauth", "ssh_keys", "fqdn", "locale", "disk_setup", "fs_setup", "growpart",
        "final_message", "power_state", "phone_home", "apt", "disable_root", "preserve_hostname",
    ]

    mutating func config(_ data: UserData) -> CloudConfig {
        sourceLines = data.lines
        for warning in data.warnings { report(warning) }
        let top = section(
            data.document, "", keys: Reader.topKeys, unsupported: Reader.unsupportedKeys)
        let coreos = section(top["coreos"], "coreos", keys: ["units"] + Reader.legacySections)
        let martlet = section(
            top["martlet"], "martlet",
            keys: ["address", "cluster", "proxy", "registries", "network", "firewall"]
                + ["release-keys"]
                + ConfiguredDaemon.allCases.map(\.rawValue))
        var config = CloudConfig()
        config.hostName = hostName(top["hostname"])
        if let keys = top["ssh_authorized_keys"] {
            config.sshKeys = sshKeys(keys)
            config.sshKeysLine = keys.line
        }
        config.users = users(top["users"])
        config.files = files(top["write_files"])
        config.units = units(coreos["units"])
        config.cluster = martlet["cluster"].flatMap { cluster($0) }
        readAddress(martlet["address"])
        addIPv6Bridge(for: config.cluster?.members ?? [], line: martlet["cluster"]?.line ?? 0)
        readSystem(top, into: &config)
        readLegacy(coreos, parent: top["coreos"], into: &config)
        readDaemons(martlet)
        if let value = martlet["release-keys"] { readReleaseKeys(value) }
        if let value = martlet["proxy"] { readProxy(value) }
        readNetwork(martlet, flannel: coreos["flannel"], into: &config)
        readRegistries(martlet["registries"], units: config.units)
        readCommands(top, scripts: data.scripts, units: config.units)
        warnAboutIneffective(files: config.files, units: config.units + generatedUnits)
        addGenerated(to: &config)
        return config
    }

    /// `write_files` and `coreos.units` take precedence.
    private mutating func addGenerated(to config: inout CloudConfig) {
        let lines = Dictionary(config.files.filter { !$0.appends }.map { ($0.path, $0.line) }) {
            $1
        }
        for file in generatedFiles {
            guard let line = lines[file.path] else { continue }
            warning(line, "\(quoted(file.path)) replaces the settings of line \(file.line)")
        }
        config.files = generatedFiles.filter { lines[$0.path] == nil } + config.files
        for unit in generatedUnits {
            guard let other = config.units.first(where: { $0.name == unit.name }) else {
                config.units.append(unit)
                continue
            }
            error(unit.line, "\(quoted(unit.name)) is also defined in line \(other.line)")
        }
    }

    private mutating func hostName(_ value: YAML?) -> String? {
        guard let value, let name = text(value, "hostname"), !name.isEmpty else { return nil }
        // CoreOS took underscores, but the name must be a DNS label in the cluster.
        let dashed = name.replacing("_", with: "-")
        if dashed != name, Names.isMachineName(dashed) {
            warning(value.line, "a host name cannot have '_'; \(quoted(dashed)) is used")
            return dashed
        }
        return isHostName(name, line: value.line) ? name : nil
    }

    mutating func isHostName(_ name: String, line: Int) -> Bool {
        if Names.isMachineName(name) { return true }
        invalid(
            name, line,
            "invalid host name \(quoted(name)); use up to \(Limits.label) letters, digits and "
                + "inner '-', and not 'localhost'")
        return false
    }

    /// Nil if it lists only invalid keys, which must not remove those that work.
    mutating func sshKeys(_ value: YAML) -> [String]? {
        let items = (value.items ?? [value]).filter { !$0.isNothing }
        let keys = items.compactMap { sshKey($0) }
        return keys.isEmpty && !items.isEmpty ? nil : keys
    }

    private mutating func sshKey(_ value: YAML) -> String? {
        guard let text = text(value, "an item of ssh_authorized_keys") else { return nil }
        let key = Reader.trimmed(text)
        guard Names.isSSHKey(key) else {
            warning(
                value.line,
                "not an SSH public key, so it is ignored; expected one whole line such as "
                    + "'ssh-ed25519 AAAA... comment'")
            return nil
        }
        return key
    }
}
