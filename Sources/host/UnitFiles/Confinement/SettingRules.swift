internal import Containers

/// What each setting of a confined unit needs. An empty list allows it, and nil means that no rule
/// understands it.
struct SettingRules {
    typealias Needs = [AllowedKeys.Need]

    let file: UnitFile
    /// Never a template.
    let unit: UnitName
    let project: String

    /// With any value, these reach only the unit itself. Its limits lie within those of its project.
    private static let freeKeys: [String: Set<String>] = [
        "Unit": ["Description", "Documentation", "StartLimitBurst", "StartLimitIntervalSec"],
        "Service": [
            "AllowedCPUs", "CPUQuota", "CPUWeight", "MemoryHigh", "MemoryMax", "MemorySwapMax",
            "RemainAfterExit", "Restart", "RestartSec", "RuntimeMaxSec", "SuccessExitStatus",
            "TasksMax", "TimeoutStartSec", "TimeoutStopSec",
        ],
        "X-Service": [
            "CheckInterval", "Drain", "Fall", "Name", "Priority", "Protocol", "Rise", "Tags",
            "Timeout", "Weight", "Zone",
        ],
        "X-Martlet": [
            "Avoid", "Backup", "BackupCommand", "CPU", "Count", "Drain", "Ephemeral", "Exclusive",
            "File", "Global", "Job", "MachineID", "MachineMetadata", "Memory", "Namespace", "Pack",
            "Prefer", "Retry", "Schedule", "Secret", "Spread", "Standby", "Sticky", "Update",
        ],
        LifecycleOptions.section: ["Ends", "Overlap"],
        LifecycleOptions.updateSection: ["Pace"],
        ServiceImage.section: ["Config", "Name"],
        // `impliedNeeds` has their volumes.
        RelativeMount.section: ["File", "Folder"],
        LogBudget.section: ["MaxFiles", "MaxSize"],
        "X-Network": ["Internal"],
        "X-Run": ["Lease"],
    ]

    init(_ file: UnitFile, of unit: UnitName, in project: String) {
        (self.file, self.unit, self.project) = (file, unit, project)
    }

    /// Whether podman's generator reads the same line. It would join one that ends in a backslash and
    /// any white space with the next, which may be the agent's own.
    static func isReadAlike(_ setting: UnitFile.Setting) -> Bool {
        let value = setting.value.unicodeScalars
        return setting.section.isPlain(with: " _.-") && setting.key.isPlain(with: "_.-")
            && value.last { !$0.properties.isWhitespace } != "\\"
            && !value.contains { $0 < " " && $0 != "\t" } && !QuadletWords.hasFiller(setting.value)
    }

    func needs(of setting: UnitFile.Setting) -> Needs? {
        let section = setting.isServiceOption ? "X-Service" : setting.section
        if SettingRules.freeKeys[section]?.contains(setting.key) == true { return [] }
        switch section {
        case "Container": return needs(ofContainer: setting.key, setting.value)
        case "Service": return needs(ofService: setting)
        case "Unit": return needs(ofDependency: setting.key, setting.value)
        case "X-Service" where setting.key == "IngressPort": return needs(ofIngressPorts: setting)
        case "X-Service": return needs(ofDiscovery: setting.key, unit.expand(setting.value))
        case "X-Martlet": return needs(ofScheduling: setting.key, unit.expand(setting.value))
        case "X-Network": return needs(ofNetwork: setting.key, unit.expand(setting.value))
        case "Install":
            let targets = ["multi-user.target", "default.target"]
            return allow(setting.key == "WantedBy" && words(setting.value, targets.contains))
        default: return nil
        }
    }

    /// What the scheduler and the agent derive from the file as a whole.
    var impliedNeeds: [(subject: String, need: AllowedKeys.Need)] {
        let spec = UnitSpec(file, of: unit)
        let volumes = spec.volumes + RelativeMount.all(in: file).map(\.volume)
        let published = Quadlet(file, of: unit)?.servicePorts.filter(\.isPublished) ?? []
        let optional = spec.optionalPorts + published.compactMap(\.host)
        let ports = (Quadlet(file, of: unit)?.servicePorts ?? []).compactMap { port in
            port.host.flatMap { optional.contains($0) ? nil : PortRange($0, isUDP: port.isUDP) }
        }
        return volumes.flatMap { volume in
            needs(ofVolume: volume.resolved(for: unit).name).map { ("the \(volume)", $0) }
        } + ports.map { ("the port \($0) of the machine", .grant(.port($0))) }
            + (spec.networks?.names ?? []).filter { !isOwn($0) }.map {
                ("the network '\($0)'", .grant(.network($0)))
            }
    }

    func allow(_ isAllowed: Bool) -> Needs? { isAllowed ? [] : nil }

    func words(_ value: String, _ isAllowed: (String) -> Bool) -> Bool {
        UnitWords(value).texts?.allSatisfy(isAllowed) == true
    }

    /// Nil if any of them is.
    func needs(ofEach words: [String]?, _ rule: (String) -> Needs?) -> Needs? {
        guard let all = words?.map(rule), !all.contains(nil) else { return nil }
        return all.flatMap { $0 ?? [] }
    }

    /// The names of a project's volumes, networks and containers begin with its own.
    func isOwn(_ name: String) -> Bool {
        name.isPlain(with: "_.-") && ["_", "."].contains { name.after(project + $0) != nil }
    }

