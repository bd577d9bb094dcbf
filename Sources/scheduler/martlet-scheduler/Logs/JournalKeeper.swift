import Daemon
import Logs
import Placement
import Records
import SystemJournal
import UnitFiles
import Wire

/// Copies the entries of the journal's full files into files of their owners, and deletes the originals.
/// It runs as martlet-logs.service.
///
/// journald has one limit for all entries, and a namespace of its own would cost each project a daemon.
/// The owners' files lie where every reader of the journal finds them, and journald does not. Only what
/// fits an owner's budget is copied, so a flood costs little more than a look at each of its entries.
struct JournalKeeper {
    /// What is copied of one owner.
    private struct Share {
        /// In bytes.
        var room: Int
        /// The oldest entry that has room.
        var start = ""
        /// The values of `_SYSTEMD_UNIT` in its entries; empty for an entry without one.
        var writers: Set<String> = []
    }

    private static let argument = "keep-logs"
    private static let assignments = "/var/lib/martlet/scheduler"
    /// Bytes of entries that are passed to the writer at a time.
    private static let chunk = 8 << 20

    private let folder: LogFolder
    /// The files that were taken from journald and wait to be sorted.
    private var taken: [String] = []
    private var owners: [String: LogOwner] = [:]

    /// Returns the exit code; nil if the arguments are for something else.
    static func runIfRequested(_ arguments: [String]) -> Int32? {
        guard arguments.count == 4, arguments[1] == argument else { return nil }
        do {
            var keeper = JournalKeeper(folder: LogFolder(arguments[2], machineID: arguments[3]))
            try keeper.run()
            return 0
        } catch {
            return ExecTarget.fail("cannot sort the journal by unit: \(error)", 1)
        }
    }

    /// A file that a failure leaves is not tried again. It stays readable, as one of `LogOwner.mixed`.
    private mutating func run() throws {
        try folder.trim(.mixed, to: LogOwner.mixed.budget!)
        taken = try folder.takeFullFiles()
        while !taken.isEmpty {
            let batch = exchange(&taken, with: [])
            try sort(SystemJournal(files: batch))
            for path in batch { try SmallFile.remove(path) }
            try folder.trimUnits()
            taken += try folder.takeFullFiles()
        }
    }

    private mutating func sort(_ journal: SystemJournal) throws {
        for (owner, share) in try shares(in: journal) {
            let budget = budget(of: owner)
            let groups = share.writers.map { ["_SYSTEMD_UNIT=\($0)"] }
            try journal.select(share.writers.contains("") ? [] : groups)
            try journal.seek(.cursor(share.start))
            var (entries, hasMore) = ([UInt8](), true)
            while hasMore {
                hasMore = try journal.move()
                if hasMore, self.owner(of: journal).owner == owner {
                    JournalRecord.export(journal.fields, into: &entries)
                }
                guard entries.count >= (hasMore ? JournalKeeper.chunk : 1) else { continue }
                try folder.append(exchange(&entries, with: []), of: owner, budget ?? .standard)
                if let budget { try folder.trim(owner, to: budget) }
                taken += try folder.takeFullFiles()
            }
        }
    }

    private mutating func shares(in journal: SystemJournal) throws -> [LogOwner: Share] {
        var shares: [LogOwner: Share] = [:]
        try journal.seek(.end)
        while try journal.move(backwards: true) {
            let (owner, writer) = owner(of: journal)
            let room = shares[owner]?.room ?? (budget(of: owner) ?? .standard).bytes
            guard room > 0 else { continue }
            let rest = room - LogRetention.entryBytes - (journal.field("MESSAGE")?.count ?? 0)
            shares[owner, default: Share(room: room)].writers.insert(writer)
            shares[owner]?.room = rest
            shares[owner]?.start = journal.cursor
        }
        return shares
    }

    private mutating func owner(of journal: SystemJournal) -> (owner: LogOwner, writer: String) {
        let record = JournalRecord(time: 0, field: journal.field)
        let writer = record.text("_SYSTEMD_UNIT") ?? ""
        let unit = writer == "init.scope" ? record.subject ?? writer : writer
        let owner = owners[unit] ?? LogOwner(unit: unit, isAssigned: text(of: unit) != nil)
        owners[unit] = owner
        return (owner.owner { journal.field("MESSAGE") ?? [] }, writer)
    }

    /// Nil for a unit that has left the machine. Its files stay until all units together have too much.
    private func budget(of owner: LogOwner) -> LogBudget? {
        guard case .unit(let name) = owner, name != "martlet-haproxy.service" else {
            return owner.budget ?? .standard
        }
        return text(of: name).map { LogBudget(UnitFile($0)) }
    }

    private func text(of unit: String) -> String? {
        let path = "\(JournalKeeper.assignments)/\(unit)"
        let bytes = try? SmallFile.read(path, limit: UnitInstaller.maximumFileSize)
        return bytes.flatMap { try? Assignment(decoding: $0.span) }?.desiredUnit.text
    }
}
