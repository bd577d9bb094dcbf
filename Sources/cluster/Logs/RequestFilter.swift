internal import AccessLog
internal import Base
internal import ClusterModel
internal import ServiceRegistration
internal import UnitFiles
package import Wire

extension LogSource {
    /// The source whose ticket opens the requests for the domains of a namespace, or for all.
    package static func requests(of namespace: String?) -> LogSource {
        namespace.map { .namespace($0, services: []) }
            ?? .unit(UnitName(exactly: "martlet-haproxy.service")!)
    }
}

/// Turns the lines of the access log into the entries that a ticket asks for.
///
/// A request has the origin `application`, and a notice about lost lines has `system`.
package struct RequestFilter {
    package struct Fault: Error, CustomStringConvertible { package let description: String }

    /// Whose files may be read; nil for all.
    package let namespace: String?
    /// One that goes on after a cursor asks for all lines since then.
    package private(set) var ticket: CallTicket
    private let domain: ServiceDomain?
    private let machine: String
    let filter: LogFilter

    /// The units of the entries, for which a tail counts apart.
    private static let (requests, notices) = ("requests", "notices")

    package init(_ source: LogSource, _ ticket: CallTicket, on machine: String) throws {
        (self.ticket, self.machine) = (ticket, machine)
        namespace = if case .namespace(let name, _) = source { name } else { nil }
        guard namespace != nil || source == .requests(of: nil) else {
            throw Fault(description: "the ticket of a unit does not open the access log")
        }
        if let cursor = ticket.journal.flatMap({ UInt64($0.afterCursor) }) {
            self.ticket.sinceUs = max(ticket.sinceUs, cursor &+ 1)
            self.ticket.lines = Limits.allLines
        }
        let name = ticket.journal?.requests?.domain ?? ""
        domain = name.isEmpty ? nil : try ServiceDomain(name)
        filter = try LogFilter(self.ticket)
    }

    /// `lines` are whole lines of a file of this owner.
    package func entries(in lines: [UInt8], of owner: String) throws -> [JournalEntry] {
        try lines.split(separator: 0x0A).compactMap(RequestFile.split).compactMap {
            try entry($0.rest, at: $0.time, of: owner)
        }
    }

    /// For a reader whose next lines were deleted before it got to them.
    package func overtaken(at time: UInt64) -> JournalEntry {
        notice("skipped lines of the access log: they came faster than they could be shown", time)
    }

    func entry(_ rest: ArraySlice<UInt8>, at time: UInt64, of owner: String) throws -> JournalEntry?
    {
        guard !filter.isTooEarly(time), !filter.isTooLate(time) else { return nil }
        guard owner != RequestFile.notices else {
            return notice(TerminalText.escape(Array(rest)), time)
        }
        guard let request = LoggedRequest(rest), domain.map(request.isFor) != false else {
            return nil
        }
        let message = Array(request.text.utf8)
        guard try filter.matches(message) else { return nil }
        let json = ticket.json ? Array(request.json(at: time, on: machine).line.utf8) : []
        return JournalEntry(
            unit: RequestFilter.requests, timeUs: time, message: message, json: json,
            cursor: "\(time)")
    }

    private func notice(_ text: String, _ time: UInt64) -> JournalEntry {
        JournalEntry(
            unit: RequestFilter.notices, timeUs: time, origin: .system, message: Array(text.utf8),
            cursor: "\(time)")
    }
}

/// Collects the last requests of several owners, with the notices of their time.
package struct RequestTail {
    private let filter: RequestFilter
    private let count: Int
    /// The oldest comes first.
    private var requests: [JournalEntry] = []
    private var notices: [JournalEntry] = []

    package init(_ filter: RequestFilter, count: Int) {
        (self.filter, self.count) = (filter, count)
    }

    /// Nothing before this time is a part of the tail.
    private var start: UInt64 { requests.count < count ? 0 : requests.first?.timeUs ?? .max }

    /// Takes the whole lines of a file. Returns whether the owner's file before it is needed too.
    package mutating func add(_ lines: [UInt8], of owner: String) throws -> Bool {
        var (found, rest, needsMore) = ([JournalEntry](), lines.dropLast(), true)
        while !rest.isEmpty, needsMore {
            let line = rest[(rest.lastIndex(of: 0x0A).map { $0 + 1 } ?? 0)...]
            rest = rest.dropLast(line.count + 1)
            guard let (time, text) = RequestFile.split(line) else { continue }
            needsMore = found.count < count && time >= start && !filter.filter.isTooEarly(time)
            if needsMore, let entry = try filter.entry(text, at: time, of: owner) {
                found.append(entry)
            }
        }
        if owner == RequestFile.notices {
            notices = (found.reversed() + notices).suffix(count)
        } else {
            requests = (found.reversed() + requests).sorted { $0.timeUs < $1.timeUs }.suffix(count)
        }
        return needsMore
    }

    package var entries: [JournalEntry] {
        (requests + notices.filter { $0.timeUs >= start }).sorted { $0.timeUs < $1.timeUs }
    }
}
