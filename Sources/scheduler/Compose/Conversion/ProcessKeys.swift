internal import Base
internal import UnitFiles

/// The command, the environment and the privileges.
extension ServiceConverter {
    func convertProcess() throws {
        try addDockerDefaults()
        if let entrypoint = node["entrypoint"] {
            let words = try entrypoint.items().map { try $0.text() }
            add(
                "Container", "Entrypoint", ServiceConverter.array(words.isEmpty ? [""] : words),
                entrypoint)
        }
        if let command = node["command"], try !command.items().isEmpty {
            let words = try command.items().map { UnitText.word(try $0.text()) }
            add("Container", "Exec", words.joined(separator: " "), command)
        }
        try assign("Environment", from: node["environment"], keepsNull: false)
        try assign("Label", from: node["labels"], keepsNull: true)
        try assign("Annotation", from: node["annotations"], keepsNull: true)
        if let user = node["user"] {
            // Docker takes a part that is empty, as in "${UID}:${GID}" without these variables, for
            // its default.
            let parts = try user.text().fields(":", maxSplits: 1)
            let whole =
                parts.last == "" ? parts[0] : parts[0].isEmpty ? "0:\(parts[1])" : try user.text()
            if !whole.isEmpty { set("User", or: "--user", whole, user) }
        }
        try set("GroupAdd", or: "--group-add", from: "group_add")
        try set("WorkingDir", or: "--workdir", from: "working_dir")
        try set("StopSignal", or: "--stop-signal", from: "stop_signal")
        if try node.flag("init") { add("Container", "RunInit", "true", node) }
        try convertTerminal()
        try convertStopTimeout()
        try convertLogging()
    }

    /// A JSON array, which is how podman takes a list of words in one value.
    static func array(_ words: [String]) -> String {
        UnitText.literal(JSON.array(words.map { .string($0) }).line)
    }

    private func assign(_ key: String, from map: Node?, keepsNull: Bool) throws {
        for (name, value) in try map?.entries().sorted(by: { $0.key < $1.key }) ?? []
        where keepsNull || !value.isNull {
            guard !name.trimmed.isEmpty, !name.utf8.contains(UInt8(ascii: "=")) else {
                throw fail(
                    "invalid name '\(name)' in '\(map?.key ?? "")': expected NAME=VALUE",
                    at: value.place)
            }
            let text = value.isNull ? "" : try value.text()
            if key == "Environment", text.contains("\r\n"), inherit(name, text, value) { continue }
            add("Container", key, UnitText.word("\(name)=\(text)"), value)
        }
    }

    /// podman drops the CR of a CRLF in `--env`, but not in a variable that it takes from its own
    /// environment. Returns false for a name that systemd does not set.
    private func inherit(_ name: String, _ text: String, _ origin: Node) -> Bool {
        guard name.isWord(with: "_"), name.unicodeScalars.first?.isDigit == false else {
            warn("the line ends in '\(name)' lose their carriage returns; rename it", origin)
            return false
        }
        let assignment = "\(name)=\(text)".fields("%").joined(separator: "%%")
        add("Service", "Environment", UnitWords.quote(assignment), origin)
        pass("--env=\(name)", origin)
        return true
    }

    private func convertTerminal() throws {
        guard !service.isJob else {
            return ignore(["tty", "stdin_open"], of: node, "a job has no terminal")
        }
        if try node.flag("tty") { pass("--tty", node) }
        if try node.flag("stdin_open") { pass("--interactive", node) }
    }

    private func convertStopTimeout() throws {
        guard let period = node["stop_grace_period"] else { return }
        let seconds = (try period.milliseconds() + 999) / 1_000
        add("Container", "StopTimeout", "\(seconds)", period)
        add("Service", "TimeoutStopSec", "\(seconds + 30)", period)
    }

    private func convertLogging() throws {
        guard let logging = node["logging"] else { return }
        try logging.allow(["driver", "options"])
        let driver = try logging["driver"]?.text()
        if driver == "none" { return add("Container", "LogDriver", "none", logging) }
        let reason = "output goes to the journal"
        if driver != "journald" { ignore(["driver"], of: logging, reason) }
        for (name, value) in try logging["options"]?.entries() ?? [] {
            switch name {
            case "max-size": add(LogBudget.section, "MaxSize", "\(try value.bytes())", value)
            case "max-file":
                add(LogBudget.section, "MaxFiles", "\(try value.integer(1...1_000_000))", value)
            default: ignore([name], of: logging["options"], reason)
            }
        }
    }

