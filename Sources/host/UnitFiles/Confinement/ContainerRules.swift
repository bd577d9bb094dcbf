/// The rules for `[Container]`, whose values become the arguments of a podman that runs as root.
extension SettingRules {
    /// Each is the value of one flag, which podman does not look up on the machine.
    private static let plainKeys: Set = [
        "AddHost", "AttachedFiles", "DNS", "DNSOption", "DNSSearch", "DropCapability", "Group",
        "HealthInterval", "HealthRetries", "HealthStartPeriod", "HealthTimeout",
        "HostName", "PidsLimit", "Pull", "ReadOnly", "ReadOnlyTmpfs", "RunInit", "ShmSize",
        "StopSignal", "StopTimeout", "User", "WorkingDir",
    ]
    private static let plainFlags = [
        "--add-host", "--cap-drop", "--dns", "--dns-option", "--dns-search", "--hostname",
        "--stop-signal", "--user", "--workdir",
    ]
    private static let wholeArguments = [
        "--attach-client", "--cgroupns=private", "--image-volume=ignore", "--interactive",
        "--ipc=none", "--ipc=private", "--ipc=shareable", "--no-healthcheck", "--tty",
        "--userns=auto",
    ]
    /// Those that Docker gives to every container.
    private static let usualCapabilities = [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD",
        "NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ].map(Grant.capability)
    private static let annotations = [
        "martlet.cluster=off", "martlet.loopback=cluster", "martlet.loopback=own",
    ]
    /// podman reads an image that begins with one of these from the machine's files.
    private static let transports = [
        "containers-storage", "dir", "docker-archive", "docker-daemon", "oci", "oci-archive",
        "ostree", "sif", "tarball",
    ]

    func needs(ofContainer key: String, _ value: String) -> Needs? {
        if SettingRules.plainKeys.contains(key) { return allow(isPlain(value)) }
        let (words, plainWords) = (UnitWords(value).texts, UnitWords(value, unescapes: false).texts)
        switch key {
        case "Image": return allow(SettingRules.isImage(value))
        // It follows the image, so all of it is the container's.
        case "Exec": return allow(words != nil)
        case "Entrypoint", "HealthCmd":
            return allow(value.staysOneWord && value.contains { $0.isLetter || $0 == "[" })
        case "Environment", "Label": return needs(ofEach: words) { allow(isAssignment($0)) }
        case "Annotation":
            return needs(ofEach: words) { allow(SettingRules.annotations.contains($0)) }
        // `Quadlet.fault` has checked it, and it never reaches podman.
        case SecretVariable.setting: return []
        case "NoNewPrivileges": return allow(["true", "yes"].contains(value))
        // podman would restart the container outside its unit, and so outside its limits and networks.
        case "HealthOnFailure": return allow(["kill", "none", "stop"].contains(value))
        case "Notify": return allow(["false", "healthy", "no"].contains(value))
        case "LogDriver": return allow(["journald", "none"].contains(value))
        case "UserNS": return allow(value == "auto")
        case "Network": return allow(value == "none" || isOwnContainer(value))
        case "PublishPort": return needs(ofPublication: value)
        case "Volume": return needs(ofVolumeLine: value)
        case "Mount": return needs(ofEach: words, needs(ofMount:))
        case "PodmanArgs": return needs(ofEach: words, needs(ofArgument:))
        case "AddCapability": return needs(ofEach: plainWords) { needs(ofFlag: "--cap-add", $0) }
        case "AddDevice": return needs(ofEach: plainWords) { needs(ofFlag: "--device", $0) }
        case "Sysctl": return needs(ofEach: plainWords) { needs(ofFlag: "--sysctl", $0) }
        case "GroupAdd": return isPlain(value) ? needs(ofFlag: "--group-add", value) : nil
        case "Tmpfs": return isPlain(value) ? needs(ofFlag: "--tmpfs", value) : nil
        case "Ulimit": return isPlain(value) ? needs(ofFlag: "--ulimit", value) : nil
        default: return nil
        }
    }

    private func isPlain(_ value: String) -> Bool {
        value.isPlain(with: "_./:=@,+-%${}*[]") && value.staysOneWord
    }

    /// Without a value, podman would take the variable from its own environment.
    private func isAssignment(_ word: String) -> Bool {
        let parts = word.fields(separatedBy: "=", maxSplits: 1)
        return parts.count == 2 && !parts[0].isEmpty && !parts[0].hasAny(of: "$%*")
            && parts[0] != "PODMAN_SYSTEMD_UNIT"
    }

    private func isOwnContainer(_ mode: String) -> Bool {
        mode.after("container:").map { isOwn($0) && $0.after(project + "_") != nil } == true
    }

    static func isImage(_ value: String) -> Bool {
        value.isPlain(with: "._-/:@[]") && !"-./".utf8.contains(value.utf8.first ?? 0)
            && !transports.contains(value.fields(separatedBy: ":")[0]) && !value.contains("//")
            && ![".image", ".build"].contains(where: value.hasSuffix)
    }

    /// `[ADDRESS:]HOST-PORTS:PORTS[/udp]`.
    private func needs(ofPublication value: String) -> Needs? {
        guard let text = unit.literal(value), text.isPlain(with: ".:-/[]"),
            let ports = Publication(text)?.host
        else { return nil }
        return [.grant(.port(ports))]
    }

    /// A flag and its value must be one word, so that no flag can take the next word for its own.
    private func needs(ofArgument word: String) -> Needs? {
        if SettingRules.wholeArguments.contains(word) { return [] }
        let parts = word.fields(separatedBy: "=", maxSplits: 1)
        guard parts[0].hasPrefix("--"), parts[0].isPlain(with: "-") else { return nil }
        return (parts.count == 2 ? needs(ofFlag: parts[0], parts[1]) : nil)
            ?? [.grant(.option(parts[0]))]
    }

    private func needs(ofFlag flag: String, _ written: String) -> Needs? {
        if SettingRules.plainFlags.contains(flag) { return [] }
        if flag == "--mount" { return needs(ofMount: written) }
        guard let value = unit.literal(written), !value.isEmpty else { return nil }
        let name = value.fields(separatedBy: "=")[0]
        switch flag {
        case "--cap-add":
            let grant = Grant.capability(named: value)
            guard value.isPlain(with: "_") else { return nil }
            return SettingRules.usualCapabilities.contains(grant) ? [] : [.grant(grant)]
        case "--device": return [.grant(.device(value.fields(separatedBy: ":")[0]))]
        // The container would keep the groups of the machine's root.
        case "--group-add": return allow(value.isPlain(with: "_.-") && value != "keep-groups")
        case "--ipc", "--pid": return allow(isOwnContainer(value))
        case "--oom-score-adj": return allow(UInt16(value) != nil)
        // These belong to the container's own namespaces.
        case "--sysctl":
            let prefixes = ["net.", "fs.mqueue.", "kernel.msg", "kernel.sem", "kernel.shm"]
            return allow(prefixes.contains(where: name.hasPrefix) && !value.hasAny(of: ",/\""))
        case "--tmpfs": return allow(isTmpfs(value))
        // The others would let it run before the machine's own processes.
        case "--ulimit":
            let names = ["core", "cpu", "data", "fsize", "memlock", "nofile", "nproc", "stack"]
            return allow(names.contains(name) && !value.hasAny(of: ","))
        default: return nil
        }
    }
}
