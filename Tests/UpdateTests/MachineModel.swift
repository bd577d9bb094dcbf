import BootSlots

/// A machine's disk with a write cache, and systemd-boot's choice and counting of entries.
/// The boot loader here shares no code with `SlotTable`.
struct MachineModel {
    struct Disk {
        var entries: [String: String] = [:]
        /// The release in each root and kernel image; missing if it is partly written.
        var content: [String: String] = [:]

        mutating func apply(_ write: Write) {
            switch write {
            case .content(let target, let release): content[target] = release
            case .entry(let name, let text): entries[name] = text
            case .rename(let old, let new):
                if let text = entries.removeValue(forKey: old) { entries[new] = text }
            }
        }
    }

    enum Write {
        case content(String, String?)
        case entry(String, String?)
        case rename(String, String)

        var target: String? { if case .content(let target, _) = self { target } else { nil } }
    }

    var durable = Disk()
    var cached: [Write] = []
    var running = BootSlot.a
    /// The `options` of the entry that was booted.
    var commandLine = ""
    /// The disk stores something else than it is given.
    var corruptsWrites = false

    /// `entries` are file names with their release and sequence. Each slot holds its entry's release.
    init(running: BootSlot = .a, _ entries: [(name: String, release: String, sequence: Int)]) {
        self.running = running
        for (name, release, sequence) in entries {
            let slot = Self.slot(of: name)
            durable.entries[name] =
                "title Martlet \(release)\nsort-key martlet\nversion \(sequence)\n"
                + "efi /EFI/martlet/\(slot).efi\n"
            for target in Self.targets(slot) { durable.content[target] = release }
        }
    }

    private static func slot(of name: String) -> BootSlot { name.hasPrefix("martlet-a") ? .a : .b }

    private static func targets(_ slot: BootSlot) -> [String] {
        [DiskStep.Target.root(slot), .kernel(slot)].map { "\($0)" }
    }

    var visible: Disk { cached.reduce(into: durable) { $0.apply($1) } }

    var table: SlotTable {
        SlotTable(
            running: running, runningRelease: visible.content[Self.targets(running)[0]] ?? "",
            files: visible.entries.sorted(by: <).map { EntryFile(name: $0.key, text: $0.value) },
            commandLine: commandLine)
    }

    /// The steps of `SlotWriter` for a release with one segment in each part.
    func planInstall(of release: String, image: KernelImage?) throws -> [DiskStep] {
        var writer = try SlotWriter(
            table, release: release, content: "c", saved: nil, checkpoint: 2)
        var steps = writer.receive(.root, 0..<1)
        steps += writer.receive(.kernel, 0..<1)
        return steps + (try writer.finish(image: image))
    }

    /// False if the step fails.
    mutating func perform(_ step: DiskStep, release: String) -> Bool {
        switch step {
        case .write(let target):
            cached += [
                .content("\(target)", nil), .content("\(target)", corruptsWrites ? nil : release),
            ]
        case .sync(let target): flush("\(target)")
        case .verify(let target): return visible.content["\(target)"] == release
        case .removeEntry(let name): cached.append(.entry(name, nil))
        case .writeTemporaryEntry(let text):
            cached += [.entry(DiskStep.temporaryEntry, ""), .entry(DiskStep.temporaryEntry, text)]
        case .renameEntry(let old, let new): cached.append(.rename(old, new))
        case .syncEntries: flush(nil)
        case .saveProgress: break
        case .replaceLoader, .resetTries: preconditionFailure("`SlotTable` plans no such step")
        }
        return true
    }

    mutating func perform(_ plan: [DiskStep], release: String = "") {
        _ = plan.allSatisfy { perform($0, release: release) }
    }

    private mutating func flush(_ target: String?) {
        for write in cached where write.target == target { durable.apply(write) }
        cached.removeAll { $0.target == target }
    }

    /// Every state that a power cut can leave: any subset of the cached writes has reached the disk.
    var powerCuts: [MachineModel] {
        (0..<1 << cached.count).map { subset in
            var machine = self
            machine.cached = []
            for (index, write) in cached.enumerated() where subset >> index & 1 == 1 {
                machine.durable.apply(write)
            }
            return machine
        }
    }

    // MARK: systemd-boot

    struct Entry {
        var name: String
        var release: String
        var sequence: Int
        var triesLeft: Int?
        var triesDone: Int
    }

    var loaderEntries: [Entry] {
        let entries = durable.entries.compactMap { name, text -> Entry? in
            guard let file = name.wholeMatch(of: #/martlet-[ab](?:\+(\d+)(?:-(\d+))?)?\.conf/#),
                let body = text.firstMatch(
                    of: #/title Martlet (.*)\nsort-key martlet\nversion (\d+)/#)
            else { return nil }
            return Entry(
                name: name, release: String(body.1), sequence: Int(body.2)!,
                triesLeft: file.1.map { Int($0)! }, triesDone: file.2.map { Int($0)! } ?? 0)
        }
        return entries.sorted {
            ($0.triesLeft == 0 ? 1 : 0, -$0.sequence) < ($1.triesLeft == 0 ? 1 : 0, -$1.sequence)
        }
    }

    func isIntact(_ entry: Entry) -> Bool {
        Self.targets(Self.slot(of: entry.name)).allSatisfy { durable.content[$0] == entry.release }
    }

    /// Returns the release that starts.
    @discardableResult
    mutating func reboot() -> String? {
        cached = []
        guard let entry = loaderEntries.first, isIntact(entry) else { return nil }
        running = Self.slot(of: entry.name)
        commandLine =
            durable.entries[entry.name]?.firstMatch(of: #/\noptions (.*)/#).map { String($0.1) }
            ?? ""
        if let left = entry.triesLeft, left > 0 {
            durable.apply(
                .rename(entry.name, "martlet-\(running)+\(left - 1)-\(entry.triesDone + 1).conf"))
        }
        return entry.release
    }
}
