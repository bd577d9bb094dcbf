package import Base
internal import CLMDB
package import MVCC

/// What the newest checkpoint wrote, as it was when this view was made or last renewed. Belongs to
/// one thread. Bytes are handed out where they lie in the map, without a copy.
package final class LMDBTables: Tables {
    private let engine: Engine
    private let transaction: Transaction
    private let trie: Trie
    private(set) var mappedTable: MappedTable?
    private var branchIndex = BranchPageIndex()
    /// The node offsets from the last batch lookup, and which of them have not been read yet.
    private var nodes = BatchLookup.Results(repeating: 0)
    private var awaited = 0..<0

    init(_ engine: Engine) throws(DiskFailure) {
        self.engine = engine
        transaction = try engine.environment.begin(writing: false)
        trie = Trie(transaction: transaction, databases: engine.databases)
        survey()
    }

    private func survey() {
        mappedTable = transaction.mappedTable(of: Databases.current)
        branchIndex = BranchPageIndex()
        awaited = 0..<0
        // Keys often come in order, and where they do not it costs two comparisons.
        transaction.walk(engine.databases[.current])
    }

    /// Looks at the checksum of every record that is read.
    package var isVerifying: Bool {
        get { transaction.isVerifying }
        set { transaction.isVerifying = newValue }
    }

    /// How many records did not verify.
    package var damage: Int { transaction.damage }

    /// Moves on to the newest checkpoint; to be called after each commit, or the file grows.
    package func renew() throws(DiskFailure) {
        try transaction.renew()
        survey()
    }

    /// Bytes of pages in use; the file may hold more, which later checkpoints use again.
    package var usedBytes: UInt64 {
        engine.databases.all.reduce(0) { $0 + transaction.pageBytes(of: $1) }
    }

    package func get<R>(_ table: Table, _ key: Bytes, _ body: (Bytes?) -> R) -> R {
        guard table == .current, !awaited.isEmpty, key.count <= Trie.reach, let mappedTable else {
            return trie.get(table, key, body)
        }
        // They are asked for in their order; but one may be left out, or not be there.
        for index in awaited.prefix(2) {
            guard let stored = mappedTable.lookup.stored(key, at: nodes[index]) else { continue }
            awaited = index + 1..<awaited.upperBound
            return body(transaction.value(of: stored, under: key))
        }
        awaited.removeFirst()
        return trie.get(table, key, body)
    }

    package func scan(
        _ table: Table, from: Bytes, to: Bytes?, descending: Bool,
        _ visit: (_ key: Bytes, _ value: Bytes) -> Bool
    ) {
        trie.scan(table, from: from, to: to, descending: descending, visit)
    }

    package func overlook() { transaction.isOverlooked = true }

    package var isVast: Bool { mappedTable != nil }

    package func prefetch(_ keys: KeyBatch, toWrite: Bool) {
        guard let mappedTable else { return }
        nodes = mappedTable.lookup.find(keys, pages: toWrite, by: &branchIndex)
        awaited = 0..<keys.count
    }
}

