/// Finds where a unit file keeps data: in `StateDirectory=`, in Quadlet's `Volume=` and `Mount=`, and
/// in the options of `podman run` and `docker run`.
///
/// A command is only split at white space, so that one inside `sh -c "…"` is found too.
struct UnitMounts {
    /// A writable directory of the machine, or a source that a variable names.
    struct HostPath {
        var path: String
        var line: Int
    }

    /// At most `Limits.volumes`, each once. One is enough to keep a unit on its machine.
    private(set) var volumes: [UnitVolume] = []
    private(set) var hostPaths: [HostPath] = []

    /// What is below these does not survive a reboot, or is no application's data.
    private static let volatilePaths = [
        "/run", "/var/run", "/dev", "/proc", "/sys", "/tmp", "/etc/localtime", "%t", "%d", "%T",
    ]

    init(_ file: UnitFile) {
        for setting in file.settings {
            switch (setting.section, setting.key) {
            case ("Container", "Volume"): addVolume(unquoted(setting.value[...]), setting)
            case ("Container", "Mount"):
                for word in words(setting.value) { addMount(word, setting) }
            case ("Container", "PodmanArgs"): addOptions(words(setting.value), setting)
            case ("Service", "StateDirectory"): addStateDirectories(setting.value)
            case ("Service", "BindPaths"):
                for word in words(setting.value) {
                    addHostPath(word.drop { $0 == "-" }.prefix { $0 != ":" }, setting)
                }
            case ("Service", "ExecStart"), ("Service", "ExecStartPre"): addCommand(setting)
            default: break
            }
        }
    }

    private func words(_ text: String) -> [Substring] {
        text.split(whereSeparator: \.isWhitespace).map(unquoted)
    }

    private func unquoted(_ text: Substring) -> Substring {
        let isQuote = { (byte: UInt8) in byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") }
        guard text.utf8.contains(where: isQuote) else { return text }
        return Substring(decoding: text.utf8.filter { !isQuote($0) }, as: UTF8.self)
    }

    /// An empty value resets the list, and `NAME:LINK` adds a link to the directory; systemd.exec(5).
    private mutating func addStateDirectories(_ value: String) {
        if value.isEmpty { volumes.removeAll { $0.kind == .stateDirectory } }
        for word in words(value) {
            let parts = word.prefix { $0 != ":" }.split(separator: "/").filter { $0 != "." }
            guard !parts.isEmpty, !parts.contains("..") else { continue }
            add(UnitVolume(.stateDirectory, parts.joined(separator: "/")))
        }
    }

    private mutating func addCommand(_ setting: UnitFile.Setting) {
        guard setting.value.utf8.contains(UInt8(ascii: "-")) else { return }
        let command = words(setting.value).drop {
            !$0.hasSuffix("podman") && !$0.hasSuffix("docker")
        }
        addOptions(Array(command.drop { $0 != "run" && $0 != "create" }), setting)
    }

    private mutating func addOptions(_ words: [Substring], _ setting: UnitFile.Setting) {
        for (index, word) in words.enumerated() where word.hasPrefix("-") {
            let next = index + 1 < words.count ? words[index + 1] : ""
            if word.hasPrefix("--") {
                let halves = word.split(separator: "=", maxSplits: 1)
                let value = halves.count == 2 ? halves[1] : next
                if halves[0] == "--volume" { addVolume(value, setting) }
                if halves[0] == "--mount" { addMount(value, setting) }
                continue
            }
            // Short options can be joined, as in `-dv data:/data` and `-vdata:/data`.
            let rest = word.dropFirst().drop { "ditPq".contains($0) }
            guard rest.hasPrefix("v") else { continue }
            addVolume(rest.count == 1 ? next : rest.dropFirst().drop { $0 == "=" }, setting)
        }
    }

    /// `SOURCE:PATH[:OPTIONS]`. Without a source, the volume is deleted with its container.
    private mutating func addVolume(_ text: Substring, _ setting: UnitFile.Setting) {
        let parts = text.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count >= 2, parts[1].first.map({ "/$%".contains($0) }) == true else { return }
        let options = parts.count == 3 ? parts[2].split(separator: ",") : []
        addSource(parts[0], isWritable: !options.contains("ro") && !options.contains("O"), setting)
    }

    /// `type=volume,source=NAME,…`; the default type is Docker's.
    private mutating func addMount(_ text: Substring, _ setting: UnitFile.Setting) {
        let fields = text.split(separator: ",").map { $0.split(separator: "=", maxSplits: 1) }
        let value = { (keys: [Substring]) in fields.last { keys.contains($0.first ?? "") }?.last }
        guard ["volume", "bind"].contains(value(["type"]) ?? "volume"),
            let source = value(["source", "src"])
        else { return }
        let isWritable = ["false", "0"].contains(value(["ro", "readonly"]) ?? "false")
        addSource(source, isWritable: isWritable, setting)
    }

    /// A volume counts even if it is read-only, because another unit writes it.
    private mutating func addSource(
        _ source: Substring, isWritable: Bool, _ setting: UnitFile.Setting
    ) {
        guard let first = source.first else { return }
        let isSpecifierOfPath =
            first == "%" && !"nNpPiIjJHlm".contains(source.dropFirst().first ?? "%")
        guard !"/.~$".contains(first), !isSpecifierOfPath else {
            if isWritable { addHostPath(source, setting) }
            return
        }
        // Quadlet gives this name to the volume of a .volume file.
        let isFile = setting.section == "Container" && source.hasSuffix(".volume")
        add(UnitVolume(.podman, isFile ? "systemd-\(source.dropLast(7))" : String(source)))
    }

    private mutating func add(_ volume: UnitVolume) {
        guard volumes.count < Limits.volumes else { return }
        let volume = UnitVolume(volume.kind, String(volume.name.prefix(Limits.name)))
        if !volumes.contains(volume) { volumes.append(volume) }
    }

    private mutating func addHostPath(_ path: Substring, _ setting: UnitFile.Setting) {
        let isVolatile = UnitMounts.volatilePaths.contains {
            path == $0 || path.hasPrefix($0 + "/")
        }
        guard !isVolatile, !path.hasSuffix(".sock"), hostPaths.count < Limits.list else { return }
        hostPaths.append(HostPath(path: String(path), line: setting.line))
    }
}
