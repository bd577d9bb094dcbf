internal import BootSlots
internal import UnitFiles

/// Warns about files and units that are written as given, but do not do here what they do elsewhere.
extension Reader {
    /// What the image's kernel and tools can mount. A bind mount has the type `none` or `bind`.
    private static let mountTypes = [
        "auto", "none", "bind", "ext2", "ext3", "ext4", "xfs", "vfat", "iso9660", "erofs", "nfs",
        "nfs4", "cifs", "smb3", "udf", "tmpfs", "ramfs", "overlay", "hugetlbfs", "bpf", "cgroup2",
        "debugfs", "tracefs",
        "proc", "sysfs", "devpts", "mqueue",
    ]
    private static let topDirectories = [
        "boot", "dev", "efi", "etc", "home", "media", "mnt", "opt", "proc", "root", "run", "srv",
        "sys", "tmp", "usr", "var",
    ]
    /// The sections that replace the variables of Container Linux's daemons.
    private static let variableSections = [
        ("ETCD_", "coreos.etcd2"), ("FLEET_", "coreos.fleet"), ("LOCKSMITHD_", "coreos.locksmith"),
        ("REBOOT_WINDOW_", "coreos.locksmith"), ("REBOOT_STRATEGY", "coreos.update"),
    ]
    private static let nameServerAdvice =
        "set 'martlet.discovery.dns-upstream', or DNS= in a .network unit"

    mutating func warnAboutIneffective(files: [CloudConfig.File], units: [CloudConfig.Unit]) {
        for file in files {
            guard let advice = advice(for: file) else { continue }
            warning(file.line, "\(quoted(file.path)) \(advice)")
        }
        for unit in units where unit.name.hasSuffix(".mount") { check(mount: unit) }
        for name in LegacyUnits.all {
            let unit = units.first { $0.name == name }
            guard unit?.content == nil, !files.contains(where: { $0.path.hasSuffix("/" + name) })
            else { continue }
            for dropIn in unit?.dropIns ?? [] {
                checkVariables(in: dropIn.content, of: name, line: unit?.line ?? 0)
            }
            for file in files where file.path.contains("/systemd/system/\(name).d/") {
                checkVariables(in: file.text, of: name, line: file.line)
            }
        }
    }

    private func advice(for file: CloudConfig.File) -> String? {
        switch file.path {
        case "/etc/resolv.conf" where file.firstNameServer != "127.0.0.1":
            "keeps this machine from resolving '*.martlet'; begin it with 'nameserver 127.0.0.1', or "
                + Reader.nameServerAdvice
        case let path where path.hasPrefix("/etc/systemd/resolved.conf"):
            "has no effect on the Martlet image; " + Reader.nameServerAdvice
        case "/etc/martlet/kernel-arguments": advice(forKernelArguments: file.text)
        case "/etc/coreos/update.conf": "is not read by martlet-update; use 'coreos.update'"
        case "/etc/docker/daemon.json":
            "is not read by podman; use 'martlet.registries' and 'martlet.proxy'"
        case let path where path.hasPrefix("/etc/ssl/certs/") && path.hasSuffix(".pem"):
            "is not added to the machine's CAs; list a CA in 'ca_certs.trusted'"
        case Paths.environment
        where file.text.lowercased().contains("_proxy=")
            && !generatedFiles.contains(where: { $0.path == Paths.proxy }):
            "sets no proxy for updates and image pulls; use 'martlet.proxy'"
        default: nil
        }
    }

    private func advice(forKernelArguments text: String) -> String? {
        do throws(KernelArguments.Invalid) {
            _ = try KernelArguments(parsing: text)
            return nil
        } catch {
            return "has invalid arguments, which are not applied: \(error)"
        }
    }

    private mutating func check(mount unit: CloudConfig.Unit) {
        let file = UnitFile(unit.content ?? "")
        if let place = file.value("Mount", "Where"), let top = place.split(separator: "/").first,
            !Reader.topDirectories.contains(String(top))
        {
            warning(
                unit.line,
                "\(quoted(place)) cannot be created on the Martlet image, whose root is read-only; mount below /mnt, /srv or /var"
            )
        }
        guard let type = file.value("Mount", "Type"), !type.isEmpty,
            !type.split(separator: ",").contains(where: { Reader.mountTypes.contains(String($0)) })
        else { return }
        warning(
            unit.line,
            "the Martlet image cannot mount the type \(quoted(type)); use ext4, xfs, vfat, nfs or cifs"
        )
    }

    /// Such a unit only stands in for its successor, which does not get its environment.
    private mutating func checkVariables(in dropIn: String, of unit: String, line: Int) {
        let words = UnitFile(dropIn).settings.filter { $0.key == "Environment" }
            .flatMap { UnitWords($0.value).all.compactMap(\.text) }
        for name in words.map({ String($0.prefix { $0 != "=" }) }) {
            let section =
                ["http_proxy", "https_proxy", "all_proxy", "no_proxy"].contains(name.lowercased())
                ? "martlet.proxy" : Reader.variableSections.first { name.hasPrefix($0.0) }?.1
            guard let section else { continue }
            warning(
                line, "\(quoted(name)) in a drop-in of '\(unit)' has no effect; use '\(section)'")
        }
    }
}

extension CloudConfig.File {
    fileprivate var text: String { String(decoding: content, as: UTF8.self) }

    fileprivate var firstNameServer: Substring? {
        text.split(whereSeparator: \.isNewline).first { $0.hasPrefix("nameserver") }?
            .split(whereSeparator: \.isWhitespace).dropFirst().first
    }
}
