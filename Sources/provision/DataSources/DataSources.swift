/// Finds a machine's user data and metadata: in a file, the firmware, a drive, at a URL or in the
/// metadata service of a cloud.
///
/// It reads the sources that `SourceSearch` asks for, and hands their bytes to `PlatformData`.
///
/// Invariants:
/// - A source that exists and cannot be read is an error, never empty user data.
/// - No message has the password or the query of a URL, or any of the user data.
///
/// Imports: `PlatformData`, `CloudConfig`, `Daemon`, `Fetch`, `EventLoop`, `Base`, the C library.
/// Never: the meaning of the user data, the store.
package import Base
package import CloudConfig
internal import Daemon
package import EventLoop
internal import Glibc
package import PlatformData

package struct DataSources {
    package static let userDataFile = Paths.records + "/user-data"
    private static let credential = "martlet.user-data"
    private static let firmware = "/sys/firmware/qemu_fw_cfg"
    private static let firmwareKey = "opt/org.martlet/config"

    package var settings: SourceSettings
    /// How long a server that does not answer is retried. The network may still be starting.
    package var timeout: Instant.Span
    /// Gets the reason for a wait.
    package var report: (Diagnostic) -> Void = { _ in }
    /// A container sees the firmware, the kernel command line and the disks of its host.
    let seesHardware: Bool
    let root: String
    let loop: Loop

    /// With `root`, files are read below that directory and no drive is mounted.
    package init(root: String?, timeout: Instant.Span, on loop: Loop) throws(Diagnostic) {
        (self.root, self.timeout, self.loop) = (root ?? "", timeout, loop)
        seesHardware = !DataSources.exists(self.root + "/run/systemd/container")
        settings = SourceSettings()
        if seesHardware {
            var detected = settings
            detected.detect {
                (try? read("/sys/class/dmi/id/\($0)"))?.trimmedText ?? ""
            }
            settings = detected
        }
        for path in (seesHardware ? ["/proc/cmdline"] : []) + [Paths.records + "/source"] {
            let arguments = try read(path)?.trimmedText ?? ""
            try settings.add(arguments: arguments)
        }
    }

    package func find() throws(Diagnostic) -> SourceData? {
        try SourceSearch(settings, read: data(from:)).find()
    }

    package func findBeforeNetwork() throws(Diagnostic) -> SourceData? {
        try SourceSearch(settings, read: data(from:)).findBeforeNetwork()
    }

    private func data(from source: Source) throws(Diagnostic) -> SourceData? {
        let (path, credential) = (DataSources.userDataFile, DataSources.credential)
        var brief = self
        brief.timeout = min(timeout, Limits.optionalMetadata)
        switch source {
        case .file:
            unsafe chmod(root + path, 0o600)
            return try file(path, name: "file \(path)")
        case .url(let url): return try download(url)
        case .credential:
            return try file(
                "/run/credentials/@system/\(credential)", name: "credential \(credential)")
        case .firmware: return try fromFirmware()
        case .seed(let seed): return try fromSeed(seed)
        case .drive: return try fromDrives()
        case .platform(let platform, let isOptional):
            return try (isOptional ? brief : self).fetch(platform)
        case .linkLocal(let platform): return try brief.fetchFromLinkLocal(platform)
        }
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
}

extension Subprocess {
    /// `action` completes "cannot ...".
    package func check(_ action: String, line: Int = 0) throws(Diagnostic) {
        guard status == 0 else {
            throw Diagnostic(.error, line: line, "cannot \(action): \(errors)")
        }
    }
}
