internal import Base
internal import YAML

/// Reads `manage_etc_hosts`, `timezone`, `ntp`, `mounts` and `swap`.
extension Reader {
    mutating func readSystem(_ top: [String: YAML], into config: inout CloudConfig) {
        config.managesHosts = managesHosts(top["manage_etc_hosts"])
        config.timeZone = timeZone(top["timezone"])
        if let value = top["ntp"] { readTimeServers(value) }
        if let value = top["ca_certs"] { readCertificates(value) }
        for item in limitedList(top["mounts"], "mounts") { readMount(item) }
        if let value = top["swap"] { readSwapFile(value) }
    }

    private mutating func managesHosts(_ value: YAML?) -> Bool {
        guard let value, let text = text(value, "manage_etc_hosts") else { return false }
        if case .truth(let truth) = YAML.Plain(text) { return truth }
        if text != "localhost" {
            warning(value.line, "'manage_etc_hosts' is \(quoted(text)); 'localhost' is used")
        }
        return true
    }

    private mutating func timeZone(_ value: YAML?) -> CloudConfig.Located<String>? {
        guard let value, let name = oneLine(value, "timezone") else { return nil }
        guard Names.consists(name, ofAlphanumericsAnd: "/_+-"), name.first != "/" else {
            invalid(name, value.line, "invalid time zone \(quoted(name)); write as Europe/Berlin")
            return nil
        }
        return .init(value: name, line: value.line)
    }

    private mutating func readTimeServers(_ value: YAML) {
        let values = section(
            value, "ntp", keys: ["enabled", "servers", "pools"],
            unsupported: ["ntp_client", "config", "peers", "allow"])
        let servers = texts(values["servers"], "servers") + texts(values["pools"], "pools")
        for server in servers where !Names.isAddress(server) && !Names.isHostName(server) {
            return error(value.line, "invalid time server \(quoted(server))")
        }
        guard flag(values["enabled"], "enabled") != false, !servers.isEmpty else { return }
        generate(
            "/etc/systemd/timesyncd.conf.d/50-cloud-config.conf",
            ["[Time]", "NTP=" + servers.joined(separator: " ")], line: value.line,
            daemon: "systemd-timesyncd.service")
    }

    /// The fields of fstab(5): device, mount point, type, options. Later ones have no effect.
    private mutating func readMount(_ item: YAML) {
        let fields = (item.items ?? []).prefix(4).map { $0.isNothing ? nil : oneLine($0, "mounts") }
        guard let device = fields.first ?? nil else {
            return error(item.line, "an item of 'mounts' must be [DEVICE, PATH, TYPE, OPTIONS]")
        }
        guard fields.count > 1, let target = fields[1], !device.hasPrefix("ephemeral"),
            device != "swap"
        else {
            return warning(
                item.line, "the mount of \(quoted(device)) is ignored; give a device and a path")
        }
        let type = fields.dropFirst(2).first.flatMap { $0 } ?? "auto"
        let options = fields.dropFirst(3).first.flatMap { $0 } ?? "defaults"
        let what = Reader.devicePath(device, type: type)
        let isSwap = type == "swap"
        guard let place = isSwap ? what : path(Reader.withoutTrailingSlash(target), line: item.line)
        else { return }
        let name = Names.unitName(ofPath: place) + (isSwap ? ".swap" : ".mount")
        guard Names.isUnitName(name),
            ![what, place, type, options].contains(where: { $0.hasSuffix("\\") })
        else { return error(item.line, "invalid mount \(quoted(place))") }
        let settings =
            isSwap
            ? ["[Swap]", "What=\(what)", "Options=\(options)"]
            : ["[Mount]", "What=\(what)", "Where=\(place)", "Type=\(type)", "Options=\(options)"]
        var unit = CloudConfig.Unit(name: name, line: item.line)
        unit.content = settings.map { $0.replacing("%", with: "%%") + "\n" }.joined()
        unit.command = options.split(separator: ",").contains("noauto") ? nil : .start
        generatedUnits.append(unit)
    }

    private static func withoutTrailingSlash(_ path: String) -> String {
        path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
    }

    private static func devicePath(_ device: String, type: String) -> String {
        for tag in ["LABEL", "UUID", "PARTLABEL", "PARTUUID"] where device.hasPrefix(tag + "=") {
            return "/dev/disk/by-\(tag.lowercased())/\(device.dropFirst(tag.count + 1))"
        }
        let isKernelName = ["sd", "vd", "xvd", "hd", "nvme", "sr"].contains(where: device.hasPrefix)
        return isKernelName && Names.consists(device, ofAlphanumericsAnd: "")
            ? "/dev/" + device : device
    }

    private mutating func readSwapFile(_ value: YAML) {
        let values = section(value, "swap", keys: ["filename", "size", "maxsize"])
        guard
            let file = path(
                oneLine(values["filename"], "filename") ?? "/var/swapfile", line: value.line)
        else { return }
        guard Names.consists(file, ofAlphanumericsAnd: "/._-") else {
            return error(value.line, "the name of a swap file has only letters, digits and '/._-'")
        }
        if Names.components(ofPath: file).count == 1 {
            warning(value.line, "\(quoted(file)) is read-only on the Martlet image; use /var")
        }
        let isAuto = values["size"]?.content == .scalar("auto", isPlain: true)
        let wanted = isAuto ? 1 << 30 : byteCount(values["size"], "size") ?? 0
        let size = min(wanted, byteCount(values["maxsize"], "maxsize") ?? .max)
        guard size > 0 else { return }
        var unit = CloudConfig.Unit(
            name: "martlet-swap-file.service", command: .start, line: value.line)
        // An existing file is never formatted: it may hold data.
        unit.content = """
            [Unit]
            Description=Swap file from the cloud-config
            RequiresMountsFor=\(file)

            [Service]
            Type=oneshot
            RemainAfterExit=yes
            UMask=0077
            ExecStart=/bin/sh -ec 'test -e \(file) || { fallocate --length \(size) \(file).new; mkswap \(file).new; mv \(file).new \(file); }'
            ExecStart=swapon \(file)
            ExecStop=swapoff \(file)

            """
        generatedUnits.append(unit)
    }

    /// Bytes, or a number with K, M, G or T.
    private mutating func byteCount(_ value: YAML?, _ name: String) -> Int? {
        guard let value, let text = oneLine(value, name) else { return nil }
        let digits = text.prefix(while: \.isNumber)
        let unit = text[digits.endIndex...].uppercased().filter { $0 != "I" && $0 != "B" }
        guard let number = Int(digits), let power = ["", "K", "M", "G", "T"].firstIndex(of: unit),
            number < 1 << (50 - 10 * power)
        else {
            error(value.line, "'\(name)' must be a size such as 512M, not \(quoted(text))")
            return nil
        }
        return number << (10 * power)
    }
}
