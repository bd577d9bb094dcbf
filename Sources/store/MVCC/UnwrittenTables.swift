internal import Base

extension Checkpoint {
    /// The tables as they would be with this checkpoint, which leaves `tables` unchanged. A backup
    /// reads them when the disk has no space for the checkpoint.
    package func applied(over tables: any Tables) -> any Tables {
        let unwritten = UnwrittenTables(over: tables)
        var checkpoint = self
        checkpoint.isRetry = false
        checkpoint.write(into: unwritten)
        return unwritten
    }
}

/// Changes in memory above tables that are only read.
///
/// An event holds only the header of a version that it replaced in those tables, and gets the value
/// when it is read. A large deletion therefore takes memory for its keys alone.
private final class UnwrittenTables: WritableTables {
    private let base: any Tables
    /// A nil value is a deletion.
    private var changes = Table.allCases.map { _ in SortedRuns<[UInt8]?>() }
    private var headers: [[UInt8]] = []

    init(over base: any Tables) { self.base = base }

    func get<R>(_ table: Table, _ key: Bytes, _ body: (Bytes?) -> R) -> R {
        guard let changed = changes[Int(table.rawValue)][key] else {
            return base.get(table, key, body)
        }
        guard let changed else { return body(nil) }
        let record = completed(table, changed.span) ?? changed
        return body(record.span)
    }

    func scan(
        _ table: Table, from: Bytes, to: Bytes?, descending: Bool,
        _ visit: (_ key: Bytes, _ value: Bytes) -> Bool
    ) {
        func visitChanged(_ key: Bytes, _ value: Bytes) -> Bool {
            guard let record = completed(table, value) else { return visit(key, value) }
            return visit(key, record.span)
        }
        var upper = RecordMerge(
            active: changes[Int(table.rawValue)], frozen: SortedRuns(), from: from, to: to,
            descending: descending)
        var goesOn = true
        base.scan(table, from: from, to: to, descending: descending) { key, value in
            goesOn = upper.emit(before: key, visitChanged)
            if goesOn, !upper.covers(key) { goesOn = visit(key, value) }
            return goesOn
        }
        if goesOn { _ = upper.emit(before: nil, visitChanged) }
    }

    /// An event with the value that it replaced; nil if the record lacks nothing.
    private func completed(_ table: Table, _ record: Bytes) -> [UInt8]? {
        guard table == .events else { return nil }
        let event = Layout.Event(record)
        guard event.replaced.count == Layout.Header.size else { return nil }
        let order = Layout.Header(event.replaced).order
        var bytes = record.array
        return base.get(.current, event.key) { version in
            guard let version, Layout.Header(version).order == order else { return nil }
            bytes.append(version.extracting(Layout.Header.size...))
            return bytes
        }
    }

    func put(_ table: Table, _ key: Bytes, _ value: Bytes) {
        _ = changes[Int(table.rawValue)].put(key, value.array)
    }

    func delete(_ table: Table, _ key: Bytes) { _ = changes[Int(table.rawValue)].put(key, nil) }

    func walk(_ table: Table?) {
        if table == nil { headers.removeAll() }
    }

    func locate(_ key: Bytes) -> RecordLocation {
        base.get(.current, key) { version in
            guard let version else { return .none }
            headers.append(version.extracting(..<Layout.Header.size).array)
            return RecordLocation(place: headers.count - 1, count: Layout.Header.size)
        }
    }

    func visit(_ location: RecordLocation, _ body: (Bytes) -> Void) {
        let header = location.count == 0 ? [] : headers[location.place]
        body(header.span)
    }
}
