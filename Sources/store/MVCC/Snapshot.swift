package import Base

/// State as a row of records, `[1 table][4 key length][4 value length][key][value]`, little endian,
/// cut into chunks; one record is never split, nor an event from the version that it replaced, which follows
/// it as a record of `history`.
package enum SnapshotCodec {
    /// How far a reader has come: what it handed out last.
    package struct Cursor: Equatable, Sendable {
        package var table: Table
        package var key: [UInt8]

        package init(table: Table, key: [UInt8]) {
            self.table = table
            self.key = key
        }
    }

    /// Why a chunk was not restored.
    package enum Fault: Swift.Error, Equatable, Sendable {
        case truncated(at: Int)
        case unknownTable(UInt8, at: Int)
        case badRecord(Table, at: Int)
    }

    static let headerSize = 9

    /// The next records, at most `limit` bytes of them (see `Limits.snapshotChunk`), moving `cursor`
    /// (nil: at the start); nil when there are no more. The tables must not change meanwhile.
    package static func next(
        from tables: any Tables, after cursor: inout Cursor?, limit: Int
    ) -> [UInt8]? {
        precondition(limit >= Limits.snapshotChunk, "a chunk must hold any record")
        var chunk: [UInt8] = []
        var at = cursor ?? Cursor(table: Table.allCases[0], key: [])
        var isFull = false
        for table in Table.allCases where table.rawValue >= at.table.rawValue {
            if table != at.table { at = Cursor(table: table, key: []) }
            let from = at.key.isEmpty ? [] : at.key + [0]
            tables.scan(table, from: from.span, to: nil, descending: false) { key, value in
                let start = chunk.count
                append(stored: table, key, value, to: &chunk)
                isFull = chunk.count > limit
                guard !isFull else {
                    chunk.removeSubrange(start...)
                    return false
                }
                at.key = key.array
                return true
            }
            if isFull { break }
        }
        cursor = at
        return chunk.isEmpty ? nil : chunk
    }

    /// A record of the tables, as others understand it. A damaged one goes as it is, and is refused there.
    private static func append(
        stored table: Table, _ key: Bytes, _ value: Bytes, to chunk: inout [UInt8]
    ) {
        if table == .history, Layout.isIndexKey(key) { return }
        guard table == .events, Layout.Event.isWellFormed(value) else {
            return append(table, key, value, to: &chunk)
        }
        let event = Layout.Event(value)
        append(event, at: key, to: &chunk)
        _ = event.visitReplaced { header, version in
            append(header, event.key, version, to: &chunk)
        }
    }

    /// What an event did, without what it replaced.
    static func append(_ event: Layout.Event, at place: Bytes, to chunk: inout [UInt8]) {
        var record: [UInt8] = []
        Layout.Event.encode(plain: event.kind, event.key, into: &record)
        append(.events, place, record.span, to: &chunk)
    }

    /// A version that was replaced.
    static func append(
        _ header: Layout.Header, _ key: Bytes, _ value: Bytes, to chunk: inout [UInt8]
    ) {
        var record: [UInt8] = []
        Layout.Superseded.encode(header, key: key, value: value, into: &record)
        let place = Layout.history(Hash64.of(key), header.order)
        append(.history, place.span, record.span, to: &chunk)
    }

    static func append(
        _ table: Table, _ key: Bytes, _ value: Bytes, to chunk: inout [UInt8]
    ) {
        chunk.append(table.rawValue)
        chunk.append(little: UInt32(key.count))
        chunk.append(little: UInt32(value.count))
        chunk.append(key)
        chunk.append(value)
    }

    /// Writes the records of one chunk. When it throws, the tables hold part of the chunk: drop them.
    package static func restore(chunk: Bytes, into tables: some WritableTables) throws(Fault) {
        var event: Event?
        _ = try read(chunk) { table, key, value in
            if table == .history, let held = event, held.isFollowed(by: Layout.Superseded(value)) {
                held.put(replacing: Layout.Superseded(value).record, into: tables)
                event = nil
                return
            }
            event?.put(replacing: nil, into: tables)
            event = table == .events ? Event(at: key, value) : nil
            if table != .events { tables.put(table, key, value) }
        }
        event?.put(replacing: nil, into: tables)
    }

    /// An event that was read, while it is not known whether a version that it replaced comes next.
    private struct Event {
        let order: Layout.Order
        let kind: EventKind
        let key: [UInt8]

        init(at place: Bytes, _ record: Bytes) {
            order = Layout.Order(endOf: place)
            let event = Layout.Event(record)
            kind = event.kind
            key = event.key.array
        }

        func isFollowed(by version: Layout.Superseded) -> Bool {
            version.header.order < order && version.key.compared(to: key.span) == 0
        }

        func put(replacing version: [UInt8]?, into tables: some WritableTables) {
            var record: [UInt8] = []
            if let version {
                Layout.Event.encode(kind, key.span, next: nil, into: &record)
                record += version
            } else {
                Layout.Event.encode(plain: kind, key.span, into: &record)
            }
            tables.put(event: record.span, at: order)
        }
    }

    /// How many records a chunk holds, all of which are well formed.
    package static func check(chunk: Bytes) throws(Fault) -> Int {
        try read(chunk) { _, _, _ in }
    }

    static func read(
        _ chunk: Bytes, _ visit: (Table, _ key: Bytes, _ value: Bytes) -> Void
    ) throws(Fault) -> Int {
        var offset = 0
        var count = 0
        while offset < chunk.count {
            guard chunk.count - offset >= headerSize else { throw .truncated(at: offset) }
            guard let table = Table(rawValue: chunk[offset]) else {
                throw .unknownTable(chunk[offset], at: offset)
            }
            let keyCount = Int(chunk.little(UInt32.self, at: offset + 1))
            let valueCount = Int(chunk.little(UInt32.self, at: offset + 5))
            let start = offset + headerSize
            guard chunk.count - start >= keyCount + valueCount else {
                throw .truncated(at: offset)
            }
            let key = chunk.extracting(start..<(start + keyCount))
            let value = chunk.extracting((start + keyCount)..<(start + keyCount + valueCount))
            guard Layout.isWellFormed(table, key, value) else {
                throw .badRecord(table, at: offset)
            }
            visit(table, key, value)
            offset = start + keyCount + valueCount
            count += 1
        }
        return count
    }
}

