package import Base

/// The changes to a state since a revision, as records of the current state.
///
/// For keys, these are the events after that revision and the versions that they created. All other
/// tables are included in full. Older versions change only through compaction, which the copy
/// repeats by itself from where it had stopped. This works as long as no event after the revision
/// has been compacted.
extension SnapshotCodec {
    /// Whether all that was written after `since` is still there, when what was before `compacted` may
    /// be gone.
    package static func holdsChanges(since: Revision, compacted: Revision) -> Bool {
        compacted <= since.next
    }

    /// As `next(from:after:limit:)`, for the changes since a revision.
    package static func next(
        from tables: any Tables, changedSince since: Revision, after cursor: inout Cursor?,
        limit: Int
    ) -> [UInt8]? {
        precondition(limit >= Limits.snapshotChunk, "a chunk must hold any record")
        var chunk: [UInt8] = []
        var at = cursor ?? Cursor(table: Table.allCases[0], key: [])
        var isFull = false
        for table in Table.allCases where table.rawValue >= at.table.rawValue {
            // They come with their events.
            guard table != .current, table != .history else { continue }
            if table != at.table { at = Cursor(table: table, key: []) }
            let from = at.key.isEmpty ? beginning(of: table, since) : at.key + [0]
            tables.scan(table, from: from.span, to: nil, descending: false) { key, value in
                var records: [UInt8] = []
                if table == .events {
                    appendWrite(at: key, Layout.Event(value), from: tables, to: &records)
                } else {
                    append(table, key, value, to: &records)
                }
                isFull = chunk.count + records.count > limit
                guard !isFull else { return false }
                chunk += records
                at.key = key.array
                return true
            }
            if isFull { break }
        }
        cursor = at
        return chunk.isEmpty ? nil : chunk
    }

    private static func beginning(of table: Table, _ since: Revision) -> [UInt8] {
        guard table == .events else { return [] }
        return Layout.event(Layout.Order(revision: since.next, sub: 0)).span.array
    }

    /// An event, and what it made of its key.
    private static func appendWrite(
        at place: Bytes, _ event: Layout.Event, from tables: any Tables, to chunk: inout [UInt8]
    ) {
        append(event, at: place, to: &chunk)
        let order = Layout.Order(endOf: place)
        let isNewest = tables.get(.current, event.key) { record in
            guard let record, Layout.Header(record).order == order else { return false }
            append(.current, event.key, record, to: &chunk)
            return true
        }
        guard !isNewest else { return }
        _ = tables.visitEarlier(event, at: order) { header, value in
            append(header, event.key, value, to: &chunk)
        }
    }

    /// Empties what comes as a whole, before the first chunk of changes is applied.
    package static func clear(for tables: some WritableTables) {
        for table in Table.allCases {
            switch table {
            case .meta, .current, .history, .events: break
            case .leases, .attachments, .sessions, .tree, .treeEvents, .access, .facts, .census:
                tables.delete(table, from: Bytes(), to: nil)
            }
        }
    }

    /// Writes the changes of one chunk over a state that holds all up to the revision since when they
    /// are, or more. When it throws, the tables hold part of the chunk: drop them.
    package static func apply(
        changes chunk: Bytes, to tables: some WritableTables
    ) throws(Fault) {
        _ = try read(chunk) { table, key, value in
            let state = Meta.key
            if table == .meta, key.compared(to: state.span) == 0 {
                var meta = Meta(value)
                meta.purged = Meta.read(from: tables).purged
                let record = meta.encoded
                return tables.put(table, key, record.span)
            }
            switch table {
            case .events: write(Layout.Event(value), at: Layout.Order(endOf: key), to: tables)
            case .current: renew(key, Layout.Header(value), value, in: tables)
            case .history:
                let version = Layout.Superseded(value)
                renew(version.key, version.header, version.record.span, in: tables)
            default: tables.put(table, key, value)
            }
        }
    }

    /// Adds an event with the version that it replaced, unless the tables know of it.
    private static func write(
        _ event: Layout.Event, at order: Layout.Order, to tables: some WritableTables
    ) {
        var record: [UInt8] = []
        let isKnown = tables.get(.current, event.key) { replaced in
            Layout.Event.encode(event.kind, event.key, next: nil, into: &record)
            guard let replaced else { return false }
            record.append(replaced)
            return Layout.Header(replaced).order >= order
        }
        if !isKnown { tables.put(event: record.span, at: order) }
    }

    /// Makes a version the newest of its key, unless there is a later one.
    private static func renew(
        _ key: Bytes, _ header: Layout.Header, _ record: Bytes, in tables: some WritableTables
    ) {
        let isKnown = tables.get(.current, key) { newest in
            guard let newest else { return false }
            return Layout.Header(newest).order >= header.order
        }
        if !isKnown { tables.put(.current, key, record) }
    }
}
