package import BootSlots

/// The release that an installation copies.
package struct RunningRelease: Equatable, Sendable {
    /// The block device with the root file system and its hash tree.
    static let root = "/run/martlet-boot/root"
    /// A machine that runs from memory has no such file.
    static let slotFile = "/run/martlet-boot/slot"
    /// What a takeover keeps of the machine's previous system, as files below /var.
    static let keptState = "/run/martlet-boot/state.tar"

    let version: String
    /// The path of the unified kernel image.
    let kernel: String
    package var image: KernelImage?
    package var hasKeptState = false
    /// The path of the builder that has come on the running disk.
    package var builder: String?

    /// The arguments are the texts of os-release and of `slotFile`.
    package init(osRelease: String, slot: String) {
        let line = osRelease.split(separator: "\n").first { $0.hasPrefix("VERSION_ID=") }
        version = String((line ?? "").trimmingPrefix("VERSION_ID=")).filter { $0 != "\"" }
        kernel =
            BootSlot(rawValue: String(slot.prefix(1))).map { "/efi" + $0.kernelPath }
            ?? "/run/martlet-boot/kernel.efi"
    }
}
