/// New kernel arguments get a second entry for the running slot, with one try. A healthy boot renames
/// it over the confirmed entry. After any other boot it has no try left, and the confirmed one boots.
extension SlotTable {
    /// This boot is the try of new arguments.
    package var isArgumentTrial: Bool {
        argumentTrial.map { $0.entry.isOutOfTries && $0.entry.arguments == bootedArguments }
            ?? false
    }

    /// The entry of arguments whose try was not confirmed.
    var failedArguments: BootEntry? {
        argumentTrial.flatMap { $0.entry.isOutOfTries && !isArgumentTrial ? $0.entry : nil }
    }

    /// Makes the next boot try `wanted`, unless they are confirmed already or have failed.
    /// They wait behind a change of release, so that a failed boot has one cause.
    /// `image` is that of the running slot.
    package func planArguments(_ wanted: KernelArguments, image: KernelImage) -> [DiskStep] {
        guard !isTrialBoot, next == running, let confirmed = entry(of: running),
            wanted != argumentTrial?.entry.arguments
        else { return [] }
        guard wanted != confirmed.arguments else { return removeArgumentTrial }
        let entry = BootEntry(
            slot: running, release: confirmed.release, sequence: nextSequence,
            counter: BootEntry.Counter(left: 1, done: 0)
        ).adding(wanted, to: image)
        return removeArgumentTrial + publish(entry.text, as: entry.fileName)
    }

    /// A change of release takes the next boot from arguments that have not been tried.
    var postponeArguments: [DiskStep] {
        argumentTrial?.entry.isOutOfTries == false ? removeArgumentTrial : []
    }

    /// A rename that was interrupted may have left further names, which would block the counting.
    private var removeArgumentTrial: [DiskStep] {
        let counted = files.filter { $0.slot == running && $0.name != entry(of: running)?.fileName }
        return counted.isEmpty ? [] : counted.map { .removeEntry($0.name) } + [.syncEntries]
    }
}