    /// `post_start` and `pre_stop` run in the container.
    func convertHooks(of name: UnitName) throws {
        let container = "\(project.name)_\(service.label)\(name.isTemplate ? "-%i" : "")"
        for (key, option) in [("post_start", "ExecStartPost"), ("pre_stop", "ExecStop")] {
            for hook in try node.items(key) {
                guard !service.isJob else {
                    throw fail("a job cannot have '\(key)'; put it into 'command'", at: hook.place)
                }
                let (flags, command) = try hookWords(hook)
                let words =
                    flags.map(UnitText.word) + [container]
                    + command.map { $0 == ";" ? "\\;" : UnitText.word($0) }
                add("Service", option, "/usr/bin/podman exec " + words.joined(separator: " "), hook)
            }
        }
    }

    private func hookWords(_ hook: Node) throws -> (flags: [String], command: [String]) {
        try hook.allow(["command", "user", "privileged", "working_dir", "environment"])
        var flags = try hook.flag("privileged") ? ["--privileged"] : []
        for (key, flag) in [("user", "--user"), ("working_dir", "--workdir")] {
            if let value = hook[key] { flags.append("\(flag)=\(try value.text())") }
        }
        for (name, value) in try hook.entries("environment") where !value.isNull {
            flags.append("--env=\(name)=\(try value.text())")
        }
        let command = try hook.items("command").map { try $0.text() }
        guard !command.isEmpty else { throw fail("'\(hook.key)' needs 'command'", at: hook.place) }
        return (flags, command)
    }

    // MARK: Privileges

    func convertSecurity() throws {
        if try node.flag("privileged") { pass("--privileged", node["privileged"] ?? node) }
        if try node.flag("read_only") { add("Container", "ReadOnly", "true", node) }
        let added = try node.items("cap_add").map { try $0.text() }
        for item in try node.items("cap_drop") where !added.contains(try item.text()) {
            set("DropCapability", or: "--cap-drop", try item.text(), item)
        }
        try set("AddCapability", or: "--cap-add", from: "cap_add")
        try set("AddDevice", or: "--device", from: "devices")
        for rule in try node.items("device_cgroup_rules") {
            pass("--device-cgroup-rule=\(try rule.text())", rule)
        }
        for option in try node.items("security_opt") { try convertSecurityOption(option) }
        for (name, value) in try node.entries("sysctls").sorted(by: { $0.key < $1.key }) {
            set("Sysctl", or: "--sysctl", "\(name)=\(try value.text())", value)
        }
        for (key, flag) in [
            ("userns_mode", "--userns"), ("uts", "--uts"), ("cgroup", "--cgroupns"),
        ] {
            if let value = node[key], try !value.text().isEmpty {
                pass("\(flag)=\(try value.text())", value)
            }
        }
        if let runtime = node["runtime"], !["runc", "crun", "nvidia"].contains(try runtime.text()) {
            throw fail(
                "the runtime '\(try runtime.text())' is not on the machines; remove 'runtime'",
                at: runtime.place)
        }
    }

    private func convertSecurityOption(_ option: Node) throws {
        let text = try option.text()
        let name = text.unicodeScalars.prefix { !$0.isOne(of: ":=") }.string
        let value = text.unicodeScalars.dropFirst(name.unicodeScalars.count + 1).string
        switch (name, value) {
        case ("no-new-privileges", ""), ("no-new-privileges", "true"):
            add("Container", "NoNewPrivileges", "true", option)
        case ("no-new-privileges", "false"): break
        case ("seccomp", "unconfined"), ("apparmor", "unconfined"), ("label", "disable"):
            pass("--security-opt=\(name)=\(value)", option)
        case ("systempaths", "unconfined"): add("Container", "Unmask", "ALL", option)
        case ("seccomp", _) where Path.isAbsolute(value):
            set("SeccompProfile", or: "--security-opt=seccomp", value, option)
        case ("seccomp", _):
            throw fail(
                "the seccomp profile '\(value)' is not on the machines; install it there and give "
                    + "its absolute path",
                at: option.place)
        case ("apparmor", _), ("label", _):
            warn("'\(text)' has no effect: the machines have neither AppArmor nor SELinux", option)
        default:
            throw option.invalid(
                expected: "no-new-privileges, seccomp, apparmor, label or systempaths")
        }
    }
}
