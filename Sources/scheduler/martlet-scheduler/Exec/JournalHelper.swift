import Base
import Daemon
import Glibc
import Logs
import SystemJournal
import Tickets
import UnitFiles
import Wire

/// Writes the entries that a ticket asks for to standard output; see proto/machine.proto. It is a child of
/// the daemon, because reading the journal blocks.
///
/// journalctl finds the units of a pattern only when it starts, so it would miss the replicas of the next
/// deployment. It also counts systemd's lines in a tail.
struct JournalHelper {
    private static let argument = "read-journal"
    /// Bytes that are written at a time, and the entries after which deleted files are let go.
    private static let (block, batch) = (64 << 10, 4_096)

    private let source: LogSource
    private let ticket: CallTicket
    private let isUser: Bool
    private let filter: LogFilter
    private let journal: SystemJournal
    private var joiner = LineJoiner()
    private var output: [UInt8] = []
    /// The journal's last entry at the start, and the entries behind it that were read as past ones.
    private var end: (time: UInt64, cursor: String)?
    private var written: Set<String> = []

    static func arguments(_ ticket: Ticket, _ options: CallTicket, isUser: Bool) -> [String] {
        var options = options
        options.secret = []
        return [argument, Base64.encode(ticket.key), Base64.encode(options.encoded)]
            + (isUser ? ["user"] : [])
    }

    /// Returns the exit code; nil if the arguments are for something else.
    static func runIfRequested(_ arguments: [String]) -> Int32? {
        guard arguments.count > 3, arguments[1] == argument else { return nil }
        let bytes = Base64.decode(arguments[3]) ?? []
        guard let ticket = try? CallTicket(decoding: bytes.span),
            let key = Base64.decode(arguments[2]).flatMap(Ticket.init),
            let source = source(key, ticket)
        else { return ExecTarget.fail("the ticket is not one for logs", 2) }
        do {
            guard ticket.journal?.requests == nil else {
                var helper = try RequestHelper(source, ticket, on: key.machine)
                try helper.run()
                return 0
            }
            var helper = JournalHelper(
                source: source, ticket: ticket, isUser: arguments.count > 4,
                filter: try LogFilter(ticket), journal: try SystemJournal(follows: ticket.follow))
            try helper.run()
            return 0
        } catch {
            return ExecTarget.fail("\(error)", 1)
        }
    }

    private static func source(_ key: Ticket, _ ticket: CallTicket) -> LogSource? {
        if case .journal(let unit) = key.purpose { return .unit(unit) }
        guard case .namespaceJournal(let namespace) = key.purpose else { return nil }
        return .namespace(namespace, services: ticket.journal?.services ?? [])
    }

    private mutating func run() throws {
        var cursor = ticket.journal?.afterCursor ?? ""
        var units: [String] = []
        if cursor.isEmpty {
            try journal.seek(.end)
            if try journal.move(backwards: true) { end = (journal.time, journal.cursor) }
            cursor = end?.cursor ?? ""
            units = try Set([ownField, subjectField].flatMap(journal.values)).filter(
                source.includes
            )
            .sorted()
            if !units.isEmpty { try writePast(units) }
        }
        try write(JournalEntry(cursor: cursor, hasUnits: !units.isEmpty))
        try flush()
        if ticket.follow { try follow(after: cursor) }
    }

    // MARK: Entries

    private var ownField: String { isUser ? "_SYSTEMD_USER_UNIT" : "_SYSTEMD_UNIT" }
    private var subjectField: String { isUser ? "USER_UNIT" : "UNIT" }

    /// With `marks`, only the units' own entries that have one of them.
    private func select(_ units: [String], marks: [String] = []) throws {
        let user = isUser ? ["_UID=\(getuid())"] : []
        let own = units.map { "\(ownField)=\($0)" } + user
        let systems = units.map { "\(subjectField)=\($0)" } + (isUser ? user : ["_PID=1"])
        try journal.select(marks.isEmpty ? [own, systems] : marks.map { own + [$0] })
    }

    private var record: JournalRecord { JournalRecord(time: journal.time, field: journal.field) }

