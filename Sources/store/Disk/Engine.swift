internal import CLMDB
internal import Glibc
package import MVCC
internal import Synchronization

/// The state on disk: one LMDB file that is only ever a whole checkpoint, never a part of one.
///
/// - The index, term and digest of the state travel with its data. A large checkpoint reaches the file in
///   parts, so that it takes little memory; what a crash leaves is the checkpoint before or the one after
///   (`WriteIntent`).
/// - One thread commits; views and snapshots read meanwhile, each from the checkpoint at which it
///   was made or renewed. A view that is never renewed keeps old pages from being used again, and
///   the file grows.
/// - Every record bears a checksum (`LMDB`), which `scrub` and snapshots look at.
/// - The address space is set aside at opening: 256 GiB, or four times the file when that is more,
///   or less when the system gives no more. LMDB can only widen it while nobody reads, and the
///   loop always does; so it is wide from the start and widened at each opening. It costs nothing:
///   the file is as large as its pages. If it is full all the same, that is told as `noSpace`.
package final class Engine: Sendable {
    let environment: Environment
    let databases: Databases
    private let partPages: Int
    private let failure = Mutex<DiskFailure?>(nil)

    /// Opens `state` in `directory`, makes it when there is none, and removes what an interrupted
    /// restore left, unless it is to be kept: see `StateRestore`.
    package convenience init(
        _ directory: String, keepsRemains: Bool = false, mapBytes: Int = Disk.Limits.mapBytes,
        partPages: Int = Disk.Limits.partPages
    ) throws(DiskFailure) {
        let folder = try Folder(directory)
        if !keepsRemains { try Engine.removeRemains(in: folder) }
        if !folder.holds(Engine.name) { try Engine.make(in: folder, mapBytes: mapBytes) }
        try Engine.addChecksums(directory, mapBytes: mapBytes)
        try self.init(
            file: Engine.name, in: folder, mapBytes: mapBytes, partPages: partPages)
    }

    /// A state is there whole or not at all from its first moment. LMDB writes the first two pages of
    /// a new file without a sync, and does not open it when one of them was lost.
    private static func make(in folder: borrowing Folder, mapBytes: Int) throws(DiskFailure) {
        try removeRemains(in: folder)
        _ = try Engine(file: newName, in: folder, mapBytes: mapBytes)
        try folder.rename(newName, to: name)
        try folder.remove(newName + "-lock")
    }

    /// Copies a file of an earlier program, whose records bear no checksums yet.
    private static func addChecksums(
        _ directory: String, mapBytes: Int
    ) throws(DiskFailure) {
        let folder = try Folder(directory)
        let old = try Engine(file: name, in: folder, mapBytes: mapBytes)
        guard !old.environment.bearsChecksums else { return }
        let snapshot = try old.snapshot()
        let restore = try StateRestore(directory, mapBytes: mapBytes)
        do throws(StateRestore.Failure) {
            while let chunk = snapshot.next(limit: MVCC::Limits.snapshotChunk) {
                try restore.add(chunk.span)
            }
            _ = try restore.finish()
        } catch {
            if case .disk(let failure) = error { throw failure }
            throw .io(.init(action: "copy", path: folder.path(of: name), code: EILSEQ))
        }
    }

    init(
        file name: String, in folder: borrowing Folder, mapBytes: Int,
        partPages: Int = Disk.Limits.partPages
    ) throws(DiskFailure) {
        self.partPages = partPages
        environment = try Environment(folder.path(of: name), mapBytes: mapBytes)
        let transaction = try environment.begin(writing: true)
        let isOld = Databases.isOld(transaction)
        databases = try Databases(transaction, checked: !isOld)
        try transaction.commit()
        try folder.sync()
        if isOld { environment.bearsChecksums = false }
    }

    /// Opens `state` in `directory` only to be read; nobody may write to it meanwhile.
    package init(reading directory: String) throws(DiskFailure) {
        partPages = Disk.Limits.partPages
        environment = try Environment(
            "\(directory)/\(Engine.name)", mapBytes: Disk.Limits.mapBytes, readOnly: true)
        // Tables that are opened in it stay open only when it is committed, though nothing is written.
        let transaction = try environment.begin(writing: false)
        let isOld = Databases.isOld(transaction)
        databases = try Databases(transaction, checked: !isOld, creates: false)
        try transaction.commit()
        if isOld { environment.bearsChecksums = false }
    }

    static let name = "state"
    static let newName = "state.new"

    /// What an interrupted restore, or an earlier life with a damaged state, left.
    static func removeRemains(in folder: borrowing Folder) throws(DiskFailure) {
        for name in [newName, standInName] {
            try folder.remove(name)
            try folder.remove(name + "-lock")
        }
    }

    /// A view of the newest checkpoint, for one thread.
    package func tables() throws(DiskFailure) -> LMDBTables { try LMDBTables(self) }

    /// The newest checkpoint as chunks, or what changed in it since a revision, whatever is
    /// committed meanwhile.
    ///
    /// - Parameter unwritten: a later checkpoint that found no space, which the snapshot includes.
    package func snapshot(
        since: Revision? = nil, with unwritten: Checkpoint? = nil
    ) throws(DiskFailure) -> StateSnapshot {
        StateSnapshot(try tables(), since: since, with: unwritten)
    }

    /// Writes all of the checkpoint or nothing of it; durable when it returns. After `noSpace` it
    /// may be tried again; any other failure is final.
    package func commit(_ checkpoint: Checkpoint) throws(DiskFailure) {
        try transact { checkpoint.write(into: $0) }
    }

    /// As `commit`, for whatever `body` writes.
    package func transact(_ body: (LMDBWriter) -> Void) throws(DiskFailure) {
        if let failure = failure.withLock({ $0 }) { throw failure }
        do throws(DiskFailure) {
            let writer = try LMDBWriter(self, partPages: partPages)
            body(writer)
            try writer.commit()
        } catch {
            if case .noSpace = error { throw error }
            failure.withLock { $0 = error }
            throw error
        }
    }
}

