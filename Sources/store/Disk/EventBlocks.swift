internal import Base
internal import CLMDB
internal import MVCC

/// Many records of `Table.events` packed into one LMDB value, stored under the first record's key.
///
/// Blocks are filled in order and each is written once, when full. A lookup reads the last block
/// that starts at or before the key. A checkpoint has hundreds of thousands of events, and a
/// separate LMDB record for each would cost as much as a hundred more bytes in a block.
///
/// Events written by older releases stay unpacked in their own table, and predate every block.
struct EventBlock: ~Escapable {
    /// Layout: the records (key length 2, key, value, checksum 4), their offsets (4 each), their
    /// count (4).
    private let bytes: Bytes
    private let end: Int
    let count: Int

    static let table = Table.events

    /// A corrupt block yields no records, or records that fail their checksums.
    @_lifetime(copy bytes)
    init(_ bytes: Bytes) {
        self.bytes = bytes
        let count = bytes.count < 4 ? 0 : Int(bytes.little(UInt32.self, at: bytes.count - 4))
        self.count = 4 * (count + 1) <= bytes.count ? count : 0
        end = max(0, bytes.count - 4 * (self.count + 1))
    }

    private func start(of index: Int) -> Int {
        index < count ? min(Int(bytes.little(UInt32.self, at: end + 4 * index)), end) : end
    }

    /// The whole encoded record, for copying to another block.
    @_lifetime(copy self)
    func record(_ index: Int) -> Bytes {
        let start = start(of: index)
        return bytes.extracting(start..<max(start, self.start(of: index + 1)))
    }

    @_lifetime(copy self)
    func key(_ index: Int) -> Bytes { EventBlock.key(of: record(index)) }

    /// The value and its checksum.
    @_lifetime(copy self)
    func stored(_ index: Int) -> Bytes {
        let record = record(index)
        return record.extracting(min(record.count, 2 + EventBlock.key(of: record).count)...)
    }

    @_lifetime(copy record)
    static func key(of record: Bytes) -> Bytes {
        guard record.count >= 2 else { return Bytes() }
        return record.extracting(2..<min(record.count, 2 + Int(record.little(UInt16.self, at: 0))))
    }

