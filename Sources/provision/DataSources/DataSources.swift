/// Finds a machine's user data and metadata: in a file, the firmware, a drive, at a URL or in the
/// metadata service of a cloud.
///
/// `SourceSettings` reads the kernel command line and DMI, and `DataSources.find` tries the sources.
///
/// Invariants:
/// - A metadata address is contacted only if DMI or a setting names its platform.
/// - A source that exists and cannot be read is an error, never empty user data.
/// - No message has the password or the query of a URL, or any of the user data.
///
/// Imports: `CloudConfig`, `Daemon`, `Fetch`, `EventLoop`, `YAML`, `Base`, the C library.
/// Never: the meaning of the user data, the store.
package import Base
package import CloudConfig
internal import Daemon
package import EventLoop
internal import Glibc

/// What a source gave.
package struct SourceData: Equatable, Sendable {
    /// As `martlet provision status` shows it.
    package var name: String
    /// Nil when the source has only metadata.
    package var text: [UInt8]?
    package var metadata: Metadata?

    package init(name: String, text: [UInt8]?, metadata: Metadata? = nil) {
        self.name = name
        self.text = text?.allSatisfy { $0 <= 0x20 } == true ? nil : text
        self.metadata = metadata
    }
}

package struct DataSources {
    package static let userDataFile = Paths.records + "/user-data"
    private static let credential = "martlet.user-data"
    private static let firmware = "/sys/firmware/qemu_fw_cfg"
    private static let firmwareKey = "opt/org.martlet/config"

    package var settings: SourceSettings
    /// How long a server that does not answer is retried. The network may still be starting.
    package var patience: Instant.Span
    /// Gets the reason for a wait, and warnings.
    package var report: (Diagnostic) -> Void = { _ in }
    /// A container sees the firmware, the kernel command line and the disks of its host.
    let seesHardware: Bool
    let root: String
    let loop: Loop

    /// With `root`, files are read below that directory and no drive is mounted.
    package init(root: String?, patience: Instant.Span, on loop: Loop) throws(Diagnostic) {
        (self.root, self.patience, self.loop) = (root ?? "", patience, loop)
        seesHardware = !DataSources.exists(self.root + "/run/systemd/container")
        settings = SourceSettings()
        if seesHardware {
            var detected = settings
            detected.detect {
                (try? read("/sys/class/dmi/id/\($0)")).flatMap { $0 }.map(DataSources.line) ?? ""
            }
            settings = detected
        }
        for path in (seesHardware ? ["/proc/cmdline"] : []) + [Paths.records + "/source"] {
            let arguments = try read(path).map(DataSources.line) ?? ""
            try settings.add(arguments: arguments)
        }
    }

    /// The first source that has user data, with the platform's metadata. Nil when there is none.
    package func find() throws(Diagnostic) -> SourceData? {
        let local = try findLocal()
        guard let platform = settings.platform else { return local }
        guard var local, local.text != nil else { return try fetch(platform) }
        var brief = self
        brief.patience = min(patience, Limits.optionalMetadata)
        do throws(Diagnostic) {
            local.metadata = try brief.fetch(platform).metadata
        } catch {
            report(Diagnostic(.warning, error.message))
        }
        return local
    }

    private func findLocal() throws(Diagnostic) -> SourceData? {
        if let source = try file(DataSources.userDataFile, name: "file \(DataSources.userDataFile)")
        {
            unsafe chmod(root + DataSources.userDataFile, 0o600)
            return source
        }
        if let url = settings.url { return try download(url) }
        let credential = DataSources.credential
        if let source = try file(
            "/run/credentials/@system/\(credential)", name: "credential \(credential)")
        {
            return source
        }
        if let source = try fromFirmware() { return source }
        if let source = try fromSeed() { return source }
        // The other platforms attach no such drive, so the boot need not wait for udev.
        return [nil, .openstack].contains(settings.platform) ? try fromDrives() : nil
    }

    private func fromFirmware() throws(Diagnostic) -> SourceData? {
        guard seesHardware else { return nil }
        let (firmware, key) = (DataSources.firmware, DataSources.firmwareKey)
        if root.isEmpty, !DataSources.exists(firmware),
            DataSources.exists("/sys/bus/acpi/devices/QEMU0002:00")
        {
            try Subprocess(["modprobe", "qemu_fw_cfg"], on: loop).check(
                "load the driver for fw_cfg")
        }
        return try file("\(firmware)/by_name/\(key)/raw", name: "fw_cfg \(key)")
    }

    private func file(_ path: String, name: String) throws(Diagnostic) -> SourceData? {
        let source = SourceData(name: name, text: try read(path))
        return source.text == nil ? nil : source
    }

    /// Nil when there is no such file.
    func read(_ path: String) throws(Diagnostic) -> [UInt8]? {
        do throws(SmallFile.Fault) {
            return try SmallFile.read(root + path, limit: CloudConfig::Limits.text)
        } catch {
            if error.isMissing { return nil }
            throw Diagnostic(.error, "cannot read '\(root + path)': \(error)")
        }
    }

    static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    /// Without the white space around it.
    static func line(_ bytes: [UInt8]) -> String {
        let start = bytes.drop { $0 <= 0x20 }
        return String(
            decoding: start.dropLast(start.reversed().prefix { $0 <= 0x20 }.count), as: UTF8.self)
    }
}

extension Subprocess {
    /// `action` completes "cannot ...".
    package func check(_ action: String, line: Int = 0) throws(Diagnostic) {
        guard status == 0 else {
            throw Diagnostic(.error, line: line, "cannot \(action): \(errors)")
        }
    }
}
