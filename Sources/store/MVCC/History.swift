internal import Base

/// Lookup of superseded versions in the tables.
///
/// Each event holds the version that it replaced, so the writes of a key form a chain from newest
/// to oldest. A checkpoint therefore only appends superseded versions to `events`, and compaction
/// removes them from its start. An event also points to the key's next write, if that was in the
/// same checkpoint.
///
/// To shorten the walk, one event in eight, chosen by a hash of its order, has an index entry in
/// `history`. A lookup starts at the first entry after the revision that it wants. Entries are
/// grouped by era, so those of one checkpoint are adjacent however long the history is.
///
/// Older releases stored every superseded version in `history`, by key. Those versions predate all
/// that events hold, and are still found.
extension Tables {
    /// The last version of `key` before `bound`, if a later one replaced it.
    func visitReplaced<R>(
        _ key: Bytes, below bound: Layout.Order, _ body: (Layout.Header, _ value: Bytes) -> R
    ) -> R? {
        guard let next = firstWrite(of: key, from: bound) else { return nil }
        return visitEvent(at: next) { event in
            guard event.isWhole else { return visitFiled(key, below: bound, body) }
            return event.visitReplaced(body)
        }
    }

    private func visitEvent<R>(at order: Layout.Order, _ body: (Layout.Event) -> R?) -> R? {
        let place = Layout.event(order)
        return get(.events, place.span) { record in
            guard let record else { return nil }
            return body(Layout.Event(record))
        }
    }

    /// What the write at `order`, which `event` tells of, made of its key.
    func visitVersion<R>(
        _ event: Layout.Event, at order: Layout.Order,
        _ body: (Layout.Header, _ value: Bytes) -> R
    ) -> R? {
        guard event.next == nil else { return visitEarlier(event, at: order, body) }
        let newest: R? = get(.current, event.key) { record in
            guard let record, Layout.Header(record).order == order else { return nil }
            return body(Layout.Header(record), record.extracting(Layout.Header.size...))
        }
        return newest ?? visitEarlier(event, at: order, body)
    }

    /// The same, if a later write replaced that.
    func visitEarlier<R>(
        _ event: Layout.Event, at order: Layout.Order,
        _ body: (Layout.Header, _ value: Bytes) -> R
    ) -> R? {
        func visit(_ header: Layout.Header, _ value: Bytes) -> R? {
            header.order == order ? body(header, value) : nil
        }
        guard let next = event.next else {
            return visitReplaced(event.key, below: order.next, visit) ?? nil
        }
        return visitEvent(at: next) { $0.visitReplaced(visit) ?? nil }
    }

    /// The last version before `bound` that an earlier program filed.
    func visitFiled<R>(
        _ key: Bytes, below bound: Layout.Order, _ body: (Layout.Header, _ value: Bytes) -> R
    ) -> R? {
        let hash = Hash64.of(key)
        let from = Layout.history(hash, Layout.beginning)
        let to = Layout.history(hash, bound)
        var result: R? = nil
        scan(.history, from: from.span, to: to.span, descending: true) { place, record in
            guard !Layout.isIndexKey(place) else { return true }
            let version = Layout.Superseded(record)
            guard version.key.compared(to: key) == 0 else { return true }
            result = body(version.header, version.value)
            return false
        }
        return result
    }

    /// When `key` was first written at `bound` or later; nil when it was not.
    ///
    /// It is looked for from both ends: a key that is written seldom has no index entry for many eras, and one
    /// that is written all the time has many writes to go back.
    private func firstWrite(of key: Bytes, from bound: Layout.Order) -> Layout.Order? {
        guard var order = newest(key), order >= bound else { return nil }
        var indexEntry: Layout.Order?
        for era in bound.era...order.era {
            indexEntry = self.firstIndexEntry(of: key, from: bound, in: era)
            guard indexEntry == nil else { break }
            guard let earlier = replaced(by: order, from: bound) else { return order }
            order = earlier
        }
        order = indexEntry ?? self.firstIndexEntry(of: key, from: bound, in: nil) ?? order
        while let earlier = replaced(by: order, from: bound) { order = earlier }
        return order
    }

    private func newest(_ key: Bytes) -> Layout.Order? {
        get(.current, key) { record in
            guard let record else { return nil }
            return Layout.Header(record).order
        }
    }

    /// The write before the one at `order`, if it was at `bound` or later.
    private func replaced(by order: Layout.Order, from bound: Layout.Order) -> Layout.Order? {
        let earlier = visitEvent(at: order) { $0.visitReplaced { header, _ in header.order } }
        guard let earlier, earlier >= bound, earlier < order else { return nil }
        return earlier
    }

    /// The first index entry of `key` in an era, at `bound` or later. Entries of older releases
    /// have no era.
    private func firstIndexEntry(
        of key: Bytes, from bound: Layout.Order, in era: UInt32?
    ) -> Layout.Order? {
        let hash = Hash64.of(key)
        let from = Layout.indexKey(hash, bound, in: era)
        let to = Layout.indexKey(hash, Layout.end, in: era)
        var result: Layout.Order? = nil
        scan(.history, from: from.span, to: to.span, descending: false) { place, _ in
            let order = Layout.Order(endOf: place)
            // Keys may share a hash.
            result = visitEvent(at: order) { $0.key.compared(to: key) == 0 ? order : nil }
            return result == nil
        }
        return result
    }
}

