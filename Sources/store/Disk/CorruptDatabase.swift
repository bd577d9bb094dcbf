internal import Base
internal import Glibc
internal import MVCC

/// A state whose file LMDB must not be let near.
///
/// Its member starts all the same when others can give it a fresh one: with a stand-in, which holds what
/// the damaged file says of members, access and where the log goes on, and nothing else. A note
/// in the directory tells later starts the same, until a fresh state has taken its place.
extension DataDirectory {
    /// Why the state is not to be believed; nil when nothing speaks against it. Nobody has it open.
    package func doubts(_ scope: StatePages.Scope) throws(DiskFailure) -> String? {
        if let noted = try? Descriptor(opening: "\(path)/\(Engine.doubtName)", O_RDONLY)
            .read(limit: Disk.Limits.doubtBytes)
        {
            return String(decoding: noted, as: UTF8.self)
        }
        let state = "\(path)/\(Engine.name)"
        var status = stat()
        if unsafe lstat(state, &status) != 0 || status.st_size == 0 {
            return isFurnished ? "the database file is missing" : nil
        }
        let faults = try StatePages(state, scope).faults
        return faults.isEmpty ? nil : faults.joined(separator: "; ")
    }

    /// The state was there once: its directory's number was drawn after that.
    private var isFurnished: Bool { unsafe access("\(path)/birth", F_OK) == 0 }

    /// Durably: later starts have the same doubts, until a fresh state has come.
    package func note(doubt words: String) throws(DiskFailure) {
        let bytes = Array(words.utf8.prefix(Disk.Limits.doubtBytes))
        try Folder(path).replace(Engine.doubtName, with: bytes)
    }

    /// Opens a stand-in; nil when the damaged file does not hold what it takes.
    package func standIn() throws(DiskFailure) -> Engine? {
        let folder = try Folder(path)
        try Engine.removeRemains(in: folder)
        guard let records = try? Engine.salvage("\(path)/\(Engine.name)") else { return nil }
        let engine = try Engine(
            file: Engine.standInName, in: folder, mapBytes: Disk.Limits.mapBytes)
        try engine.transact { writer in
            for record in records { writer.put(record.table, record.key.span, record.value.span) }
        }
        return engine
    }
}

extension Engine {
    static let doubtName = "state.doubted"
    static let standInName = "state.stand-in"

    struct Record {
        var table: Table
        var key: [UInt8]
        var value: [UInt8]
    }

    /// The records without which a member cannot even ask others; nil when one of them is damaged.
    fileprivate static func salvage(_ path: String) throws(DiskFailure) -> [Record]? {
        let file = try PageFile(path)
        guard let newest = file.newest, file.faults.isEmpty else { return nil }
        var walk = PageWalk(newest, in: file)
        try walk.walkMain()
        var salvaged: [Record] = []
        for table in [Table.meta, .access, .facts] {
            guard let tree = walk["table-\(table.rawValue)"],
                let found = try records(of: tree, in: table, &walk)
            else { return nil }
            salvaged += found
        }
        return salvaged.contains { $0.table == .meta } ? salvaged : nil
    }

    private static func records(
        of tree: PageTree, in table: Table, _ walk: inout PageWalk
    ) throws(DiskFailure) -> [Record]? {
        let before = walk.faults.count
        var records: [Record] = []
        var isSound = true
        try walk.records(of: tree) { key, stored in
            let length = max(0, stored.count - 4)
            let value = stored.extracting(0..<length)
            let verifies =
                stored.count >= 4
                && stored.little(UInt32.self, at: length) == Transaction.checksum(key, value)
            if !verifies { isSound = false }
            records.append(Record(table: table, key: key.array, value: value.array))
        }
        let isWhole = isSound && walk.faults.count == before
        return isWhole && UInt64(records.count) == tree.entries ? records : nil
    }
}
