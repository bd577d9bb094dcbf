import Base
import MVCC

/// The size of a member's disk, as far as its database uses it. The WAL is not counted.
///
/// As in LMDB, a checkpoint needs room for all that it writes before it frees anything, and an
/// incoming snapshot lies beside the database until it is complete.
struct Volume {
    let bytes: Int
    private(set) var databaseBytes = 0
    var incomingBytes = 0

    init(bytes: Int) { self.bytes = bytes }

    var freeBytes: Int { bytes - databaseBytes - incomingBytes }

    mutating func holds(_ tables: MemoryTables) { databaseBytes = tables.byteCount }
}

extension MemoryTables {
    var byteCount: Int {
        var total = 0
        for table in Table.allCases {
            scan(table, from: Bytes(), to: nil, descending: false) { key, value in
                total += key.count + value.count
                return true
            }
        }
        return total
    }
}

/// Counts the bytes that are written to tables.
final class MeteredTables: WritableTables {
    private let tables: MemoryTables
    private(set) var writtenBytes = 0

    init(_ tables: MemoryTables) { self.tables = tables }

    func put(_ table: Table, _ key: Bytes, _ value: Bytes) {
        writtenBytes += key.count + value.count
        tables.put(table, key, value)
    }

    func get<R>(_ table: Table, _ key: Bytes, _ body: (Bytes?) -> R) -> R {
        tables.get(table, key, body)
    }

    func scan(
        _ table: Table, from: Bytes, to: Bytes?, descending: Bool,
        _ visit: (_ key: Bytes, _ value: Bytes) -> Bool
    ) {
        tables.scan(table, from: from, to: to, descending: descending, visit)
    }

    func delete(_ table: Table, _ key: Bytes) { tables.delete(table, key) }
    func walk(_ table: Table?) { tables.walk(table) }
    func locate(_ key: Bytes) -> RecordLocation { tables.locate(key) }
    func visit(_ location: RecordLocation, _ body: (Bytes) -> Void) { tables.visit(location, body) }
}
