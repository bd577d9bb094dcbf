import Base
import WAL

/// Files whose writes stay in a volatile cache, sector by sector, until they are synced.
struct SimulatedDisk {
    static let sector = 512

    struct File {
        var durable: [UInt8]
        var seen: [UInt8]
        var dirty: Set<Int> = []
    }

    private(set) var files: [UInt64: File] = [:]
    /// Contents of dropped segments, which new ones may begin with.
    private var dropped: [[UInt8]] = []
    var generator: SeededGenerator
    private(set) var syncs = 0

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed, name: "disk")
    }

    mutating func perform(_ writes: some Sequence<WAL.Write>) {
        for write in writes { perform(write) }
    }

    private mutating func perform(_ write: WAL.Write) {
        switch write {
        case .prepare(let segment, let bytes):
            var content = [UInt8](repeating: 0, count: bytes)
            if !dropped.isEmpty, generator.below(4) > 0 {
                content = dropped[Int(generator.below(UInt64(dropped.count)))]
            }
            files[segment] = File(durable: content, seen: content)
        case .write(let segment, let offset, let bytes):
            precondition(offset + bytes.count <= files[segment]!.seen.count, "outside")
            files[segment]!.seen.replaceSubrange(offset..<offset + bytes.count, with: bytes)
            let sectors = offset / Self.sector...(offset + bytes.count - 1) / Self.sector
            files[segment]!.dirty.formUnion(sectors)
        case .sync(let segment):
            files[segment]!.durable = files[segment]!.seen
            files[segment]!.dirty = []
            syncs += 1
        case .drop(let segment):
            dropped.append(files.removeValue(forKey: segment)!.durable)
        }
    }

    /// Power is cut: of what was not synced, any sectors may be there.
    mutating func crash() {
        for number in files.keys.sorted() {
            for sector in files[number]!.dirty.sorted() where generator.below(2) == 0 {
                let range = sector * Self.sector..<(sector + 1) * Self.sector
                files[number]!.durable.replaceSubrange(range, with: files[number]!.seen[range])
            }
            files[number]!.seen = files[number]!.durable
            files[number]!.dirty = []
        }
    }

    mutating func change(_ segment: UInt64, _ body: (inout [UInt8]) -> Void) {
        body(&files[segment]!.seen)
        files[segment]!.durable = files[segment]!.seen
    }

    mutating func copy(_ old: UInt64, to new: UInt64) { files[new] = files[old] }
    mutating func lose(_ segment: UInt64) { files[segment] = nil }

    var segments: [UInt64] { files.keys.sorted() }

    func recover(
        _ identity: WAL.Identity = .mine, knownDurable: UInt64 = 0, after: UInt64 = 0
    ) -> WAL.Recovery {
        WAL.recover(
            identity: identity, segmentBytes: WAL.small, segments: segments,
            knownDurable: knownDurable, after: after
        ) { files[$0]!.seen }
    }
}

extension WAL.Identity {
    static let mine = WAL.Identity(cluster: 0xC0FFEE, member: 7)
}

extension WAL {
    static let small = 16384
}

/// A WAL on a simulated disk.
struct WALFixture {
    var wal = WAL(identity: .mine, segmentBytes: WAL.small)
    var disk = SimulatedDisk(seed: 1)
    /// The records that recovery must return.
    var records: [WAL.Record] = []

    mutating func append(_ range: ClosedRange<UInt64>, term: UInt64 = 1, bytes: Int = 100) {
        append(range.map { .sample($0, term: term, bytes: bytes) })
    }

    mutating func append(_ added: [WAL.Record]) {
        var writes: [WAL.Write] = []
        wal.append(added, into: &writes)
        disk.perform(writes)
        for record in added { records.follow(record) }
    }

    mutating func restart(after index: UInt64) {
        var writes: [WAL.Write] = []
        wal.restart(after: index, into: &writes)
        disk.perform(writes)
        records = []
    }

    @discardableResult
    mutating func release(through index: UInt64) -> [WAL.Write] {
        var writes: [WAL.Write] = []
        wal.release(through: index, into: &writes)
        disk.perform(writes)
        records.removeAll { $0.index < wal.firstIndex }
        return writes
    }
}

extension [WAL.Record] {
    /// The log after one more record.
    mutating func follow(_ record: WAL.Record) {
        while let last, last.index >= record.index { removeLast() }
        append(record)
    }
}

extension WAL.Record {
    static func sample(_ index: UInt64, term: UInt64 = 1, bytes: Int = 100) -> WAL.Record {
        WAL.Record(
            kind: UInt8(index % 3), term: term, index: index,
            payload: (0..<bytes).map { UInt8(truncatingIfNeeded: index &* 31 &+ UInt64($0)) })
    }
}

extension WAL.Recovery {
    var ready: (wal: WAL, records: [WAL.Record], cut: WAL.TornTail?)? {
        guard case .ready(let wal, let records, let cut) = self else { return nil }
        return (wal, records, cut)
    }

    var damage: WAL.Damage? {
        guard case .damaged(let damage) = self else { return nil }
        return damage
    }
}
