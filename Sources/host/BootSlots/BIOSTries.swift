/// The tries that GRUB has counted for a slot. It cannot rename an entry as systemd-boot does, so
/// compose/os/bios/grub.cfg notes them in a file of one sector, together with the entry's name.
package enum BIOSTries {
    /// The file without a count. GRUB writes in place, into the padding.
    package static let blank =
        EnvironmentBlock.signature
        + String(repeating: "#", count: Limits.sector - EnvironmentBlock.signature.utf8.count)

    /// Moves the count into the entry's name, and repairs a file that is missing or damaged.
    /// The rename makes the count void, so no power cut lets a try count twice.
    package static func plan(_ text: String, of slot: BootSlot, in table: SlotTable) -> [DiskStep] {
        guard text != blank else { return [] }
        let block = EnvironmentBlock(text)
        guard let file = table.files.first(where: { $0.name == block["counted"] }),
            var entry = file.entry, entry.slot == slot, let counter = entry.counter,
            let tries = block["tries"]?.count, tries > 0
        else { return [.syncEntries, .resetTries(slot)] }
        entry.counter = .init(left: max(0, counter.left - tries), done: counter.done + tries)
        return [.renameEntry(from: file.name, to: entry.fileName), .syncEntries, .resetTries(slot)]
    }
}
