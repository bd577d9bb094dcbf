internal import BootSlots

/// systemd-boot's choice and counting of entries. It shares no code with `SlotTable`.
struct SimulatedLoader {
    struct Entry {
        var name: String
        var slot: BootSlot
        var version: String
        var sequence: Int
        /// Nil for a confirmed entry.
        var tries: (left: Int, done: Int)?

        var release: Int { SimulatedLoader.release(of: version) }

        /// The file's name after the loader has counted a try.
        var countedName: String {
            tries.map { "martlet-\(slot.rawValue)+\(max(0, $0.left - 1))-\($0.done + 1).conf" }
                ?? name
        }
    }

    /// In the order of preference. Files that name no program are ignored.
    let entries: [Entry]

    init(_ files: [String: String]) {
        let parsed = files.compactMap { name, text -> Entry? in
            let lines = text.utf8.split(separator: 0x0A).drop { !$0.starts(with: "title".utf8) }
                .map(Array.init)
            guard name.hasSuffix(".conf"), lines.count >= 4 else { return nil }
            let counter = Self.numbers(in: name.utf8)
            return Entry(
                name: name, slot: name.hasPrefix("martlet-a") ? .a : .b,
                version: String(decoding: lines[0].split(separator: 0x20).last!, as: UTF8.self),
                sequence: Self.numbers(in: lines[2])[0],
                tries: counter.first.map { ($0, counter.count > 1 ? counter[1] : 0) })
        }
        entries = parsed.sorted {
            ($0.tries?.left == 0 ? 1 : 0, -$0.sequence, $0.name) < (
                $1.tries?.left == 0 ? 1 : 0, -$1.sequence, $1.name
            )
        }
    }

    /// What the blocks of a version hold: 2 for "2", and 3 for the cluster's own "1-0.2".
    static func release(of version: String) -> Int { numbers(in: version.utf8).reduce(0, +) }

    private static func numbers(in text: some Collection<UInt8>) -> [Int] {
        text.split { !(0x30...0x39).contains($0) }.map { $0.reduce(0) { $0 * 10 + Int($1 - 0x30) } }
    }
}
