package import BootSlots
internal import CloudConfig

/// The steps that give a disk the layout of compose/os/make-disk. All files are gathered in a work
/// directory first, so that a missing one leaves the disk as it was.
package struct InstallPlan: Sendable {
    package enum Step: Equatable, Sendable {
        case makeDirectory(String)
        /// Creates the directories of the target.
        case copy(String, to: String)
        case write([UInt8], to: String, mode: UInt32)
        /// Unpacks a tar archive, with its owners and modes.
        case unpack(String, into: String)
        /// Erases the disk, and fills it from the definitions in the work directory.
        case partition
        /// Writes a file to the disk, from this sector of 512 bytes.
        case embed(String, sector: Int)
    }

    private static let uefiLoader = "/usr/lib/systemd/boot/efi/systemd-bootx64.efi"
    private static let biosLoader = "/usr/lib/martlet/bios"
    /// compose/os/bios/make-grub builds GRUB for these sectors, which no partition may use.
    /// The boot sector comes last, because it leads to the other file.
    private static let embedded = [(file: "core.img", sector: 64), (file: "boot.img", sector: 0)]

    private let work: String
    package private(set) var steps: [Step] = []

    package init(
        _ release: RunningRelease, userData: [UInt8]?, arguments: KernelArguments, work: String
    ) {
        self.work = work
        addBootFiles(of: release, arguments)
        addState(userData, of: release)
        addDefinitions()
        for (file, _) in Self.embedded {
            steps.append(.copy("\(Self.biosLoader)/\(file)", to: "\(work)/\(file)"))
        }
        steps.append(.partition)
        steps += Self.embedded.map { Step.embed("\(work)/\($0.file)", sector: $0.sector) }
    }

    private mutating func addBootFiles(of release: RunningRelease, _ arguments: KernelArguments) {
        let esp = work + "/esp"
        let entry = BootEntry.first(release: release.version).adding(arguments, to: release.image)
        steps += [
            .copy(Self.uefiLoader, to: "\(esp)/EFI/BOOT/BOOTX64.EFI"),
            .copy("\(Self.biosLoader)/grub/grub.cfg", to: "\(esp)/grub/grub.cfg"),
            .copy(release.kernel, to: esp + entry.slot.kernelPath),
            .makeDirectory("\(esp)/loader/entries"),
        ]
        add(entry.text, as: "\(esp)/loader/entries/\(entry.fileName)")
        add(
            "timeout 0\neditor no\nauto-entries no\nauto-firmware no\n",
            as: "\(esp)/loader/loader.conf")
    }

    private mutating func addState(_ userData: [UInt8]?, of release: RunningRelease) {
        let records = "\(work)/state\(Paths.records.dropFirst("/var".count))"
        steps.append(.makeDirectory(records))
        if release.hasKeptState {
            steps.append(.unpack(RunningRelease.keptState, into: work + "/state"))
        }
        if let builder = release.builder {
            steps.append(.copy(builder, to: "\(work)/state\(builder.dropFirst("/var".count))"))
        }
        if let userData { steps.append(.write(userData, to: records + "/user-data", mode: 0o600)) }
    }

    /// See repart.d(5).
    private mutating func addDefinitions() {
        let slot = ["Type=root", "SizeMinBytes=512M", "SizeMaxBytes=512M"]
        let esp = ["Type=esp", "Format=vfat", "SizeMinBytes=128M", "SizeMaxBytes=260M", "Weight=0"]
        let partitions: [(String, [String])] = [
            ("esp", esp + ["CopyFiles=\(work)/esp:/"]),
            ("root-a", slot + ["CopyBlocks=\(RunningRelease.root)"]), ("root-b", slot),
            ("state", ["Type=linux-generic", "Format=ext4", "CopyFiles=\(work)/state:/"]),
        ]
        for (index, (name, settings)) in partitions.enumerated() {
            let lines = ["[Partition]", "Label=martlet-\(name)"] + settings
            add(lines.joined(separator: "\n"), as: "\(work)/\(index)-\(name).conf")
        }
    }

    private mutating func add(_ text: String, as path: String) {
        steps.append(.write(Array(text.utf8), to: path, mode: 0o644))
    }
}
