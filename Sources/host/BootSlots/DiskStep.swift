/// One operation on the disk. A step that fails ends its plan.
package enum DiskStep: Equatable, Sendable {
    /// The two files of a release, and the boot loader that its root holds.
    package enum Target: Equatable, Sendable {
        case root(BootSlot)
        case kernel(BootSlot)
        /// A file beside the installed boot loader, which the firmware ignores.
        case newLoader
    }

    /// Writes the release's content, as it arrives. Nothing is durable yet.
    case write(Target)
    case sync(Target)
    /// Reads from the device, not from the page cache, and compares the hash with the manifest's.
    case verify(Target)

    case removeEntry(String)
    /// Writes `temporaryEntry`, which the boot loader ignores.
    case writeTemporaryEntry(text: String)
    /// Replaces `to` if it exists.
    case renameEntry(from: String, to: String)
    /// Makes the entries directory and its files durable.
    case syncEntries
    /// Durably writes `BIOSTries.blank` over the slot's file of tries.
    case resetTries(BootSlot)

    /// Renames `newLoader` over the installed boot loader, and makes that durable.
    case replaceLoader
    /// Durably replaces the record of progress; nil removes it. Its failure does not end the plan.
    case saveProgress(InstallProgress?)

    package static let temporaryEntry = "martlet.tmp"
}
