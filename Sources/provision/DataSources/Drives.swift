internal import CloudConfig
internal import Daemon
internal import Glibc
internal import PlatformData

/// NoCloud's directory and drive, OpenStack's config drive and Azure's CD.
extension DataSources {
    private static let seedDirectory = "/var/lib/cloud/seed/nocloud"
    private static let customDataFile = Paths.records + "/custom-data"

    func fromSeed(_ seed: String?) throws(Diagnostic) -> SourceData? {
        if let seed, SourceSettings.isURL(seed) { return try download(seed: seed) }
        let path = seed.map { String($0.trimmingPrefix("file://")) } ?? DataSources.seedDirectory
        guard seed != nil || DataSources.exists(root + path) else { return nil }
        return try SourceData(noCloud: path, file: files(in: path))
    }

    func fromDrives() throws(Diagnostic) -> SourceData? {
        guard seesHardware, root.isEmpty else { return nil }
        if drive("cidata") ?? drive("config-2") == nil { awaitDevices() }
        if let device = drive("cidata") {
            return try mounted(device) { (directory) throws(Diagnostic) in
                try SourceData(noCloud: device, file: files(in: directory))
            }
        }
        guard let device = drive("config-2") else { return nil }
        return try mounted(device) { (directory) throws(Diagnostic) in
            guard DataSources.exists(directory + "/openstack") else {
                throw Diagnostic(
                    .error, "the config drive '\(device)' has no 'openstack/latest/user_data'")
            }
            return try SourceData(configDrive: device, file: files(in: directory))
        }
    }

    /// Azure attaches the CD only at the first boot, so a copy serves the later ones.
    func azureCustomData() throws(Diagnostic) -> [UInt8]? {
        let (device, path) = ("/dev/sr0", DataSources.customDataFile)
        guard seesHardware, root.isEmpty else { return try read(path) }
        awaitDevices()
        // A drive without a disc cannot be opened.
        guard (try? FileDescriptor(opening: device, O_RDONLY)) != nil else { return try read(path) }
        let environment = try mounted(device, as: "udf,iso9660") { (directory) throws(Diagnostic) in
            try read(directory + "/ovf-env.xml")
        }
        guard let environment else { return try read(path) }
        let data = try MetadataService.customData(in: environment)
        do throws(SmallFile.Fault) {
            try SmallFile.makeFolder(Paths.records)
            try SmallFile.replace(path, data, mode: 0o600)
        } catch {
            throw Diagnostic(.error, "cannot write '\(path)': \(error)")
        }
        return data
    }

    /// The wait also fails for a slow device that is not ours, so its result is ignored.
    func awaitDevices() {
        guard DataSources.exists("/run/udev/control") else { return }
        _ = Subprocess(["udevadm", "settle", "--timeout=\(Limits.deviceSeconds)"], on: loop)
    }

    /// Some tools write vfat labels in capitals.
    private func drive(_ label: String) -> String? {
        [label, label.uppercased()].map { "/dev/disk/by-label/\($0)" }.first(
            where: DataSources.exists)
    }

    private func files(in directory: String) -> (String) throws(Diagnostic) -> [UInt8]? {
        { (name) throws(Diagnostic) in try read("\(directory)/\(name)") }
    }

    private func mounted<Value>(
        _ device: String, as types: String = "vfat,iso9660,ext4",
        _ body: (String) throws(Diagnostic) -> Value
    ) throws(Diagnostic) -> Value {
        // Only root can enter the parent; on vfat every file is readable by all.
        let directory = Paths.runtimeRecords + "/drive"
        for path in [Paths.runtimeRecords, directory] { unsafe mkdir(path, 0o700) }
        let options = ["-t", types, "-o", "ro,nosuid,nodev,noexec"]
        try Subprocess(["mount"] + options + [device, directory], on: loop)
            .check("mount the drive '\(device)' as \(types.replacing(",", with: " or "))")
        defer { _ = Subprocess(["umount", directory], on: loop) }
        return try body(directory)
    }
}
