/// Installs the running release on a disk, with systemd-repart.
///
/// Invariants:
/// - A disk that is in use is never written. One with data is written only if the caller says so.
/// - The disk gets the layout of `compose/image`, with the release in slot a.
///
/// Imports: `CloudConfig`, `DataSources`, `BootSlots`, `Daemon`, `EventLoop`, `Base`, the C library.
/// Never: the store, the network.
internal import Base
internal import BootSlots
package import CloudConfig
internal import Daemon
internal import DataSources
package import EventLoop
internal import Glibc

package struct Installer {
    private static let bootDirectory = "/run/martlet-boot"
    private static let bootLoader = "/usr/lib/systemd/boot/efi/systemd-bootx64.efi"
    private static let smallestDisk = 2 << 30
    private static let timeout = Instant.Span.seconds(1_800)

    private let disk: String
    private let loop: Loop

    package init(disk: String, on loop: Loop) {
        // A relative path could be taken for an option.
        self.disk = disk.hasPrefix("/") ? disk : "./" + disk
        self.loop = loop
    }

    /// What the disk holds, such as `gpt` or `ext4`; empty for a blank disk. Throws if it is unfit.
    package func inspect() throws(Diagnostic) -> [String] {
        var info = stat()
        guard unsafe stat(disk, &info) == 0, info.st_mode & S_IFMT == S_IFBLK else {
            throw failure("it is not a block device; 'lsblk' lists the disks")
        }
        // O_EXCL fails while the disk or a partition is mounted, swapped to, or part of another device.
        let descriptor = unsafe open(disk, O_RDWR | O_EXCL | O_CLOEXEC)
        guard descriptor >= 0 else {
            let reason =
                errno == EBUSY
                ? "it is in use; 'lsblk \(disk)' shows by what" : "\(SmallFile.Fault.system(errno))"
            throw failure(reason)
        }
        var start = [UInt8](repeating: 0, count: 1 << 20)
        let (count, size) = (
            unsafe read(descriptor, &start, start.count), lseek(descriptor, 0, SEEK_END)
        )
        close(descriptor)
        guard try words("lsblk", "--nodeps", "--noheadings", "--output=TYPE", disk) != ["part"]
        else {
            throw failure("it is a partition; name the whole disk")
        }
        guard count == start.count, size >= Installer.smallestDisk else {
            throw failure("it is unreadable, or smaller than \(Installer.smallestDisk >> 30) GiB")
        }
        let signatures = Set(try words("wipefs", "--no-act", "--noheadings", "--output=TYPE", disk))
            .sorted()
        return signatures.isEmpty && start.contains { $0 != 0 } ? ["unknown data"] : signatures
    }

    /// Erases the disk. The machine's first boot applies `userData`.
    package func install(userData: [UInt8]?) throws(Diagnostic) {
        let release = try runningRelease()
        let work = "/run/martlet-install-\(getpid())"
        defer { _ = Subprocess(["rm", "-rf", work], on: loop) }
        try Subprocess(["mkdir", "--mode=0700", work], on: loop).check("create '\(work)'")
        try stageBootFiles(in: work + "/esp", kernel: release.kernel)
        let records = work + "/state" + Paths.records.dropFirst("/var".count)
        try Subprocess(["install", "--directory", records], on: loop).check("create '\(records)'")
        if let userData { try write(userData, to: records + "/user-data", mode: 0o600) }
        let slot = ["Type=root", "SizeMinBytes=512M", "SizeMaxBytes=512M"]
        let partitions = [
            (
                "esp",
                [
                    "Type=esp", "Format=vfat", "SizeMinBytes=128M", "SizeMaxBytes=260M", "Weight=0",
                    "CopyFiles=\(work)/esp:/",
                ]
            ),
            ("root-a", slot + ["CopyBlocks=\(release.root)"]), ("root-b", slot),
            ("state", ["Type=linux-generic", "Format=ext4", "CopyFiles=\(work)/state:/"]),
        ]
        for (index, (name, settings)) in partitions.enumerated() {
            let lines = ["[Partition]", "Label=martlet-\(name)"] + settings
            try write(
                Array(lines.joined(separator: "\n").utf8), to: "\(work)/\(index)-\(name).conf")
        }
        let options = ["--empty=force", "--dry-run=no", "--seed=random", "--definitions=\(work)"]
        try Subprocess(["systemd-repart"] + options + [disk], timeout: Installer.timeout, on: loop)
            .check("write '\(disk)'")
    }

    /// The block device with the root file system and its hash tree, and the unified kernel image.
    package func runningRelease() throws(Diagnostic) -> (root: String, kernel: String) {
        let boot = Installer.bootDirectory
        guard unsafe access(boot + "/root", F_OK) == 0 else {
            throw failure(
                "this machine does not run the Martlet image. Boot it by PXE or from a USB drive first"
            )
        }
        let slot = try? SmallFile.read(boot + "/slot", limit: 16).prefix(1)
        return (
            boot + "/root",
            slot.map { "/efi/EFI/martlet/\(String(decoding: $0, as: UTF8.self)).efi" } ?? boot
                + "/kernel.efi"
        )
    }

    private func stageBootFiles(in esp: String, kernel: String) throws(Diagnostic) {
        for (source, target) in [
            (Installer.bootLoader, "BOOT/BOOTX64.EFI"), (kernel, "martlet/a.efi"),
        ] {
            try Subprocess(["install", "-D", source, "\(esp)/EFI/\(target)"], on: loop).check(
                "copy '\(source)'")
        }
        try Subprocess(["mkdir", "-p", esp + "/loader/entries"], on: loop).check("create '\(esp)'")
        let release = String(
            decoding: (try? SmallFile.read("/usr/lib/os-release", limit: 4_096)) ?? [],
            as: UTF8.self)
        let version =
            release.split(separator: "\n").first { $0.hasPrefix("VERSION_ID=") }?.dropFirst(11)
            ?? ""
        let entry = BootEntry.first(release: String(version.filter { $0 != "\"" }))
        try write(Array(entry.text.utf8), to: "\(esp)/loader/entries/\(entry.fileName)")
        try write(
            Array("timeout 0\neditor no\nauto-entries no\nauto-firmware no\n".utf8),
            to: esp + "/loader/loader.conf")
    }

    private func words(_ command: String...) throws(Diagnostic) -> [String] {
        let done = Subprocess(command, on: loop)
        try done.check("inspect '\(disk)'")
        return done.output.split(whereSeparator: \.isWhitespace).map(String.init)
    }

    private func write(_ bytes: [UInt8], to path: String, mode: UInt32 = 0o644) throws(Diagnostic) {
        do throws(SmallFile.Fault) {
            try SmallFile.replace(path, bytes, mode: mode)
        } catch {
            throw Diagnostic(.error, "cannot write '\(path)': \(error)")
        }
    }

    private func failure(_ reason: String) -> Diagnostic {
        Diagnostic(.error, "cannot install on '\(disk)': \(reason)")
    }
}
