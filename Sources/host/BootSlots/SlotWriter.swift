/// How much of a release is durable in a slot. It only saves work after an interruption: the slot is
/// always read back whole before it gets a boot entry.
package struct InstallProgress: Equatable, Sendable {
    package var slot: BootSlot
    /// Identifies the release's content.
    package var content: String
    /// Bytes of the root.
    package var offset: Int

    package var text: String { "\(slot.rawValue) \(content) \(offset)\n" }

    init(slot: BootSlot, content: String, offset: Int) {
        self.slot = slot
        self.content = content
        self.offset = offset
    }

    package init?(text: String) {
        let words = text.split(whereSeparator: \.isWhitespace).map(String.init)
        guard words.count == 3, text.hasSuffix("\n"), let slot = BootSlot(rawValue: words[0]),
            let offset = Int(words[2]), offset >= 0
        else { return nil }
        self.init(slot: slot, content: words[1], offset: offset)
    }
}

/// Turns the segments of a release, as they arrive in order, into the steps of its installation.
package struct SlotWriter: Equatable, Sendable {
    package enum Part: Sendable { case root, kernel }

    /// What is left of `SlotTable.planInstall`.
    private var plan: ArraySlice<DiskStep>
    private var progress: InstallProgress
    private let checkpoint: Int
    private let table: SlotTable
    private let release: String

    /// `saved` is the progress of an earlier installation. It is saved after every `checkpoint` bytes.
    package init(
        _ table: SlotTable, release: String, content: String, saved: InstallProgress?,
        checkpoint: Int
    ) throws(SlotTable.Refusal) {
        plan = try table.planInstall(of: release)[...]
        let isResumed = saved?.slot == table.passive && saved?.content == content
        progress = InstallProgress(
            slot: table.passive, content: content, offset: isResumed ? saved!.offset : 0)
        self.checkpoint = checkpoint
        self.table = table
        self.release = release
    }

    /// The bytes of the root that need not be written again.
    package var durableSize: Int { progress.offset }

    /// A `write` among the steps stands for this segment.
    package mutating func receive(_ part: Part, _ range: Range<Int>) -> [DiskStep] {
        let target: DiskStep.Target = part == .root ? .root(progress.slot) : .kernel(progress.slot)
        var steps = range.lowerBound == 0 ? advance(to: target) : []
        guard part == .root else { return steps + [.write(target)] }
        if range.lowerBound == 0 { steps.append(.saveProgress(progress)) }
        guard range.upperBound > progress.offset else { return steps }
        steps.append(.write(target))
        guard range.upperBound - progress.offset >= checkpoint else { return steps }
        progress.offset = range.upperBound
        return steps + [.sync(target), .saveProgress(progress)]
    }

    /// After the last segment. These steps make the slot bootable.
    package mutating func finish(image: KernelImage?) throws(SlotTable.Refusal) -> [DiskStep] {
        defer { plan = [] }
        try table.requireSupport(by: image, of: release)
        let rest = try table.planInstall(of: release, image: image).suffix(plan.count)
        return Array(rest) + [.saveProgress(nil)]
    }

    /// After a `verify` has failed: nothing in the slot can be kept.
    package static let discard = [DiskStep.saveProgress(nil)]

    private mutating func advance(to target: DiskStep.Target) -> [DiskStep] {
        guard let index = plan.firstIndex(of: .write(target)) else {
            preconditionFailure("the parts arrive in the order of the plan")
        }
        defer { plan = plan[(index + 1)...] }
        return Array(plan[..<index])
    }
}
