/// The decisions of A/B updates: which slot boots, in what order an installation writes, and whether a
/// trial boot is confirmed.
///
/// `SlotTable` reads the boot entries and plans each change as a list of `DiskStep`s.
/// systemd-boot and GRUB share these entries; `BIOSTries` adds the tries that GRUB has counted.
/// `SlotWriter` spreads an installation over the segments of a release, and lets it resume.
/// `BootGate` turns health checks into a verdict. The daemon only performs what they return.
///
/// Invariants, which hold after a power cut at any step:
/// - No step writes the running slot or its kernel image.
/// - A slot has a boot entry only while its content is complete, durable and verified.
/// - The only confirmed slot is never overwritten.
/// - The machine reboots by itself only if it has a confirmed entry to return to.
///
/// Imports: `Base`. Never: files, clocks, the bundle format.
package enum BootSlot: String, CaseIterable, Sendable {
    case a
    case b

    package var other: BootSlot { self == .a ? .b : .a }

    /// The slot's unified kernel image, from the root of the EFI system partition.
    package var kernelPath: String { "/EFI/martlet/\(rawValue).efi" }
}