    /// The index of the first record whose key is not less than `key`.
    func index(of key: Bytes) -> Int {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if self.key(middle).compared(to: key) < 0 { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

// MARK: - Reading

extension Trie {
    func getFromBlock<R>(_ key: Bytes, _ body: (Bytes?) -> R) -> R? {
        guard let cursor = block(for: key), cursor.isValid else { return nil }
        let block = EventBlock(cursor.value)
        let index = block.index(of: key)
        guard index < block.count, block.key(index).compared(to: key) == 0 else { return nil }
        return body(transaction.value(of: block.stored(index), under: key))
    }

    private func block(for key: Bytes) -> Cursor? {
        guard let blocks = databases.blocks, var cursor = transaction.cursor(blocks) else {
            return nil
        }
        cursor.seek(upTo: key)
        return cursor
    }

    /// Returns false if the visitor stopped the scan.
    func scanBlocks(from: Bytes, to: Bytes?, descending: Bool, _ visit: Visit) -> Bool {
        guard var cursor = block(for: from) else { return true }
        if descending {
            if let to { cursor.seek(below: to) } else { cursor.last() }
        } else if !cursor.isValid {
            cursor.first()
        }
        while cursor.isValid {
            switch scan(EventBlock(cursor.value), from, to, descending, visit) {
            case .more: break
            case .end: return true
            case .enough: return false
            }
            if descending { cursor.previous() } else { cursor.next() }
        }
        return true
    }

    private func scan(
        _ block: borrowing EventBlock, _ from: Bytes, _ to: Bytes?, _ descending: Bool,
        _ visit: Visit
    ) -> Step {
        let first = block.index(of: from)
        var end = block.count
        if let to { end = block.index(of: to) }
        for place in 0..<max(0, end - first) {
            let index = descending ? end - 1 - place : first + place
            guard show(block, index, visit) else { return .enough }
        }
        return (descending ? first > 0 : end < block.count) ? .end : .more
    }

    private func show(_ block: borrowing EventBlock, _ index: Int, _ visit: Visit) -> Bool {
        let (key, stored) = (block.key(index), block.stored(index))
        let goesOn = visit(key, transaction.value(of: stored))
        transaction.verifyShown(key, stored)
        return goesOn
    }
}

// MARK: - Writing

/// Writes event blocks. It buffers one block at a time, and flushes it when another is needed.
struct EventBlockWriter {
    private let transaction: Transaction
    private let blocks: MDB_dbi
    /// The unpacked table of older releases, and its last key.
    private let legacyTable: MDB_dbi
    private let lastLegacyKey: [UInt8]
    private var draft: EventBlockBuilder?

    init(_ transaction: Transaction, _ databases: Databases) {
        guard let blocks = databases.blocks else {
            preconditionFailure("a state that is written to has all tables")
        }
        self.transaction = transaction
        self.blocks = blocks
        legacyTable = databases[EventBlock.table]
        lastLegacyKey = transaction.lastKey(of: legacyTable) ?? []
    }

    mutating func put(_ key: Bytes, _ value: Bytes) {
        // Nearly all events arrive in order.
        if draft?.append(key, value) == true { return }
        guard belongsInBlocks(key) else {
            _ = transaction.put(legacyTable, key, value)
            return
        }
        var draft = load(for: key)
        if draft.isFull(before: key, value) {
            flush(&draft)
            draft.reset(to: key)
        }
        draft.put(key, value)
        self.draft = draft
    }

    mutating func delete(_ key: Bytes) {
        guard belongsInBlocks(key) else { return transaction.delete(legacyTable, key) }
        var draft = load(for: key)
        draft.delete(key)
        if draft.isStored || !draft.isEmpty { self.draft = draft }
    }

    /// Removes the blocks that lie entirely between two keys.
    mutating func drop(from: Bytes, to: Bytes) {
        flush()
        var place = from.array
        while let (label, isGood) = block(from: place.span, to: to) {
            if isGood { transaction.delete(blocks, label.span) }
            place = label + [0]
        }
    }

    /// The first such block, and whether its checksum is valid.
    private func block(from: Bytes, to: Bytes) -> (label: [UInt8], isGood: Bool)? {
        guard var cursor = transaction.cursor(blocks) else { return nil }
        cursor.seek(from)
        guard cursor.isValid else { return nil }
        let block = EventBlock(cursor.value)
        let isWithin =
            block.count > 0
            ? block.key(block.count - 1).compared(to: to) < 0 : cursor.key.compared(to: to) < 0
        return isWithin ? (cursor.key.array, cursor.verifies) : nil
    }

    /// Writes the buffered block. Call this before any read.
    mutating func flush() {
        if var draft = draft.take() { flush(&draft) }
    }

    private func belongsInBlocks(_ key: Bytes) -> Bool { key.compared(to: lastLegacyKey.span) > 0 }

    private func flush(_ draft: inout EventBlockBuilder) {
        guard draft.isChanged else { return }
        let label = draft.label
        guard !draft.isEmpty else { return transaction.delete(blocks, label.span) }
        let isLast = draft.next == nil && !draft.isStored
        draft.seal()
        transaction.put(blocks, label.span, draft.bytes.span, if: isLast ? .last : .none)
    }

    /// The block that holds, or would hold, `key`. A corrupt block is left untouched so that a
    /// scrub finds it.
    private mutating func load(for key: Bytes) -> EventBlockBuilder {
        if var draft = draft.take() {
            if draft.holds(key) { return draft }
            flush(&draft)
        }
        guard var cursor = transaction.cursor(blocks) else {
            return EventBlockBuilder(label: key.array)
        }
        cursor.seek(upTo: key)
        var draft =
            cursor.isValid && cursor.verifies
            ? EventBlockBuilder(EventBlock(cursor.value), label: cursor.key.array)
            : EventBlockBuilder(label: key.array)
        if cursor.isValid { cursor.next() } else { cursor.first() }
        draft.next = cursor.isValid ? cursor.key.array : nil
        return draft
    }
}

/// A block that is being built or modified.
private struct EventBlockBuilder {
    /// The LMDB keys of this block and of the next one, if any.
    private(set) var label: [UInt8]
    var next: [UInt8]?
    private(set) var isStored: Bool
    private(set) var isChanged = false
    private(set) var bytes: [UInt8] = []
    /// The range of each record in `bytes`, in key order.
    private var places: [Range<Int>] = []
    /// Whether `bytes` holds the records in key order and without gaps.
    private var isContiguous = true

    init(label: [UInt8], next: [UInt8]? = nil) {
        self.label = label
        self.next = next
        isStored = false
    }

    init(_ block: borrowing EventBlock, label: [UInt8]) {
        self.label = label
        isStored = true
        for index in 0..<block.count { add(block.record(index)) }
    }

    var isEmpty: Bool { places.isEmpty }

    func holds(_ key: Bytes) -> Bool {
        guard label.span.compared(to: key) <= 0 else { return false }
        guard let next else { return true }
        return key.compared(to: next.span) < 0
    }

    /// Whether a record that sorts after all others must start a new block.
    func isFull(before key: Bytes, _ value: Bytes) -> Bool {
        guard let last = places.last, compare(last, key) < 0 else { return false }
        return isFull(with: key, value)
    }

    /// A block ends at the first page boundary at which at most an eighth of it is unused. A single
    /// page fits into any free page; for a run of pages LMDB searches the whole free list, which
    /// can have hundreds of thousands of entries.
    private func isFull(with key: Bytes, _ value: Bytes) -> Bool {
        let size = bytes.count + 4 * (places.count + 2)
        let pages = LongValue.pages(size, of: Cursor.pageBytes)
        let wanted = LongValue.pages(size + key.count + value.count + 10, of: Cursor.pageBytes)
        guard wanted > pages else { return false }
        return wanted > Disk.Limits.blockPages || 8 * size >= 7 * pages * Cursor.pageBytes
    }

    /// Appends a record. Returns false if it does not belong at the end of this block.
    mutating func append(_ key: Bytes, _ value: Bytes) -> Bool {
        guard let last = places.last, compare(last, key) < 0, !isFull(with: key, value),
            next.map({ key.compared(to: $0.span) < 0 }) ?? true
        else { return false }
        add(key, value)
        return true
    }

    private func compare(_ place: Range<Int>, _ key: Bytes) -> Int {
        EventBlock.key(of: bytes.span.extracting(place)).compared(to: key)
    }

    private mutating func add(_ record: Bytes) {
        places.append(bytes.count..<bytes.count + record.count)
        bytes.append(record)
    }

    /// Appends a record regardless of its order.
    private mutating func add(_ key: Bytes, _ value: Bytes) {
        let start = bytes.count
        bytes.append(addingCapacity: key.count + value.count + 6) { out in
            out.append(little: UInt16(key.count))
            out.append(key)
            out.append(value)
            out.append(little: Transaction.checksum(key, value))
        }
        places.append(start..<bytes.count)
        isChanged = true
    }

    mutating func put(_ key: Bytes, _ value: Bytes) {
        let isLast = places.last.map { compare($0, key) < 0 } ?? true
        add(key, value)
        guard !isLast else { return }
        let place = places.removeLast()
        isContiguous = false
        let index = places.partition { compare($0, key) >= 0 }
        if compare(places[index], key) == 0 {
            places[index] = place
        } else {
            places.insert(place, at: index)
        }
    }

    mutating func delete(_ key: Bytes) {
        let index = places.partition { compare($0, key) >= 0 }
        guard index < places.count, compare(places[index], key) == 0 else { return }
        places.remove(at: index)
        isContiguous = false
        isChanged = true
    }

    /// Encodes `bytes` as a `EventBlock`. No writes may follow.
    mutating func seal() {
        if !isContiguous {
            var tidy = EventBlockBuilder(label: label, next: next)
            for place in places { tidy.add(bytes.span.extracting(place)) }
            self = tidy
        }
        bytes.append(addingCapacity: 4 * (places.count + 1)) { [places] out in
            for place in places { out.append(little: UInt32(place.lowerBound)) }
            out.append(little: UInt32(places.count))
        }
    }

    /// Starts the next block, reusing the buffers.
    mutating func reset(to label: Bytes) {
        self.label = label.array
        (isStored, isChanged, isContiguous) = (false, false, true)
        bytes.removeAll(keepingCapacity: true)
        places.removeAll(keepingCapacity: true)
    }
}