/// The transaction of one checkpoint. The first failure is kept until `commit`; what comes after it
/// does nothing.
package final class LMDBWriter: WritableTables {
    private let transaction: Transaction
    private let trie: Trie
    /// What the checkpoint before left: so are all pages that this one has not come to. LMDB uses none of them
    /// again while this is open.
    private let before: LMDBTables
    private var eventBlocks: EventBlockWriter
    /// Tables at whose ends this transaction writes: all that a snapshot brings.
    private var growing = [Bool](repeating: true, count: Table.allCases.count)
    /// The numbers of the next folder and of the next value; 0 while they were not looked up.
    private var number: UInt64 = 0
    private var place: UInt64 = 0

    private let partPages: Int

    init(_ engine: Engine, partPages: Int) throws(DiskFailure) {
        let transaction = try engine.environment.begin(writing: true)
        before = try engine.tables()
        self.transaction = transaction
        self.partPages = partPages
        trie = Trie(transaction: transaction, databases: engine.databases)
        eventBlocks = EventBlockWriter(transaction, engine.databases)
    }

    func commit() throws(DiskFailure) {
        eventBlocks.flush()
        try transaction.commit()
    }

    package func walk(_ table: Table?) { transaction.walk(table.map { trie.databases[$0] }) }

    package func pause() { transaction.pause(after: partPages) }

    package var isVast: Bool { before.isVast }

    package func prefetch(_ keys: KeyBatch, toWrite: Bool) {
        before.prefetch(keys, toWrite: toWrite)
    }

    /// Its place is its address in the map.
    package func locate(_ key: Bytes) -> RecordLocation {
        before.get(.current, key) { record in
            guard let record else { return .none }
            return unsafe record.withUnsafeBytes {
                RecordLocation(place: Int(bitPattern: $0.baseAddress), count: $0.count)
            }
        }
    }

    package func visit(_ location: RecordLocation, _ body: (Bytes) -> Void) {
        let record = unsafe UnsafeBufferPointer<UInt8>(
            start: UnsafePointer(bitPattern: location.place), count: location.count)
        body(unsafe Bytes(_unsafeElements: record))
    }

    package func prefetch(_ location: RecordLocation) {
        guard let start = unsafe UnsafeRawPointer(bitPattern: location.place) else { return }
        unsafe prefetchMemory(start, min(location.count, Cursor.pageBytes))
    }

    package func get<R>(_ table: Table, _ key: Bytes, _ body: (Bytes?) -> R) -> R {
        if table == EventBlock.table { eventBlocks.flush() }
        return trie.get(table, key, body)
    }

    package func scan(
        _ table: Table, from: Bytes, to: Bytes?, descending: Bool,
        _ visit: (_ key: Bytes, _ value: Bytes) -> Bool
    ) {
        if table == EventBlock.table { eventBlocks.flush() }
        trie.scan(table, from: from, to: to, descending: descending, visit)
    }

    package func put(_ table: Table, _ key: Bytes, _ value: Bytes) {
        if table == EventBlock.table { return eventBlocks.put(key, value) }
        // History index entries have no value that could stand elsewhere.
        if table == .history, key.count <= Trie.reach, !value.isEmpty { return keep(key, value) }
        var level = trie.table(table)
        guard key.count > Trie.reach else {
            return put(key, value, in: level.database, Int(table.rawValue))
        }
        var offset = 0
        while key.count - offset > Trie.reach {
            level = folder(level.label(key.extracting(offset...)), in: level)
            offset += Trie.reach
        }
        transaction.put(level.database, level.label(key.extracting(offset...)).span, value)
    }

    private func put(_ key: Bytes, _ value: Bytes, in database: MDB_dbi, _ table: Int) {
        if growing[table] {
            growing[table] = transaction.put(database, key, value, if: .last)
        }
        if !growing[table] { transaction.put(database, key, value) }
    }

    /// Puts a value behind the others, and its number in `history`.
    private func keep(_ key: Bytes, _ value: Bytes) {
        let history = trie.databases[.history]
        guard let values = trie.databases.values else {
            preconditionFailure("a state that is written to has all tables")
        }
        if place == 0 { place = lastNumber(of: values) + 1 }
        let number = [UInt8](bigEndian: place)
        if transaction.put(history, key, number.span, if: .new) {
            transaction.put(values, number.span, value, if: .last)
            place += 1
        } else {
            delete(.history, key)
            keep(key, value)
        }
    }

    package func delete(_ table: Table, _ key: Bytes) {
        if table == EventBlock.table { return eventBlocks.delete(key) }
        var level = trie.table(table)
        guard key.count > Trie.reach else {
            if table == .history { dropValue(key) }
            return transaction.delete(level.database, key)
        }
        var way: [(level: Trie.Level, label: [UInt8])] = []
        var offset = 0
        while key.count - offset > Trie.reach {
            let label = level.label(key.extracting(offset...))
            guard let next = trie.open(label, in: level) else { return }
            way.append((level, label))
            level = next
            offset += Trie.reach
        }
        transaction.delete(level.database, level.label(key.extracting(offset...)).span)
        while isEmpty(level), let (parent, label) = way.popLast() {
            transaction.delete(parent.database, label.span)
            level = parent
        }
    }

    package func delete(_ table: Table, from: Bytes, to: Bytes?) {
        if table == EventBlock.table, let to { eventBlocks.drop(from: from, to: to) }
        deleteEach(table, from: from, to: to)
    }

    /// Removes what `keep` put behind the others.
    private func dropValue(_ key: Bytes) {
        let number = transaction.get(trie.databases[.history], key) { $0?.array ?? [] }
        guard number.count == MemoryLayout<UInt64>.size, let values = trie.databases.values else {
            return
        }
        transaction.delete(values, number.span)
    }

    /// The folder with this label, made when there is none.
    private func folder(_ label: [UInt8], in level: Trie.Level) -> Trie.Level {
        if let folder = trie.open(label, in: level) { return folder }
        if number == 0 { number = lastNumber(of: trie.databases.long) + 1 }
        let name = [UInt8](bigEndian: number)
        number += 1
        transaction.put(level.database, label.span, name.span)
        return trie.folder(name.span)
    }

    /// The greatest number that a key of the table begins with; 0 when there is none.
    private func lastNumber(of database: MDB_dbi) -> UInt64 {
        guard let key = transaction.lastKey(of: database) else { return 0 }
        return key.span.bigEndian
    }

    private func isEmpty(_ level: Trie.Level) -> Bool {
        guard !level.prefix.isEmpty, var cursor = transaction.cursor(level.database) else {
            return false
        }
        cursor.seek(level.prefix.span)
        return !(cursor.isValid && level.holds(cursor.key))
    }
}