/// Collects the `history` index entries of new events and writes them sorted, so that each page is
/// written once.
struct HistoryIndexWriter {
    private typealias Entry = (hash: UInt64, order: Layout.Order)
    private var list: [Entry] = []

    /// Writes an event encoded as `Layout.Event`, and queues its index entry if it needs one.
    mutating func put(event: Bytes, at order: Layout.Order, into tables: some WritableTables) {
        let place = Layout.event(order)
        tables.put(.events, place.span, event)
        guard Layout.isIndexed(place: place.span) else { return }
        list.append((Hash64.of(Layout.Event(event).key), order))
    }

    consuming func flush(to tables: some WritableTables) {
        list.sort { ($0.order.era, $0.hash) < ($1.order.era, $1.hash) }
        for (hash, order) in list {
            let indexEntry = Layout.indexKey(hash, order, in: order.era)
            tables.put(.history, indexEntry.span, Bytes())
        }
    }
}

extension WritableTables {
    /// - Parameter event: as `Layout.Event` has it.
    func put(event: Bytes, at order: Layout.Order) {
        var historyIndex = HistoryIndexWriter()
        historyIndex.put(event: event, at: order, into: self)
        historyIndex.flush(to: self)
    }

    /// Removes the index entry of the event at `order`, whose key has this hash.
    func deleteIndexEntry(_ hash: UInt64, _ order: Layout.Order) {
        for era in [order.era, nil] {
            let indexEntry = Layout.indexKey(hash, order, in: era)
            delete(.history, indexEntry.span)
        }
    }
}

extension Layout {
    /// A write in `events`: kind 1 with its highest bit set, the order of the key's next write or zeros 12,
    /// length of key 2, key, and the version that it replaced as it was in `current`, or nothing. In
    /// snapshots, and from earlier programs: kind 1, key.
    struct Event: ~Escapable {
        let kind: EventKind
        let key: Bytes
        /// When the key was written next, if that is known.
        let next: Order?
        /// Empty when there was none, or when it is in `history`.
        let replaced: Bytes
        /// It says itself what it replaced.
        let isWhole: Bool

        private static let wholeMark: UInt8 = 0x80
        private static let headSize = 3 + Order.size

        @_lifetime(copy record)
        init(_ record: Bytes) {
            kind = Layout.kind(record[0] & ~Self.wholeMark)
            isWhole = record[0] & Self.wholeMark != 0
            guard isWhole else {
                key = record.extracting(1...)
                next = nil
                replaced = Bytes()
                return
            }
            let order = Order(endOf: record.extracting(0..<(1 + Order.size)))
            next = order == Layout.beginning ? nil : order
            let end = Self.headSize + Int(record.little(UInt16.self, at: 1 + Order.size))
            key = record.extracting(Self.headSize..<end)
            replaced = record.extracting(end...)
        }

        /// The version that it replaced, if it says so.
        func visitReplaced<R>(_ body: (Header, _ value: Bytes) -> R) -> R? {
            guard !replaced.isEmpty else { return nil }
            return body(Header(replaced), replaced.extracting(Header.size...))
        }

        /// As snapshots have it.
        static func encode(plain kind: EventKind, _ key: Bytes, into bytes: inout [UInt8]) {
            bytes.removeAll(keepingCapacity: true)
            bytes.append(kind.rawValue)
            bytes.append(key)
        }

        /// All but the version that it replaced, which comes behind it.
        static func encode(
            _ kind: EventKind, _ key: Bytes, next: Order?, into bytes: inout [UInt8]
        ) {
            bytes.removeAll(keepingCapacity: true)
            let next = next ?? Layout.beginning
            bytes.append(addingCapacity: headSize + key.count) { out in
                out.append(kind.rawValue | wholeMark)
                out.append(little: next.revision.rawValue.byteSwapped)
                out.append(little: next.sub.byteSwapped)
                out.append(little: UInt16(key.count))
                out.append(key)
            }
        }

        static func isWellFormed(_ record: Bytes) -> Bool {
            guard record.count > 1, EventKind(rawValue: record[0] & ~wholeMark) != nil else {
                return false
            }
            guard record[0] & wholeMark != 0 else { return record.count - 1 <= Limits.key }
            guard record.count > headSize else { return false }
            let count = Int(record.little(UInt16.self, at: 1 + Order.size))
            guard (1...Limits.key).contains(count), record.count >= headSize + count else {
                return false
            }
            return record.count == headSize + count
                || isVersion(record.extracting((headSize + count)...))
        }
    }

    /// Whether the event at `place` has an index entry in `history`. The choice is pseudo-random,
    /// so that no pattern of writes can avoid the index.
    static func isIndexed(place: Bytes) -> Bool { Hash64.of(place) & 7 == 0 }

    /// The key of an index entry in `history`: era 4, hash of the key 8, order. Older releases had
    /// no eras and stored the entry after all versions with this hash.
    static func indexKey(_ hash: UInt64, _ order: Order, in era: UInt32?) -> [UInt8] {
        var key: [UInt8] = []
        key.reserveCapacity(24)
        if let era { key.append(little: era.byteSwapped) }
        key.append(little: hash.byteSwapped)
        if era == nil { key.append(.max) }
        append(order, to: &key)
        return key
    }

    static func isIndexKey(_ key: Bytes) -> Bool { key.count == 24 || key.count == 21 }
}
