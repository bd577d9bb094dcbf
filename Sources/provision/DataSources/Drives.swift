internal import Base
internal import CloudConfig
internal import Daemon
internal import Glibc
internal import YAML

/// OpenStack's config drive and NoCloud.
extension DataSources {
    private static let seedDirectory = "/var/lib/cloud/seed/nocloud"

    func fromSeed() throws(Diagnostic) -> SourceData? {
        guard let seed = settings.seed else {
            let directory = DataSources.seedDirectory
            return DataSources.exists(root + directory)
                ? try noCloud(in: directory, name: directory) : nil
        }
        guard seed.hasPrefix("http://") || seed.hasPrefix("https://") else {
            let path = seed.hasPrefix("file://") ? String(seed.dropFirst("file://".count)) : seed
            return try noCloud(in: path, name: path)
        }
        let base = seed.hasSuffix("/") ? seed : seed + "/"
        return SourceData(
            name: "NoCloud \(URLText.redacted(seed))",
            text: try download(base + "user-data").text,
            metadata: try Metadata(noCloud: download(base + "meta-data").text))
    }

    func fromDrives() throws(Diagnostic) -> SourceData? {
        guard seesHardware, root.isEmpty else { return nil }
        if drive("cidata") ?? drive("config-2") == nil, DataSources.exists("/run/udev/control") {
            // It also fails for a slow device that is not ours, so the links decide.
            _ = Subprocess(["udevadm", "settle", "--timeout=\(Limits.deviceSeconds)"], on: loop)
        }
        if let device = drive("cidata") {
            return try mounted(device) { (directory) throws(Diagnostic) in
                try noCloud(in: directory, name: device)
            }
        }
        guard let device = drive("config-2") else { return nil }
        return try mounted(device) { (directory) throws(Diagnostic) in
            try configDrive(in: directory, name: device)
        }
    }

    /// Some tools write vfat labels in capitals.
    private func drive(_ label: String) -> String? {
        [label, label.uppercased()].map { "/dev/disk/by-label/\($0)" }.first(
            where: DataSources.exists)
    }

    private func mounted(
        _ device: String, _ body: (String) throws(Diagnostic) -> SourceData
    ) throws(Diagnostic) -> SourceData {
        // Only root can enter the parent; on vfat every file is readable by all.
        let directory = Paths.runtimeRecords + "/drive"
        for path in [Paths.runtimeRecords, directory] { unsafe mkdir(path, 0o700) }
        let options = ["-t", "vfat,iso9660,ext4", "-o", "ro,nosuid,nodev,noexec"]
        try Subprocess(["mount"] + options + [device, directory], on: loop)
            .check("mount the drive '\(device)' as vfat, iso9660 or ext4")
        defer { _ = Subprocess(["umount", directory], on: loop) }
        return try body(directory)
    }

    private func noCloud(in directory: String, name: String) throws(Diagnostic) -> SourceData {
        guard let text = try read(directory + "/user-data") else {
            throw Diagnostic(.error, "the NoCloud source '\(name)' has no 'user-data'")
        }
        if try read(directory + "/network-config") != nil {
            report(
                Diagnostic(.warning, "'network-config' is ignored; use a .network unit, or 'ip='"))
        }
        return SourceData(
            name: "NoCloud \(name)", text: text,
            metadata: try Metadata(noCloud: read(directory + "/meta-data")))
    }

    private func configDrive(in directory: String, name: String) throws(Diagnostic) -> SourceData {
        guard DataSources.exists(root + directory + "/openstack") else {
            throw Diagnostic(
                .error, "the config drive '\(name)' has no 'openstack/latest/user_data'")
        }
        var source = SourceData(
            name: "config drive \(name)", text: try read(directory + "/openstack/latest/user_data"))
        if let bytes = try read(directory + "/openstack/latest/meta_data.json") {
            source.metadata = Metadata(openStack: try DataSources.json(bytes, "meta_data.json"))
        }
        return source
    }

    static func json(_ bytes: [UInt8], _ name: String) throws(Diagnostic) -> JSON {
        guard let json = try? JSON(parsing: TextFile.removingByteOrderMark(bytes)) else {
            throw Diagnostic(.error, "the metadata in '\(name)' is not valid JSON")
        }
        return json
    }

    static func yaml(_ bytes: [UInt8], _ name: String) throws(Diagnostic) -> YAML? {
        guard
            let documents = try? YAML.documents(
                TextFile.removingByteOrderMark(bytes), onDuplicate: { _ in })
        else { throw Diagnostic(.error, "the metadata in '\(name)' is not valid YAML") }
        return documents.first
    }
}

extension Metadata {
    init(openStack json: JSON, addresses: [Variables.Name: String?] = [:]) {
        self.init(
            hostName: json["hostname"]?.text,
            sshKeys: json["public_keys"]?.members?.compactMap(\.value.text) ?? [],
            addresses: addresses)
    }

    fileprivate init(noCloud bytes: [UInt8]?) throws(Diagnostic) {
        let document = try DataSources.yaml(bytes ?? [], "meta-data")
        self.init(
            hostName: document?["local-hostname"]?.strings.first,
            sshKeys: document?["public-keys"]?.strings ?? [])
    }
}

extension YAML {
    /// The scalar, or the scalars of a list or a mapping.
    var strings: [String] {
        switch content {
        case .scalar(let text, _): [text]
        case .list(let items): items.flatMap(\.strings)
        case .map(let entries): entries.flatMap(\.value.strings)
        }
    }
}
