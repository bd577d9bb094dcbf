import Base
import MVCC
import Store

/// The state's engine as a model: a checkpoint is there as a whole or not at all, though it may rot
/// later. What was handed out for reading never changes.
struct StateEngine {
    private(set) var durable: MemoryTables
    /// What is still to be sent of each snapshot, newest chunk first.
    private var snapshots: [Sent] = []
    private var building: Building?
    /// What of it outlives a crash; some of what came last may not.
    private var kept: Building?

    private struct Sent {
        let transfer: UInt64
        let all: [[UInt8]]
        var chunks: [[UInt8]]
    }

    private struct Building {
        var transfer: UInt64
        var tables: MemoryTables
        var progress: SnapshotProgress?
        var unflushed = 0
    }

    /// There is no room on the disk.
    var isFull = false
    /// Nil when the disk has no limit.
    var volume: Volume?
    /// The last checkpoint, if it found no room.
    private(set) var unwritten: Checkpoint?
    /// Some records are not what was written. What reads everything finds that.
    var isRotten = false
    /// It was found when the member started.
    var isDoubted = false

    /// What a damaged state still tells: of members, access, and where the log goes on.
    var standIn: MemoryTables {
        let tables = MemoryTables()
        let start: [UInt8] = []
        for table in [Table.meta, .access, .facts] {
            durable.scan(table, from: start.span, to: nil, descending: false) { key, value in
                tables.put(table, key, value)
                return true
            }
        }
        return tables
    }

    /// Chunks that are gathered before they are made durable together.
    private static let gathered = 3
    /// Bytes at which a snapshot chunk may end.
    let chunk: Int

    init(_ tables: MemoryTables, chunk: Int, volumeBytes: Int? = nil) {
        durable = tables
        self.chunk = chunk
        volume = volumeBytes.map(Volume.init)
        volume?.holds(tables)
    }

    /// What the job is answered with.
    mutating func perform(_ job: StateJob) -> [Store::Event] {
        defer { if building == nil { volume?.incomingBytes = 0 } }
        switch job {
        case .checkpoint(let checkpoint):
            unwritten = commit(checkpoint) ? nil : checkpoint
            return [unwritten == nil ? .checkpointed(durable) : .checkpointOutOfSpace]
        case .openSnapshot(let transfer, _): return [.snapshot(open(transfer))]
        case .readSnapshot(let transfer, _): return read(transfer)
        case .rewindSnapshot(let transfer): rewind(transfer)
        case .closeSnapshot(let transfer): close(transfer)
        case .beginRestore(let transfer, let identity):
            return [.snapshot(isFull ? .full(transfer: transfer) : begin(transfer, identity))]
        case .restore(let transfer, let records, let reached):
            volume?.incomingBytes += records.count
            guard isFull || volume?.freeBytes ?? 0 < 0 else {
                return [.snapshot(restore(transfer, records, reached))]
            }
            abandon(transfer)
            return [.snapshot(.full(transfer: transfer))]
        case .abandonRestore(let transfer): abandon(transfer)
        case .endRestore(let transfer, let mark, let digest):
            return [.snapshot(finish(transfer, mark, digest))]
        }
        return []
    }

    /// False when there is no room for it.
    private mutating func commit(_ checkpoint: Checkpoint) -> Bool {
        guard !isFull else { return false }
        let next = durable.copy()
        let metered = MeteredTables(next)
        checkpoint.write(into: metered)
        guard metered.writtenBytes <= volume?.freeBytes ?? .max else { return false }
        durable = next
        volume?.holds(next)
        return true
    }

    private mutating func open(_ transfer: UInt64) -> SnapshotEvent {
        let tables = unwritten?.applied(over: durable) ?? durable
        let state = MVCC(tables: tables)
        let chunks = chunks(of: tables)
        snapshots.append(Sent(transfer: transfer, all: chunks, chunks: chunks))
        return .opened(
            transfer: transfer, mark: state.mark, membership: state.membership,
            digest: state.digest)
    }

