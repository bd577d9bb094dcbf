internal import Base
package import Wire

/// Takes a machine's output in pieces of any size, and yields its entries.
package struct EntryDecoder {
    package struct Fault: Error, CustomStringConvertible { package let description: String }

    private var rest: [UInt8] = []
    /// An earlier release sends the JSON of journalctl for one unit, and filters only by its start.
    private let earlier: (unit: String, filter: LogFilter)?

    package init() { earlier = nil }
    package init(ofEarlierRelease unit: String, _ filter: LogFilter) { earlier = (unit, filter) }

    package mutating func decode(_ bytes: [UInt8]) throws(Fault) -> [JournalEntry] {
        rest += bytes
        guard rest.count <= Limits.entry else { throw Fault(description: "an entry is too large") }
        guard let earlier else { return try frames() }
        guard let end = rest.lastIndex(of: 0x0A) else { return [] }
        defer { rest.removeFirst(end + 1) }
        var entries: [JournalEntry] = []
        for line in rest[..<end].split(separator: 0x0A).map(Array.init) {
            guard let json = try? JSON(parsing: line) else { continue }
            do {
                guard var entry = try earlier.filter.entry(of: JournalRecord(json)) else {
                    continue
                }
                (entry.unit, entry.json) = (earlier.unit, line)
                entries.append(entry)
            } catch {
                throw Fault(description: error.description)
            }
        }
        return entries
    }

    private mutating func frames() throws(Fault) -> [JournalEntry] {
        var (entries, start) = ([JournalEntry](), 0)
        while rest.count - start >= 4 {
            let end = start + 4 + (0..<4).reduce(0) { $0 | Int(rest[start + $1]) << (8 * $1) }
            guard end <= rest.count else { break }
            guard let entry = try? JournalEntry(decoding: rest.span.extracting(start + 4..<end))
            else {
                throw Fault(description: "an entry cannot be decoded")
            }
            entries.append(entry)
            start = end
        }
        rest.removeFirst(start)
        return entries
    }
}

extension JournalEntry {
    /// As a machine sends it.
    package var framed: [UInt8] {
        let body = encoded
        return (0..<4).map { UInt8(truncatingIfNeeded: body.count >> (8 * $0)) } + body
    }
}
