import AccessLog
import Base
import Daemon
import EventLoop
import Glibc
import Logs
import Tickets
import Wire

/// Writes the requests that a ticket asks for to standard output, as `JournalHelper` does with a journal.
///
/// An entry's cursor is its time, which no other line of this machine has.
struct RequestHelper {
    private typealias Position = RequestFolder.Position

    private let folder: RequestFolder
    private let ticket: CallTicket
    private let filter: RequestFilter
    /// How far each owner's files have been read, or are to be read as the past.
    private var ends: [String: Position] = [:]
    /// In microseconds since 1970: the start of the call, or the time of a later entry.
    private var latest = Loop.wallClock.nanoseconds / 1_000

    /// Microseconds between two looks at the files.
    private static let pause = UInt32(2 * AccessLog::Limits.flush.nanoseconds / 1_000)

    init(_ source: LogSource, _ ticket: CallTicket, on machine: String) throws {
        filter = try RequestFilter(source, ticket, on: machine)
        (folder, self.ticket) = (RequestFolder(namespace: filter.namespace), filter.ticket)
    }

    mutating func run() throws {
        // A request that has just been answered may not have been written yet.
        usleep(RequestHelper.pause)
        let files = try folder.files()
        ends = try files.compactMapValues { try $0.last.map(folder.end) }
        if ticket.lines == Logs::Limits.allLines {
            try writeAll(files)
        } else {
            try write(tail(of: files))
        }
        try write([JournalEntry(cursor: "\(latest)", hasUnits: true)])
        while ticket.follow { if try !writeNew() { usleep(RequestHelper.pause) } }
    }

    // MARK: The past

    private func pastLines(at position: Position, limit: Int) throws -> [UInt8] {
        let end = ends[position.file.owner].flatMap { $0.file == position.file ? $0.offset : nil }
        return try folder.lines(at: position, limit: min(limit, (end ?? .max) - position.offset))
            ?? []
    }

    private func tail(of files: [String: [RequestFile]]) throws -> [JournalEntry] {
        var tail = RequestTail(filter, count: Int(min(ticket.lines, Tickets::Limits.lines)))
        for own in files.values {
            for file in own.reversed() {
                let lines = try pastLines(at: Position(file: file), limit: .max)
                guard try tail.add(lines, of: file.owner) else { break }
            }
        }
        return tail.entries
    }

    private mutating func writeAll(_ files: [String: [RequestFile]]) throws {
        var merge = LogMerge(tail: nil)
        var unread = files.values.map { own in
            let first = own.lastIndex { $0.start < ticket.sinceUs } ?? 0
            let positions = own[first...].map { Position(file: $0) }
            return (id: merge.addStream(isAwaited: true), positions: positions[...])
        }
        while merge.isWaiting {
            for index in unread.indices where !merge.isAhead(unread[index].id) {
                let entries = try nextEntries(&unread[index].positions)
                for entry in entries { merge.add(LogLine(entry, on: ""), to: unread[index].id) }
                if entries.isEmpty { merge.release(unread[index].id) }
            }
            try write(merge.take().map(\.entry))
        }
    }

    /// Returns none only after the last file.
    private func nextEntries(_ positions: inout ArraySlice<Position>) throws -> [JournalEntry] {
        while let position = positions.first {
            let lines = try pastLines(at: position, limit: RequestFolder.block)
            positions[positions.startIndex].offset += lines.count
            if lines.isEmpty { positions.removeFirst() }
            let entries = try filter.entries(in: lines, of: position.file.owner)
            if !entries.isEmpty { return entries }
        }
        return []
    }

    // MARK: Following

    /// Returns whether there may be more to read at once.
    private mutating func writeNew() throws -> Bool {
        var (entries, hasMore) = ([JournalEntry](), false)
        for (owner, files) in try folder.files() {
            var position = ends[owner] ?? Position(file: files[0])
            let lines = try folder.lines(at: position, limit: RequestFolder.block)
            entries += try filter.entries(in: lines ?? [], of: owner)
            position.offset += lines?.count ?? 0
            hasMore = hasMore || lines?.count ?? 0 > RequestFolder.block / 2
            // A file is complete once it has a successor, and that was listed before this was read.
            if lines?.isEmpty != false,
                let next = files.first(where: { $0.start > position.file.start })
            {
                if lines == nil { entries.append(filter.overtaken(at: next.start)) }
                (position, hasMore) = (Position(file: next), true)
            }
            ends[owner] = position
        }
        try write(entries.sorted { $0.timeUs < $1.timeUs })
        return hasMore
    }

    private mutating func write(_ entries: [JournalEntry]) throws {
        latest = entries.reduce(latest) { max($0, $1.timeUs) }
        try FileDescriptor(borrowing: 1).writeAll(entries.flatMap(\.framed))
    }
}
