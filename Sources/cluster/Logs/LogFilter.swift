package import Wire

/// Chooses the entries that a ticket asks for.
package struct LogFilter {
    private let since: UInt64
    private let request: JournalRequest
    private let pattern: LinePattern?

    package init(_ ticket: CallTicket) throws(LinePattern.Fault) {
        (since, request) = (ticket.sinceUs, ticket.journal ?? JournalRequest())
        pattern = request.pattern.isEmpty ? nil : try LinePattern(request.pattern)
    }

    package func isTooEarly(_ time: UInt64) -> Bool { time < since }
    package func isTooLate(_ time: UInt64) -> Bool {
        request.untilUs != 0 && time >= request.untilUs
    }

    func matches(_ message: [UInt8]) throws(LinePattern.Fault) -> Bool {
        try pattern?.matches(message) != false
    }

    /// Nil if it is not asked for. The entry has no unit yet. A kill for lack of memory explains why a
    /// log ends, so it passes without `withSystem` too.
    package func entry(of record: JournalRecord) throws(LinePattern.Fault) -> JournalEntry? {
        guard !isTooEarly(record.time), !isTooLate(record.time) else { return nil }
        let message = record.message
        guard try matches(message) else { return nil }
        let origin = record.origin
        guard request.withSystem || origin == .application || origin == .outOfMemory else {
            return nil
        }
        return JournalEntry(
            timeUs: record.time, origin: origin, message: message,
            process: request.withSystem ? record.process : "")
    }
}
