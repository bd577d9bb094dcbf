internal import Base
internal import BootSlots

/// A disk with a volatile cache. A block holds the number of its release, or 0 if it is garbage.
struct SimulatedDisk {
    static let rootBlocks = 6
    static let kernelBlocks = 2

    struct Content {
        /// The two roots, the two kernel images, and the new boot loader.
        var files = [[Int]](repeating: [Int](repeating: 0, count: rootBlocks), count: 5)
        var loader = 1
        var entries: [String: String] = [:]
        /// The files in which GRUB counts.
        var tries: [BootSlot: String] = [:]
    }

    enum Write {
        case block(file: Int, index: Int, release: Int)
        case entry(String, text: String?)
        case rename(String, to: String)

        var file: Int? { if case .block(let file, _, _) = self { file } else { nil } }
    }

    private(set) var durable = Content()
    private(set) var visible = Content()
    private var cached: [Write] = []

    /// Release 1 is in slot a.
    init() {
        for file in [0, 2] { durable.files[file] = [Int](repeating: 1, count: Self.rootBlocks) }
        durable.entries["martlet-a.conf"] =
            "title Martlet 1\nsort-key martlet\nversion 1\nefi /EFI/martlet/a.efi\n"
        visible = durable
    }

    static func file(of target: DiskStep.Target) -> (number: Int, blocks: Int) {
        switch target {
        case .root(let slot): (slot == .a ? 0 : 1, rootBlocks)
        case .kernel(let slot): (slot == .a ? 2 : 3, kernelBlocks)
        case .newLoader: (4, 1)
        }
    }

    func holds(_ release: Int, in target: DiskStep.Target) -> Bool {
        let (number, blocks) = Self.file(of: target)
        return visible.files[number].prefix(blocks).allSatisfy { $0 == release }
    }

    mutating func write(_ write: Write) {
        cached.append(write)
        visible.apply(write)
    }

    /// Nil stands for the entries directory.
    mutating func sync(_ file: Int?) {
        for write in cached where write.file == file { durable.apply(write) }
        cached.removeAll { $0.file == file }
    }

    /// The name then leads to the new file's blocks, as far as they have reached the disk.
    mutating func replaceLoader() {
        (durable.loader, visible.loader) = (durable.files[4][0], visible.files[4][0])
    }

    /// Both GRUB and the updater write this sector through the cache.
    mutating func writeTries(_ text: String, of slot: BootSlot) {
        (durable.tries[slot], visible.tries[slot]) = (text, text)
    }

    /// Each cached write is lost, torn or complete.
    mutating func cutPower(_ generator: inout SeededGenerator) {
        for write in cached {
            switch (generator.below(3), write) {
            case (0, _): continue
            case (1, .block(let file, let index, _)):
                durable.apply(.block(file: file, index: index, release: 0))
            case (1, .entry(let name, let text?)):
                durable.apply(.entry(name, text: String(text.prefix(20))))
            default: durable.apply(write)
            }
        }
        (cached, visible) = ([], durable)
    }
}

extension SimulatedDisk.Content {
    fileprivate mutating func apply(_ write: SimulatedDisk.Write) {
        switch write {
        case .block(let file, let index, let release): files[file][index] = release
        case .entry(let name, let text): entries[name] = text
        case .rename(let old, let new):
            if let text = entries.removeValue(forKey: old) { entries[new] = text }
        }
    }
}