    // MARK: systemd

    private func needs(ofDependency key: String, _ value: String) -> Needs? {
        guard ["After", "Before", "BindsTo", "PartOf", "Requires", "Wants"].contains(key) else {
            return nil
        }
        let isWeak = ["After", "Wants"].contains(key)
        return needs(ofEach: UnitWords(value).texts?.compactMap { unit.literal($0) ?? "" }) {
            name in
            if isWeak, name == "network-online.target" { return [] }
            if isWeak, name == "docker.socket" { return allow(mountsDockerSocket) }
            let own = name.after(project + ":") ?? ""
            return allow(own.isPlain(with: "_.-@") && own.hasSuffix(".service"))
        }
    }

    /// That mount needs a grant of its own.
    private var mountsDockerSocket: Bool {
        file.settings.contains { $0.key == "Volume" && $0.value.contains("/run/docker.sock:") }
    }

    private func needs(ofService setting: UnitFile.Setting) -> Needs? {
        let value = setting.value
        switch setting.key {
        case "Type": return allow(["notify", "oneshot"].contains(value))
        case "EnvironmentFile": return allow(value == "-" + ContainerPaths.composeEnvironment)
        case "Environment": return allow(words(value, isAgentVariable))
        case "StateDirectory": return allow(unit.literal(value).map(isOwn) == true)
        case "StateDirectoryMode": return allow(value == "0700")
        case "ExecStartPre": return HostCommand(setting, of: unit).flatMap(needs(of:))
        case "ExecStartPost", "ExecStop": return needs(ofHook: UnitWords(value))
        default: return nil
        }
    }

    /// podman runs as root with these variables, so others such as LD_PRELOAD would control it.
    private func isAgentVariable(_ assignment: String) -> Bool {
        guard let text = unit.literal(assignment), text.isPlain(with: "_.-=") else { return false }
        return text == "\(UnitAddress.addressVariable)=127.0.0.1"
            || text.after(UnitAddress.hostNameVariable) != nil
    }

    private func needs(of command: HostCommand) -> Needs? {
        switch command {
        case .requireVolume(let name): name.hasPrefix("-") ? nil : needs(ofVolume: name)
        case .createVolume(let name, let options):
            isOwn(name) && !options.contains { $0.hasAny(of: " ") }
                ? [.grant(.driverOptions(options.joined(separator: " ")))] : nil
        case .createFile(let directory, _): allow(isOwn(directory))
        case .createFolder(let path), .link(let path, _):
            path.hasPrefix("/") ? [.grant(.mount(of: path, isReadOnly: true))] : nil
        }
    }

    /// `podman exec` in the unit's own container. An unquoted ';' would begin a command of the machine.
    private func needs(ofHook line: UnitWords) -> Needs? {
        guard let words = line.texts, words.starts(with: [ContainerPaths.podman, "exec"]),
            !line.all.contains(where: { $0.spelling == ";" })
        else { return nil }
        let rest = words.dropFirst(2).drop { word in
            ["--user=", "--workdir=", "--env="].contains { word.after($0) != nil }
        }
        return allow(rest.first.flatMap(unit.literal) == unit.containerName)
    }

    // MARK: Martlet's sections

    private func needs(ofDiscovery key: String, _ value: String) -> Needs? {
        switch key {
        // Without a network of its own, the port would be one of the machine.
        case "Port":
            return allow(
                value == "none"
                    || UInt16(value) != nil && Quadlet(file, of: unit)?.hasOwnNetwork == true)
        case "Check":
            let kind = value.fields(separatedBy: ":")[0]
            return allow(["none", "tcp", "http", "https", "dns", "container"].contains(kind))
        case "Domain":
            return IngressWords(value).names.map { domain in
                let host = domain.prefix { $0 != "/" }.lowercased()
                return .domain(String(host.dropLast(host.hasSuffix(".") ? 1 : 0)))
            }
        // A route takes an address on the loopback of every machine.
        default: return allow(key.hasPrefix("Meta.") && !key.lowercased().hasPrefix("meta.route"))
        }
    }

    private func needs(ofIngressPorts setting: UnitFile.Setting) -> Needs? {
        let transport = unit.expand(file.value(setting.section, "Protocol") ?? "tcp")
        return needs(ofEach: IngressWords(unit.expand(setting.value)).names) {
            (try? PortRange("\($0)/\(transport)")).map { [.grant(.port($0))] }
        }
    }

    private func needs(ofScheduling key: String, _ value: String) -> Needs? {
        let items = UnitSpec.splitList(value)
        switch key {
        case "Image": return allow(SettingRules.isImage(value))
        case "Public":
            return needs(ofEach: items) { (try? PortRange($0)).map { [.grant(.port($0))] } }
        case "MachineOf", "Conflicts":
            return allow(items.allSatisfy { !$0.hasAny(of: ":") || $0.after(project + ":") != nil })
        default: return nil
        }
    }

    private func needs(ofNetwork key: String, _ value: String) -> Needs? {
        switch key {
        case "Network":
            needs(ofEach: UnitSpec.splitList(value)) { isOwn($0) ? [] : [.grant(.network($0))] }
        case "ClusterAPIs":
            (try? PolicyParser.boolean(value)) == false ? [] : [.grant(.clusterAPIs)]
        default: nil
        }
    }
}