    private func unit(of record: JournalRecord) -> String {
        record.subject ?? record.text(ownField) ?? ""
    }

    /// Nil unless the ticket asks for it.
    private func entry(of record: JournalRecord) throws -> JournalEntry? {
        guard var entry = try filter.entry(of: record) else { return nil }
        entry.unit = unit(of: record)
        if ticket.json {
            entry.json = Array(JournalRecord.json(of: record.fields ?? journal.fields).line.utf8)
        }
        return entry.unit.isEmpty ? nil : entry
    }

    /// The line that ends with the current entry.
    private mutating func entry() throws -> JournalEntry? {
        // Each look at a field searches the entry, and the message is needed twice.
        let (journal, message) = (journal, journal.field("MESSAGE"))
        let record = JournalRecord(time: journal.time) {
            $0 == "MESSAGE" ? message : journal.field($0)
        }
        return try joiner.join(record) { journal.fields }.flatMap(entry(of:))
    }

    private mutating func pastEntry() throws -> JournalEntry? {
        if ticket.follow, journal.time >= end?.time ?? 0 { written.insert(journal.cursor) }
        return try entry()
    }

    // MARK: Reading

    private mutating func read(
        _ units: [String], each: (inout JournalHelper, JournalEntry) throws -> Void
    ) throws {
        try select(units)
        try journal.seek(ticket.sinceUs == 0 ? .start : .time(ticket.sinceUs))
        while try journal.move(), !filter.isTooLate(journal.time) {
            if let entry = try pastEntry() { try each(&self, entry) }
        }
        for record in joiner.takeRest() {
            if let entry = try entry(of: record) { try each(&self, entry) }
        }
    }

    /// Lines that were cut can be joined only from their start, so their unit is read forwards.
    private mutating func tail(of unit: String) throws -> [JournalEntry] {
        let count = Int(min(ticket.lines, Tickets::Limits.lines))
        var tail: [JournalEntry] = []
        try select([unit], marks: LineJoiner.marks)
        try journal.seek(.start)
        guard try count == 0 || !journal.move() else {
            try read([unit]) { _, entry in
                tail.append(entry)
                if tail.count >= 2 * count { tail.removeFirst(count) }
            }
            return tail.suffix(count)
        }
        let until = ticket.journal?.untilUs ?? 0
        try select([unit])
        try journal.seek(until == 0 ? .end : .time(until))
        while tail.count < count, try journal.move(backwards: true),
            !filter.isTooEarly(journal.time)
        {
            if let entry = try pastEntry() { tail.append(entry) }
        }
        return tail.reversed()
    }

    private mutating func writePast(_ units: [String]) throws {
        guard ticket.lines != Logs::Limits.allLines else {
            return try read(units) { try $0.write($1) }
        }
        var entries: [JournalEntry] = []
        for unit in units { entries += try tail(of: unit) }
        if units.count > 1 { entries.sort { $0.timeUs < $1.timeUs } }
        for entry in entries { try write(entry) }
    }

    /// Looks at every new entry, because it may be the first of its unit.
    private mutating func follow(after cursor: String) throws {
        try journal.select([])
        try journal.seek(cursor.isEmpty ? .start : .cursor(cursor))
        var isFirst = !cursor.isEmpty
        var known: [String: Bool] = [:]
        while true {
            var count = 0
            while count < JournalHelper.batch, try journal.move() {
                count += 1
                if exchange(&isFirst, with: false), journal.isAt(cursor) { continue }
                let unit = unit(of: record)
                if known.count > JournalHelper.batch { known = [:] }
                if known[unit] == nil { known[unit] = source.includes(unit) }
                guard known[unit] == true, case let place = journal.cursor,
                    written.remove(place) == nil,
                    var entry = try entry()
                else { continue }
                entry.cursor = place
                try write(entry)
            }
            try flush()
            try journal.wait(microseconds: count == JournalHelper.batch ? 0 : .max)
        }
    }

    private mutating func write(_ entry: JournalEntry) throws {
        output += entry.framed
        if output.count >= JournalHelper.block { try flush() }
    }

    private mutating func flush() throws {
        try FileDescriptor(borrowing: 1).writeAll(exchange(&output, with: []))
    }
}
