/// The two slots as the boot loader sees them, and the plans that change them.
package struct SlotTable: Equatable, Sendable {
    package enum State: Equatable, Sendable {
        /// → `trial` by an installation.
        case empty
        /// → `good` by a healthy boot, → `bad` by a failed one or when the tries run out.
        case trial(triesLeft: Int)
        /// → `empty` when an installation begins.
        case good
        /// → `empty` when an installation begins.
        case bad
    }

    package enum Refusal: Error, Equatable, Sendable {
        case alreadyRunning(release: String)
        /// The running slot is unconfirmed, and the other is the only one to fall back to.
        case wouldOverwriteFallback
        case otherSlotEmpty
        case otherSlotBad(release: String)
        case needsUEFI(release: String)
        case takesNoArguments(release: String)
    }

    package let running: BootSlot
    package let runningRelease: String
    let bootedArguments: KernelArguments
    private let isBIOS: Bool
    let files: [EntryFile]
    /// In the boot loader's order: those without tries last, otherwise the highest sequence first.
    private let bootOrder: [NamedEntry]
    /// The running slot's second entry. Such entries are not in `bootOrder`.
    let argumentTrial: NamedEntry?
    let nextSequence: Int

    struct NamedEntry: Equatable {
        var file: String
        var entry: BootEntry
    }

    /// `commandLine` is that of the running kernel. Only GRUB names the slot there.
    package init(
        running: BootSlot, runningRelease: String, files: [EntryFile], commandLine: String = ""
    ) {
        self.running = running
        self.runningRelease = runningRelease
        self.files = files
        bootedArguments = KernelArguments(commandLine: commandLine)
        isBIOS = commandLine.split(separator: " ").contains { $0.hasPrefix("martlet.slot=") }
        let rank = { (entry: BootEntry) in (entry.isOutOfTries ? 0 : 1, entry.sequence) }
        let all = files.compactMap { file in
            file.entry.map { NamedEntry(file: file.name, entry: $0) }
        }
        .sorted { rank($0.entry) > rank($1.entry) }
        let confirmed = all.map(\.entry).filter(\.isConfirmed)
        let triesArguments = { (entry: BootEntry) in
            confirmed.contains { $0.slot == entry.slot && $0.arguments != entry.arguments }
        }
        bootOrder = all.filter { !triesArguments($0.entry) }
        argumentTrial = all.first { $0.entry.slot == running && triesArguments($0.entry) }
        nextSequence = (all.map(\.entry.sequence).max() ?? 0) + 1
    }

    package var passive: BootSlot { running.other }

    private func find(_ slot: BootSlot) -> (file: String, entry: BootEntry)? {
        bootOrder.first { $0.entry.slot == slot }.map { ($0.file, $0.entry) }
    }

    package func entry(of slot: BootSlot) -> BootEntry? { find(slot)?.entry }

    /// The slot that the boot loader will choose.
    package var next: BootSlot? { bootOrder.first?.entry.slot }

    package func state(of slot: BootSlot) -> State {
        guard let entry = entry(of: slot) else { return .empty }
        guard let counter = entry.counter else { return .good }
        // The boot loader counts a try before it starts it, so the last try runs with none left.
        return counter.left == 0 && slot != running ? .bad : .trial(triesLeft: counter.left)
    }

    package var isTrialBoot: Bool { entry(of: running)?.isConfirmed == false || isArgumentTrial }
    package var hasFallback: Bool { state(of: passive) == .good }
    /// A reboot after this trial boot has failed leads to a confirmed entry.
    package var canRevertTrial: Bool { hasFallback || isArgumentTrial }

    /// A new release inherits these.
    private var arguments: KernelArguments { entry(of: running)?.arguments ?? KernelArguments() }

    /// Refuses a release that would not boot as this machine does.
    func requireSupport(by image: KernelImage?, of release: String) throws(Refusal) {
        guard image == nil else { return }
        guard !isBIOS else { throw .needsUEFI(release: release) }
        guard arguments.isEmpty else { throw .takesNoArguments(release: release) }
    }

    // MARK: Plans

    /// `image` changes only the text of the new entry.
    package func planInstall(of release: String, image: KernelImage? = nil) throws(Refusal)
        -> [DiskStep]
    {
        guard release != runningRelease else { throw .alreadyRunning(release: release) }
        guard state(of: running) == .good || !hasFallback else { throw .wouldOverwriteFallback }
        let entry = BootEntry(
            slot: passive, release: release, sequence: nextSequence,
            counter: BootEntry.Counter(left: Limits.tries, done: 0)
        ).adding(arguments, to: image)
        let content = [DiskStep.Target.root(passive), .kernel(passive)].flatMap {
            [DiskStep.write($0), .sync($0), .verify($0)]
        }
        return postponeArguments + removePassiveEntries + content
            + publish(entry.text, as: entry.fileName)
    }

    /// Makes the other slot boot next. If that slot holds an update that waits for its reboot, the
    /// update is withdrawn instead: either way the next boot is of the earlier release.
    /// `bootsByBIOS` says whether the other slot's release does.
    package func planRollback(bootsByBIOS: Bool = true) throws(Refusal) -> [DiskStep] {
        guard case (let file, var entry)? = find(passive) else { throw .otherSlotEmpty }
        guard !entry.isOutOfTries else { throw .otherSlotBad(release: entry.release) }
        if next == passive {
            return !entry.isConfirmed && state(of: running) == .good ? removePassiveEntries : []
        }
        guard bootsByBIOS || !isBIOS else { throw .needsUEFI(release: entry.release) }
        entry.sequence = nextSequence
        return postponeArguments + publish(entry.text, as: file)
    }

    /// Makes the running slot boot next again, and keeps the other as its fallback.
    package func planCancelRollback() -> [DiskStep] {
        guard next == passive, hasFallback, case (let file, var entry)? = find(running) else {
            return []
        }
        entry.sequence = nextSequence
        return publish(entry.text, as: file)
    }

    package func planConfirm() -> [DiskStep] { renameRunningEntry { _ in nil } }

    package func planMarkBad() -> [DiskStep] {
        renameRunningEntry { BootEntry.Counter(left: 0, done: max(1, $0.done)) }
    }

    /// Syncs even if there is no entry: an earlier removal may not be durable yet.
    private var removePassiveEntries: [DiskStep] {
        files.filter { $0.slot == passive }.map { .removeEntry($0.name) } + [.syncEntries]
    }

    func publish(_ text: String, as name: String) -> [DiskStep] {
        [
            .writeTemporaryEntry(text: text), .syncEntries,
            .renameEntry(from: DiskStep.temporaryEntry, to: name), .syncEntries,
        ]
    }

    private func renameRunningEntry(
        _ change: (BootEntry.Counter) -> BootEntry.Counter?
    ) -> [DiskStep] {
        let booted =
            isArgumentTrial ? argumentTrial.map { (file: $0.file, entry: $0.entry) } : find(running)
        guard case (let file, var entry)? = booted, let counter = entry.counter else {
            return []
        }
        entry.counter = change(counter)
        return [.renameEntry(from: file, to: entry.fileName), .syncEntries]
    }
}

extension SlotTable.Refusal: CustomStringConvertible {
    package var description: String {
        switch self {
        case .alreadyRunning(let release): "version \(release) is already running"
        case .wouldOverwriteFallback:
            "this boot is not confirmed yet, and the other slot is the only good one. Wait for the "
                + "confirmation, or roll back and reboot"
        case .needsUEFI(let release):
            "this machine boots by BIOS, and version \(release) boots only by UEFI"
        case .takesNoArguments(let release):
            "version \(release) cannot boot with this machine's added kernel arguments. Empty "
                + "/etc/martlet/kernel-arguments and reboot first"
        case .otherSlotEmpty: "the other slot is empty"
        case .otherSlotBad(let release):
            "version \(release) in the other slot failed its trial boot. Install it again to retry"
        }
    }
}