/// Which snapshot it is: of two with the same identity, one may go on where the other was cut off, if
/// the records so far are the same.
package struct SnapshotIdentity: Equatable, Sendable {
    package var mark: Mark
    /// Of the whole state.
    package var digest: UInt64

    package init(mark: Mark, digest: UInt64) {
        self.mark = mark
        self.digest = digest
    }
}

/// How much of a snapshot has come in and was checked.
package struct SnapshotProgress: Equatable, Sendable {
    package var identity: SnapshotIdentity
    package var chunks: UInt64
    /// Of all records so far, each chunk's hash seeded by that of the one before.
    package var hash: UInt64

    package init(identity: SnapshotIdentity, chunks: UInt64 = 0, hash: UInt64 = 0) {
        self.identity = identity
        self.chunks = chunks
        self.hash = hash
    }

    /// Where the state under construction says how far it has come: a record of the meta table, which
    /// goes before the state takes its place.
    package static let key = Array("incoming".utf8)

    package var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for word in [identity.mark.index, identity.mark.term, identity.digest, chunks, hash] {
            bytes.append(little: word)
        }
        return bytes
    }

    /// Nil when there is no such record.
    package init?(in tables: any Tables) {
        let key = SnapshotProgress.key
        let words: [UInt64]? = tables.get(.meta, key.span) { value in
            guard let value, value.count == 40 else { return nil }
            return (0..<5).map { value.little(at: $0 * 8) }
        }
        guard let words else { return nil }
        identity = SnapshotIdentity(
            mark: Mark(index: words[0], term: words[1]), digest: words[2])
        chunks = words[3]
        hash = words[4]
    }
}

extension Layout {
    /// Whether a record of the tables can be read without running past its ends.
    static func isStored(_ table: Table, _ key: Bytes, _ value: Bytes) -> Bool {
        switch table {
        case .events: key.count == Order.size && Event.isWellFormed(value)
        case .history: isIndexKey(key) ? value.isEmpty : isWellFormed(table, key, value)
        default: isWellFormed(table, key, value)
        }
    }

    /// The same, for a record of a snapshot.
    static func isWellFormed(_ table: Table, _ key: Bytes, _ value: Bytes) -> Bool {
        switch table {
        case .meta: isMeta(key, value)
        case .current: isKey(key) && isVersion(value)
        case .history: key.count == 20 && isSuperseded(value)
        case .events:
            key.count == Order.size && value.count > 1 && EventKind(rawValue: value[0]) != nil
                && value.count - 1 <= Limits.key
        case .leases: key.count == 8 && value.count == Leases.recordSize
        case .attachments: key.count == 20 && isKey(value)
        case .census: !key.isEmpty && key.count <= Limits.key + 1 && value.count == 8
        case .tree: TreeLayout.isNode(key, value)
        case .treeEvents: TreeLayout.isEvent(key, value)
        case .sessions, .access, .facts:
            (1...Limits.recordKey).contains(key.count) && value.count <= Limits.record
        }
    }

    private static func isMeta(_ key: Bytes, _ value: Bytes) -> Bool {
        let (state, membership) = (Meta.key, Meta.membershipKey)
        if key.compared(to: state.span) == 0 { return Meta.isWellFormed(value) }
        return key.compared(to: membership.span) == 0 && value.count <= Limits.membership
    }

    private static func isKey(_ key: Bytes) -> Bool { !key.isEmpty && key.count <= Limits.key }

    static func isVersion(_ value: Bytes) -> Bool {
        value.count >= Header.size && value.count - Header.size <= Limits.value
            && EventKind(rawValue: value[36]) != nil
    }

    private static func isSuperseded(_ value: Bytes) -> Bool {
        guard value.count >= Header.size + 4, EventKind(rawValue: value[36]) != nil else {
            return false
        }
        let keyCount = Int(value.little(UInt32.self, at: Header.size))
        let rest = value.count - Header.size - 4
        return (1...Limits.key).contains(keyCount) && rest >= keyCount
            && rest - keyCount <= Limits.value
    }
}