    /// Short pieces, so that a transfer takes a while; not too many, so that it ends.
    private func chunks(of tables: any Tables) -> [[UInt8]] {
        var cursor: SnapshotCodec.Cursor?
        var chunks: [[UInt8]] = []
        while let records = SnapshotCodec.next(
            from: tables, after: &cursor, limit: MVCC::Limits.snapshotChunk)
        {
            split(records.span, by: max(chunk, records.count / 16), into: &chunks)
        }
        return chunks.reversed()
    }

    /// Between records only: 1 byte table, 4 key length, 4 value length, key, value. What an event replaced
    /// stays with it.
    private func split(_ records: Bytes, by size: Int, into chunks: inout [[UInt8]]) {
        var start = 0
        var end = 0
        while end < records.count {
            let length =
                Int(records.little(UInt32.self, at: end + 1))
                + Int(records.little(UInt32.self, at: end + 5))
            end += 9 + length
            let isWhole = end == records.count || records[end] != Table.history.rawValue
            guard end == records.count || end - start >= size && isWhole else { continue }
            chunks.append(records.extracting(start..<end).array)
            start = end
        }
    }

    private mutating func read(_ transfer: UInt64) -> [Store::Event] {
        guard let place = snapshots.firstIndex(where: { $0.transfer == transfer }) else {
            return [.snapshot(.failed(transfer: transfer))]
        }
        if isRotten, snapshots[place].chunks.count == 1 {
            close(transfer)
            return [
                .snapshot(.failed(transfer: transfer)),
                .stateDamaged("a record fails its checksum"),
            ]
        }
        let records = snapshots[place].chunks.popLast() ?? []
        let isLast = snapshots[place].chunks.isEmpty
        return [.snapshot(.read(transfer: transfer, records: records, last: isLast))]
    }

    private mutating func rewind(_ transfer: UInt64) {
        guard let place = snapshots.firstIndex(where: { $0.transfer == transfer }) else { return }
        snapshots[place].chunks = snapshots[place].all
    }

    private mutating func close(_ transfer: UInt64) {
        snapshots.removeAll { $0.transfer == transfer }
    }

    /// As on a real disk, what was gathered and not made durable is lost.
    private mutating func begin(
        _ transfer: UInt64, _ identity: SnapshotIdentity?
    ) -> SnapshotEvent {
        if identity == nil || kept?.progress?.identity != identity { kept = nil }
        volume?.incomingBytes = kept?.tables.byteCount ?? 0
        building = Building(
            transfer: transfer, tables: kept?.tables.copy() ?? MemoryTables(),
            progress: kept?.progress)
        return .begun(
            transfer: transfer, chunks: kept?.progress?.chunks ?? 0,
            hash: kept?.progress?.hash ?? 0)
    }

    private mutating func abandon(_ transfer: UInt64) {
        if building?.transfer == transfer { (building, kept) = (nil, nil) }
    }

    private mutating func restore(
        _ transfer: UInt64, _ records: [UInt8], _ reached: SnapshotProgress?
    ) -> SnapshotEvent {
        guard building?.transfer == transfer else { return .failed(transfer: transfer) }
        do {
            try SnapshotCodec.restore(chunk: records.span, into: building!.tables)
            building!.progress = reached ?? building!.progress
            building!.unflushed += 1
            if building!.unflushed >= Self.gathered {
                building!.unflushed = 0
                kept = building
                kept!.tables = building!.tables.copy()
            }
            return .stored(transfer: transfer)
        } catch {
            return .failed(transfer: transfer)
        }
    }

    private mutating func finish(
        _ transfer: UInt64, _ mark: Mark, _ digest: UInt64
    ) -> SnapshotEvent {
        guard let built = building, built.transfer == transfer else {
            return .failed(transfer: transfer)
        }
        (building, kept) = (nil, nil)
        let state = MVCC(tables: built.tables)
        guard state.mark == mark, state.digest == digest else {
            return .failed(transfer: transfer)
        }
        durable = built.tables
        unwritten = nil
        volume?.holds(durable)
        (isRotten, isDoubted) = (false, false)
        return .restored(transfer: transfer, tables: built.tables)
    }

    /// Power goes while this job was being performed: it was, or was not.
    mutating func crash(during job: StateJob?, _ generator: inout SeededGenerator) {
        if let job, generator.coin() { _ = perform(job) }
        snapshots.removeAll()
        building = nil
        volume?.incomingBytes = 0
        unwritten = nil
    }
}
