package import Base
internal import UnitFiles
package import Wire

/// An entry as a journal has it, and which program wrote it.
package struct JournalRecord {
    /// In microseconds since 1970.
    package let time: UInt64
    let field: (String) -> [UInt8]?
    /// Each as `NAME=VALUE`; nil unless they have been read.
    package private(set) var fields: [[UInt8]]?

    /// systemd's messages that a unit is starting, and that the OOM killer has struck in it; see
    /// `journalctl --list-catalog`.
    private static let starting = "7d4958e842da4a758f6c1cdc7b36dcc5"
    private static let outOfMemory = "fe6faa94e7774663a0da52717891d8ef"

    package init(time: UInt64, field: @escaping (String) -> [UInt8]?) {
        (self.time, self.field) = (time, field)
    }

    init(time: UInt64, fields: [[UInt8]]) {
        self.init(time: time) { name in
            let start = Array("\(name)=".utf8)
            return fields.first { $0.starts(with: start) }.map { Array($0.dropFirst(start.count)) }
        }
        self.fields = fields
    }

    /// Takes a line of `journalctl --output=json`, in which a value that is not text is a list of bytes.
    package init(_ json: JSON) {
        time = json["__REALTIME_TIMESTAMP"]?.text.flatMap { UInt64($0) } ?? 0
        field = { name in
            json[name]?.text.map { Array($0.utf8) }
                ?? json[name]?.items?.compactMap { $0.integer.flatMap { UInt8(exactly: $0) } }
        }
    }

    /// The same form, of fields that are given as `NAME=VALUE`. Of a repeated one, the first counts.
    package static func json(of fields: [[UInt8]]) -> JSON {
        var names: Set<String> = []
        return .object(
            fields.compactMap { field in
                let name = String(decoding: field.prefix { $0 != 0x3D }, as: UTF8.self)
                guard names.insert(name).inserted else { return nil }
                let value = field.dropFirst(name.utf8.count + 1)
                let isText = !value.contains { $0 < 0x20 && $0 != 0x0A && $0 != 0x09 || $0 == 0x7F }
                let text = isText ? String(validating: value, as: UTF8.self) : nil
                return JSON.Member(
                    name, text.map(JSON.string) ?? .array(value.map { .integer(Int64($0)) }))
            })
    }

    /// An entry in the journal's export format, of fields that are given as `NAME=VALUE`.
    package static func export(_ fields: [[UInt8]], into bytes: inout [UInt8]) {
        for field in fields {
            if field.contains(0x0A), let equals = field.firstIndex(of: 0x3D) {
                bytes += field[..<equals] + [0x0A]
                bytes.append(little: UInt64(field.count - equals - 1))
                bytes += field[(equals + 1)...]
            } else {
                bytes += field
            }
            bytes.append(0x0A)
        }
        bytes.append(0x0A)
    }

    package func text(_ name: String) -> String? {
        field(name).map { String(decoding: $0, as: UTF8.self) }
    }

    package var isStart: Bool { text("MESSAGE_ID") == JournalRecord.starting }

    /// The unit that a service manager speaks of. Any process can set these fields, but not the others.
    package var subject: String? {
        text("_PID") == "1" ? text("UNIT") : text("_COMM") == "systemd" ? text("USER_UNIT") : nil
    }

    /// A container's output comes from conmon, with its ID. That of a job is podman's own.
    package var origin: JournalOrigin {
        if field("CONTAINER_ID") != nil { return .application }
        if subject != nil {
            return text("MESSAGE_ID") == JournalRecord.outOfMemory ? .outOfMemory : .system
        }
        let (mode, program) = (text(OutputMode.field).flatMap(OutputMode.init), text("_COMM") ?? "")
        let isOutput = text("_TRANSPORT") == "stdout"
        guard mode != nil || ["podman", "(podman)", "conmon"].contains(program) else {
            return .application
        }
        guard isOutput else { return .system }
        guard mode != .attached else { return .application }
        let line = message
        let isContainerID = line.count == 64 && line.allSatisfy { $0 >= 0x30 && $0 <= 0x66 }
        if isContainerID || line.starts(with: "conmon ".utf8) { return .system }
        return mode == nil ? .application : .runtime
    }

    /// Without colours, and without the end of its last line.
    package var message: [UInt8] {
        var bytes = field("MESSAGE") ?? []
        bytes.removeLast(max(0, bytes.count - Limits.message))
        if bytes.last == 0x0A { bytes.removeLast() }
        if bytes.last == 0x0D { bytes.removeLast() }
        return bytes.contains(0x1B) ? JournalRecord.withoutColours(bytes) : bytes
    }

    /// As journalctl names it.
    var process: String {
        (text("SYSLOG_IDENTIFIER") ?? text("_COMM") ?? "unknown")
            + (text("_PID").map { "[\($0)]" } ?? "")
    }

    private static func withoutColours(_ bytes: [UInt8]) -> [UInt8] {
        var (plain, rest) = ([UInt8](), bytes[...])
        while let byte = rest.popFirst() {
            if byte == 0x1B, rest.first == UInt8(ascii: "[") {
                let end = rest.dropFirst().drop { $0 >= 0x30 && $0 <= 0x3B }
                if end.first == UInt8(ascii: "m") {
                    rest = end.dropFirst()
                    continue
                }
            }
            plain.append(byte)
        }
        return plain
    }
}
