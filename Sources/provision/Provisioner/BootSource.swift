internal import CloudConfig
internal import Daemon
internal import EventLoop
internal import Glibc

/// A cloud-config that the machine was given for its boot.
struct BootSource {
    /// As `martlet provision status` shows it.
    var name: String
    var text: [UInt8]

    private static let file = Records.directory + "/user-data"
    private static let firmware = "/sys/firmware/qemu_fw_cfg"
    private static let firmwareKey = "opt/org.martlet/config"
    private static let driveFile = "openstack/latest/user_data"

    /// The first source that is not empty. A source that exists and cannot be read is an error.
    static func find(on loop: Loop) throws(Diagnostic) -> BootSource? {
        if let source = try read(file, name: "file \(file)") {
            unsafe chmod(file, 0o600)
            return source
        }
        // A container sees the firmware and the disks of its host.
        guard !exists("/run/systemd/container") else { return nil }
        if let source = try fromFirmware(loop) { return source }
        return try fromDrive(loop)
    }

    private static func fromFirmware(_ loop: Loop) throws(Diagnostic) -> BootSource? {
        if !exists(firmware), exists("/sys/bus/acpi/devices/QEMU0002:00") {
            try Subprocess(["modprobe", "qemu_fw_cfg"], on: loop).check(
                "load the driver for fw_cfg")
        }
        return try read("\(firmware)/by_name/\(firmwareKey)/raw", name: "fw_cfg \(firmwareKey)")
    }

    private static func fromDrive(_ loop: Loop) throws(Diagnostic) -> BootSource? {
        if drive == nil, exists("/run/udev/control") {
            // It also fails for a slow device that is not ours, so the link below decides.
            _ = Subprocess(["udevadm", "settle", "--timeout=\(Limits.deviceSeconds)"], on: loop)
        }
        guard let drive else { return nil }
        // Only root can enter the parent; on vfat every file is readable by all.
        let directory = Records.runtimeDirectory + "/drive"
        unsafe mkdir(directory, 0o700)
        let options = ["-t", "vfat,iso9660", "-o", "ro,nosuid,nodev,noexec"]
        try Subprocess(["mount"] + options + [drive, directory], on: loop)
            .check("mount the config drive '\(drive)' as vfat or iso9660")
        defer { _ = Subprocess(["umount", directory], on: loop) }
        guard exists("\(directory)/openstack") else {
            throw Diagnostic(.error, "the config drive '\(drive)' has no '\(driveFile)'")
        }
        return try read("\(directory)/\(driveFile)", name: "config drive \(drive)")
    }

    /// Some tools write vfat labels in capitals.
    private static var drive: String? {
        ["config-2", "CONFIG-2"].map { "/dev/disk/by-label/\($0)" }.first(where: exists)
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    private static func read(_ path: String, name: String) throws(Diagnostic) -> BootSource? {
        do throws(SmallFile.Fault) {
            let text = try SmallFile.read(path, limit: CloudConfig::Limits.text)
            return text.allSatisfy { $0 <= 0x20 } ? nil : BootSource(name: name, text: text)
        } catch {
            if case .system(ENOENT) = error { return nil }
            throw Diagnostic(.error, "cannot read the cloud-config from \(name): \(error)")
        }
    }
}
