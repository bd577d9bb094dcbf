internal import Base

/// Whether the tables of a state agree with themselves: every record is well formed, every version has
/// its event and every event its version, keys are counted right, leases have their keys and keys
/// their leases.
package struct Audit {
    /// What is wrong, the first few of each kind.
    package private(set) var faults: [String] = []
    /// Faults, told or not.
    package private(set) var faultCount = 0
    package private(set) var records = 0
    /// Keys that exist.
    package private(set) var keys = 0

    private let tables: any Tables
    private let meta: Meta?
    private let limit: Int

    /// - Parameter limit: faults that are told.
    package init(of tables: any Tables, limit: Int) {
        self.tables = tables
        self.limit = limit
        let name = Meta.key
        meta = tables.get(.meta, name.span) { record in
            guard let record, Meta.isWellFormed(record) else { return nil }
            return Meta(record)
        }
        if meta == nil { complain("the metadata record is missing or malformed") }
        for table in Table.allCases {
            var (records, keys) = (0, 0)
            check(table) { key, value in
                records += 1
                guard Layout.isStored(table, key, value) else { return "malformed record" }
                if table == .current, Layout.Header(value).isLive { keys += 1 }
                return nil
            }
            self.records += records
            self.keys += keys
        }
        // What records say of one another can be read only when all make sense.
        guard let meta, faultCount == 0 else { return }
        for table in Table.allCases {
            let audit = self
            check(table) { audit.fault(table, $0, $1, meta) }
        }
        guard faultCount == 0 else { return }
        if keys != meta.keyCount {
            complain("key count is \(keys), expected \(meta.keyCount)")
        }
    }

    private mutating func complain(_ what: String) {
        faultCount += 1
        if faults.count < limit { faults.append(what) }
    }

    private mutating func check(_ table: Table, _ fault: (Bytes, Bytes) -> String?) {
        var found: [String] = []
        var bad = 0
        tables.scan(table, from: Bytes(), to: nil, descending: false) { key, value in
            guard let fault = fault(key, value) else { return true }
            bad += 1
            if found.count < limit { found.append("table '\(table)': \(fault)") }
            return true
        }
        for fault in found { complain(fault) }
        faultCount += bad - found.count
    }

    private func fault(_ table: Table, _ key: Bytes, _ value: Bytes, _ meta: Meta) -> String? {
        switch table {
        case .current: current(Layout.Header(value), key, meta)
        case .history: history(key, value, meta)
        case .events: event(key, value, meta)
        case .attachments: attachment(key, value)
        case .leases: LeaseID(bytes: key) == .none ? "a lease has id 0" : nil
        case .meta, .sessions, .tree, .treeEvents, .access, .facts, .census: nil
        }
    }

    private func current(_ header: Layout.Header, _ key: Bytes, _ meta: Meta) -> String? {
        guard header.facts.mod <= meta.revision else {
            return "a key has future revision \(header.facts.mod.rawValue)"
        }
        guard hasEvent(header.order, key, meta) else {
            return "the write at revision \(header.facts.mod.rawValue) has no event"
        }
        let lease = header.facts.lease
        guard lease != .none, header.isLive else { return nil }
        let place = Layout.attachment(lease, header.order)
        guard holds(.attachments, place), holds(.leases, Layout.lease(lease)) else {
            return "a key is attached to lease \(lease), which does not exist"
        }
        return nil
    }

    private func history(_ place: Bytes, _ value: Bytes, _ meta: Meta) -> String? {
        guard !Layout.isIndexKey(place) else { return nil }
        let version = Layout.Superseded(value)
        guard place.head(at: 0) == Hash64.of(version.key),
            Layout.Order(endOf: place) == version.header.order
        else { return "a superseded version is stored under the wrong key" }
        guard hasEvent(version.header.order, version.key, meta) else {
            return "the write at revision \(version.header.facts.mod.rawValue) has no event"
        }
        return nil
    }

    /// Events that were compacted may be gone.
    private func hasEvent(_ order: Layout.Order, _ key: Bytes, _ meta: Meta) -> Bool {
        guard order > meta.purged else { return true }
        let place = Layout.event(order)
        return tables.get(.events, place.span) { event in
            guard let event else { return false }
            return Layout.Event(event).key.compared(to: key) == 0
        }
    }

    private func event(_ place: Bytes, _ value: Bytes, _ meta: Meta) -> String? {
        let order = Layout.Order(endOf: place)
        let event = Layout.Event(value)
        let revision = order.revision.rawValue
        let version: Void? = tables.visitVersion(event, at: order) { _, _ in }
        guard version != nil else { return "the event of revision \(revision) has no version" }
        guard !event.replaced.isEmpty else { return nil }
        let earlier = Layout.Header(event.replaced).order
        guard earlier < order, hasEvent(earlier, event.key, meta) else {
            return "the version replaced at revision \(revision) has no event"
        }
        guard Layout.isIndexed(place: place) else { return nil }
        let hash = Hash64.of(event.key)
        let isFiled = [order.era, nil].contains {
            holds(.history, Layout.indexKey(hash, order, in: $0))
        }
        return isFiled ? nil : "the event of revision \(revision) has no index entry"
    }

    private func attachment(_ place: Bytes, _ key: Bytes) -> String? {
        let order = Layout.Order(endOf: place)
        let lease = LeaseID(bytes: place)
        let bears = tables.get(.current, key) { record in
            guard let record else { return false }
            let header = Layout.Header(record)
            return header.order == order && header.facts.lease == lease
        }
        return bears ? nil : "lease \(lease) lists a key that is not attached to it"
    }

    private func holds(_ table: Table, _ key: [UInt8]) -> Bool {
        tables.get(table, key.span) { value in
            guard value != nil else { return false }
            return true
        }
    }
}

extension LeaseID {
    /// The first eight bytes of a key in `leases` or `attachments`.
    fileprivate init(bytes: Bytes) {
        self.init(rawValue: Int64(bitPattern: bytes.head(at: 0)))
    }
}
