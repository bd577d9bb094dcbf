/// Installs the running release on a disk, with systemd-repart.
/// `TargetDisk`, `RunningRelease` and `InstallPlan` decide, without IO; this type looks and performs.
///
/// Invariants:
/// - A disk that is in use is never written. One with data is written only if the caller says so.
/// - The disk gets the layout of `compose/image`, with the release in slot a. It boots by UEFI and BIOS.
///
/// Imports: `CloudConfig`, `DataSources`, `BootSlots`, `Patches`, `Daemon`, `EventLoop`, `Wire`, `Base`,
/// the C library.
/// Never: the store, the network.
internal import Base
internal import BootSlots
package import CloudConfig
internal import Daemon
internal import DataSources
package import EventLoop
internal import Glibc
internal import Patches
internal import Wire

package struct Installer {
    private static let largestKernel = 64 << 20
    private static let timeout = Instant.Span.seconds(1_800)

    private let disk: String
    private let work = "/run/martlet-install-\(getpid())"
    private let loop: Loop

    package init(disk: String, on loop: Loop) {
        // A relative path could be taken for an option.
        self.disk = disk.hasPrefix("/") ? disk : "./" + disk
        self.loop = loop
    }

    /// Refuses what it can, and changes nothing. `data` is what the plan would erase.
    /// The machine's first boot applies `userData`.
    package func prepare(userData: [UInt8]?, kernelArguments: String, mayWipe: Bool)
        throws(Diagnostic) -> (plan: InstallPlan, data: String?)
    {
        let arguments: KernelArguments
        do {
            arguments = try KernelArguments(parsing: kernelArguments)
        } catch {
            throw failure("invalid kernel arguments: \(error)")
        }
        let target = try inspect()
        if let refusal = target.refusal(mayWipe: mayWipe) { throw failure(refusal) }
        let plan = InstallPlan(
            try runningRelease(), userData: userData, arguments: arguments, work: work)
        return (plan, target.data)
    }

    /// Erases the disk.
    package func install(_ plan: InstallPlan) throws(Diagnostic) {
        defer { _ = Subprocess(["rm", "-rf", work], on: loop) }
        try run(["mkdir", "--mode=0700", work], "create '\(work)'")
        for step in plan.steps { try perform(step) }
    }

    private func inspect() throws(Diagnostic) -> TargetDisk {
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
        var start = [UInt8](repeating: 0, count: TargetDisk.sampleSize)
        let (count, size) = (
            unsafe read(descriptor, &start, start.count), lseek(descriptor, 0, SEEK_END)
        )
        close(descriptor)
        return TargetDisk(
            isPartition: try words("lsblk", "--nodeps", "--noheadings", "--output=TYPE", disk) == [
                "part"
            ],
            size: size, sample: Array(start.prefix(max(0, count))),
            signatures: try words("wipefs", "--no-act", "--noheadings", "--output=TYPE", disk))
    }

    private func runningRelease() throws(Diagnostic) -> RunningRelease {
        guard unsafe access(RunningRelease.root, F_OK) == 0 else {
            throw failure(
                "this machine does not run the Martlet image. Boot it by PXE or from a USB drive first"
            )
        }
        let text = { (path: String) in
            String(decoding: (try? SmallFile.read(path, limit: 4_096)) ?? [], as: UTF8.self)
        }
        var release = RunningRelease(
            osRelease: text("/usr/lib/os-release"), slot: text(RunningRelease.slotFile))
        let kernel = try? SmallFile.read(release.kernel, limit: Installer.largestKernel)
        release.image = KernelImage(header: kernel ?? [])
        release.hasKeptState = FileStamp(of: RunningRelease.keptState) != nil
        release.builder = [false, true].map {
            ReleaseBuilder.pathOnDisk(of: release.version, genericKernel: $0)
        }.first { FileStamp(of: $0) != nil }
        guard release.image != nil else {
            throw failure("'\(release.kernel)' is missing or damaged")
        }
        return release
    }

    private func perform(_ step: InstallPlan.Step) throws(Diagnostic) {
        switch step {
        case .makeDirectory(let path):
            try run(["install", "--directory", path], "create '\(path)'")
        case .copy(let source, let target):
            try run(["install", "-D", source, target], "copy '\(source)'")
        case .write(let bytes, let path, let mode): try write(bytes, to: path, mode: mode)
        case .unpack(let archive, let folder):
            try run(
                ["tar", "-xpf", archive, "--numeric-owner", "-C", folder], "unpack '\(archive)'")
        case .partition:
            let options = [
                "--empty=force", "--dry-run=no", "--seed=random", "--definitions=\(work)",
            ]
            try run(["systemd-repart"] + options + [disk], "write '\(disk)'")
        case .embed(let file, let sector):
            try run(
                ["dd", "if=\(file)", "of=\(disk)", "seek=\(sector)", "conv=notrunc,fsync"],
                "write '\(disk)'")
        }
    }

    private func run(_ command: [String], _ purpose: String) throws(Diagnostic) {
        let done = Subprocess(command, timeout: Installer.timeout, on: loop)
        guard done.status != 0 else { return }
        // systemd-repart draws a progress bar, with carriage returns, before it names the cause.
        let cause = done.errors.split { $0 == "\r" }.last ?? ""
        throw Diagnostic(.error, "cannot \(purpose): \(cause)")
    }

    private func words(_ command: String...) throws(Diagnostic) -> [String] {
        let done = Subprocess(command, on: loop)
        try done.check("inspect '\(disk)'")
        return done.output.split(whereSeparator: \.isWhitespace).map(String.init)
    }

    private func write(_ bytes: [UInt8], to path: String, mode: UInt32) throws(Diagnostic) {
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
