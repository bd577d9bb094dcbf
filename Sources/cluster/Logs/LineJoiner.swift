/// Puts together the lines that conmon or journald has cut into several entries.
package struct LineJoiner {
    /// The pieces so far of each stream, with all fields of the last.
    private var open: [(stream: String, time: UInt64, fields: [[UInt8]], text: [UInt8])] = []

    /// The matches that find such pieces.
    package static let marks = ["CONTAINER_PARTIAL_MESSAGE=true", "_LINE_BREAK=line-max"]
    /// conmon also marks a container's last output if it has no line feed, and that is shorter.
    private static let piece = 8_000
    private static let start = Array("MESSAGE=".utf8)

    package init() {}

    /// Returns the whole line, or nil for a piece that has a successor. `fields` yields those of `record`.
    package mutating func join(_ record: JournalRecord, fields: () -> [[UInt8]]) -> JournalRecord? {
        let own = record.field("MESSAGE") ?? []
        let isCut =
            own.count >= LineJoiner.piece
            && (record.text("CONTAINER_PARTIAL_MESSAGE") == "true"
                || record.text("_LINE_BREAK") == "line-max")
        guard isCut || !open.isEmpty else { return record }
        let stream = ["CONTAINER_ID", "PRIORITY", "_STREAM_ID"].map { record.text($0) ?? "" }
            .joined(separator: " ")
        let earlier = open.firstIndex { $0.stream == stream }.map { open.remove(at: $0).text }
        guard isCut || earlier != nil else { return record }
        let text = Array(((earlier ?? []) + own).prefix(Limits.message))
        guard isCut else { return LineJoiner.record(at: record.time, fields(), text) }
        open.append((stream, record.time, fields(), text))
        return nil
    }

    /// The lines whose end has not come.
    package mutating func takeRest() -> [JournalRecord] {
        defer { open = [] }
        return open.map { LineJoiner.record(at: $0.time, $0.fields, $0.text) }
    }

    private static func record(at time: UInt64, _ fields: [[UInt8]], _ text: [UInt8])
        -> JournalRecord
    {
        JournalRecord(
            time: time, fields: fields.filter { !$0.starts(with: start) } + [start + text])
    }
}
