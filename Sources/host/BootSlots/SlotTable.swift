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
    }

    package let running: BootSlot
    package let runningRelease: String
    private let files: [EntryFile]
    /// In the boot loader's order: those without tries last, otherwise the highest sequence first.
    private let bootOrder: [NamedEntry]

    private struct NamedEntry: Equatable {
        var file: String
        var entry: BootEntry
    }

    package init(running: BootSlot, runningRelease: String, files: [EntryFile]) {
        self.running = running
        self.runningRelease = runningRelease
        self.files = files
        let rank = { (entry: BootEntry) in (entry.isOutOfTries ? 0 : 1, entry.sequence) }
        bootOrder = files.compactMap { file in
            file.entry.map { NamedEntry(file: file.name, entry: $0) }
        }
        .sorted { rank($0.entry) > rank($1.entry) }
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

    package var isTrialBoot: Bool { entry(of: running)?.isConfirmed == false }
    package var hasFallback: Bool { state(of: passive) == .good }

    private var nextSequence: Int { (bootOrder.map(\.entry.sequence).max() ?? 0) + 1 }

    // MARK: Plans

    package func planInstall(of release: String) throws(Refusal) -> [DiskStep] {
        guard release != runningRelease else { throw .alreadyRunning(release: release) }
        guard state(of: running) == .good || !hasFallback else { throw .wouldOverwriteFallback }
        let entry = BootEntry(
            slot: passive, release: release, sequence: nextSequence,
            counter: BootEntry.Counter(left: Limits.tries, done: 0))
        let content = [DiskStep.Target.root(passive), .kernel(passive)].flatMap {
            [DiskStep.write($0), .sync($0), .verify($0)]
        }
        return removePassiveEntries + content + publish(entry.text, as: entry.fileName)
    }

    /// Makes the other slot boot next. If that slot holds an update that waits for its reboot, the
    /// update is withdrawn instead: either way the next boot is of the earlier release.
    package func planRollback() throws(Refusal) -> [DiskStep] {
        guard case (let file, var entry)? = find(passive) else { throw .otherSlotEmpty }
        guard !entry.isOutOfTries else { throw .otherSlotBad(release: entry.release) }
        if next == passive {
            return !entry.isConfirmed && state(of: running) == .good ? removePassiveEntries : []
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

    private func publish(_ text: String, as name: String) -> [DiskStep] {
        [
            .writeTemporaryEntry(text: text), .syncEntries,
            .renameEntry(from: DiskStep.temporaryEntry, to: name), .syncEntries,
        ]
    }

    private func renameRunningEntry(
        _ change: (BootEntry.Counter) -> BootEntry.Counter?
    ) -> [DiskStep] {
        guard case (let file, var entry)? = find(running), let counter = entry.counter else {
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
        case .otherSlotEmpty: "the other slot is empty"
        case .otherSlotBad(let release):
            "version \(release) in the other slot failed its trial boot. Install it again to retry"
        }
    }
}