/// The tables' names inside the file.
struct Databases: Sendable {
    private let tables: [MDB_dbi]
    /// The parts of keys that LMDB's own are too short for; see `Trie`.
    let long: MDB_dbi
    /// The values of `Table.history`, in the order in which they came; nil in an earlier program's file that
    /// is only read. See `Trie`.
    let values: MDB_dbi?
    /// The records of `Table.events` but for an earlier program's; nil as above. See `EventBlock`.
    let blocks: MDB_dbi?

    /// Tells that every value in the file bears a checksum.
    private static let mark = "checksums"

    /// Whether an earlier program wrote the file.
    static func isOld(_ transaction: borrowing Transaction) -> Bool {
        transaction.find(mark) == nil && transaction.find("table-0") != nil
    }

    init(
        _ transaction: borrowing Transaction, checked: Bool, creates: Bool = true
    ) throws(DiskFailure) {
        if checked, creates { _ = try transaction.open(Databases.mark) }
        var tables: [MDB_dbi] = []
        for table in Table.allCases {
            precondition(Int(table.rawValue) == tables.count, "tables are numbered without gaps")
            tables.append(try transaction.open("table-\(table.rawValue)", creates: creates))
        }
        self.tables = tables
        long = try transaction.open("long", creates: creates)
        values = creates ? try transaction.open("values") : transaction.find("values")
        blocks = creates ? try transaction.open("sheets") : transaction.find("sheets")
    }

    /// Whether a table of this name is one that a state has.
    static func isKnown(_ name: [UInt8]) -> Bool {
        ([mark] + others).contains { name == Array($0.utf8) }
            || Table.allCases.contains { name == Array("table-\($0.rawValue)".utf8) }
    }

    static let current = name(Int(Table.current.rawValue))
    private static let others = ["long", "values", "sheets"]
    static let count = UInt32(Table.allCases.count + others.count + 1)

    subscript(_ table: Table) -> MDB_dbi { tables[Int(table.rawValue)] }

    /// All that hold records, in the order in which they are scrubbed.
    var all: [MDB_dbi] { tables + [long, values, blocks].compactMap(\.self) }

    /// The name of that one of them.
    static func name(_ number: Int) -> String {
        let tables = Table.allCases
        guard number >= tables.count else { return "table-\(tables[number].rawValue)" }
        return others[number - tables.count]
    }
}
