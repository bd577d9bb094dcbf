/// The rules for what a confined container mounts.
extension SettingRules {
    private static let volumeOptions = [
        "exec", "nocopy", "nodev", "noexec", "nosuid", "private", "ro", "rprivate", "rw", "z", "Z",
    ]
    private static let tmpfsFlags = [
        "dev", "exec", "noatime", "nodev", "noexec", "nosuid", "notmpcopyup", "ro", "rw", "suid",
        "tmpcopyup",
    ]
    private static let tmpfsValues = ["gid", "mode", "nr_inodes", "size", "uid"]
    private static let mountKeys = ["destination", "readonly", "ro", "source", "subpath", "target"]

    func needs(ofVolume name: String) -> Needs { isOwn(name) ? [] : [.grant(.volume(name))] }

    /// `[SOURCE:]PATH[:OPTIONS]`.
    func needs(ofVolumeLine value: String) -> Needs? {
        guard !value.hasAny(of: "\"\\"), let parts = unit.literal(value)?.fields(separatedBy: ":"),
            parts.count <= 3
        else { return nil }
        guard parts.count > 1 else { return allow(parts[0].hasPrefix("/")) }
        let options = parts.count == 3 ? parts[2].fields(separatedBy: ",") : []
        guard options.allSatisfy(SettingRules.volumeOptions.contains) else { return nil }
        return needs(ofSource: parts[0], isReadOnly: options.contains("ro"))
    }

    private func needs(ofSource source: String, isReadOnly: Bool) -> Needs? {
        guard source.after("/") != nil else {
            // Quadlet would look for a file of the machine with such a name.
            let isName =
                source.isPlain(with: "_.-") && !source.hasPrefix(".")
                && !source.hasSuffix(".volume")
                && !source.hasSuffix(".image")
            return isName ? needs(ofVolume: source) : nil
        }
        if source == "/etc/localtime", isReadOnly { return [] }
        let directory = source.fields(separatedBy: "/").dropFirst(3).first ?? ""
        if isOwn(directory), source == HostCommand.file(in: directory) { return [] }
        return [.grant(.mount(of: linkedPath(source) ?? source, isReadOnly: isReadOnly))]
    }

    private func linkedPath(_ link: String) -> String? {
        for setting in file.settings where setting.key == "ExecStartPre" {
            guard case .link(let path, _)? = HostCommand(setting, of: unit) else { continue }
            if HostCommand.link(to: path) == link { return path }
        }
        return nil
    }

    /// `type=TYPE,KEY=VALUE…`, in which no key is repeated.
    func needs(ofMount word: String) -> Needs? {
        guard let text = unit.literal(word), !text.unicodeScalars.contains(where: { $0 < " " })
        else { return nil }
        if let rest = text.after("type=tmpfs,destination=/") { return allow(isTmpfsMount(rest)) }
        let fields = text.fields(separatedBy: ",").map { $0.fields(separatedBy: "=", maxSplits: 1) }
        let keys = fields.dropFirst().map { $0[0] }
        guard !text.hasAny(of: "\"\\"), keys.allSatisfy(SettingRules.mountKeys.contains),
            Set(keys).count == keys.count,
            let source = fields.first(where: { $0[0] == "source" })?.last
        else { return nil }
        switch fields[0] {
        case ["type", "image"]: return allow(SettingRules.isImage(source))
        case ["type", "volume"] where !source.hasPrefix("/"):
            return needs(ofSource: source, isReadOnly: false)
        default: return nil
        }
    }

    /// `PATH[:OPTIONS]`.
    func isTmpfs(_ value: String) -> Bool {
        let parts = value.fields(separatedBy: ":")
        return parts[0].hasPrefix("/") && parts.count <= 2
            && parts.dropFirst().allSatisfy {
                $0.fields(separatedBy: ",").allSatisfy(isTmpfsOption)
            }
    }

    /// `rest` follows the slash with which the destination begins. Only options may be in quotes.
    private func isTmpfsMount(_ rest: String) -> Bool {
        let fields = rest.fields(separatedBy: ",")
        return !fields[0].hasAny(of: "\"")
            && fields.dropFirst().allSatisfy { field in
                let option = field.filter { $0 != "\"" }
                return isTmpfsOption(option.after("tmpfs-") ?? option)
            }
    }

    private func isTmpfsOption(_ option: String) -> Bool {
        let parts = option.fields(separatedBy: "=")
        return SettingRules.tmpfsFlags.contains(option)
            || parts.count == 2 && SettingRules.tmpfsValues.contains(parts[0])
                && parts[1].isPlain(with: "%.")
    }
}
