/// Prints a value by one verb of Go's `fmt`, with its flags, width and precision.
struct Formatter {
    var verb: Unicode.Scalar = "v"
    /// The flags `+`, `-`, `#`, space and `0`.
    var plus = false
    var minus = false
    var sharp = false
    var space = false
    var zero = false
    var width = 0
    var precision: Int?

    /// What a template prints for nil.
    static let noValue = Array("<no value>".utf8)

    /// By `%v`.
    static func plain(_ value: Value) -> [UInt8] {
        var text: [UInt8] = []
        Formatter().write(value, to: &text)
        return text
    }

    /// Go's `Sprint`, which puts a space between two values if neither is a string.
    static func print(
        _ values: [Value], alwaysSeparates: Bool = false
    ) throws(EvaluationError) -> [UInt8] {
        var (text, followsString) = ([UInt8](), false)
        for (place, value) in values.enumerated() {
            let isString = if case .text = value { true } else { false }
            if place > 0, alwaysSeparates || !isString && !followsString { text.append(0x20) }
            Formatter().write(value, to: &text)
            guard text.count <= Limits.output else { throw .stringTooLong }
            followsString = isString
        }
        return text
    }

    /// `%#v`.
    var isGoSyntax: Bool { sharp && verb == "v" }

    /// Stops early once `text` is above the output limit, which the caller reports.
    func write(_ value: Value, to text: inout [UInt8], isNested: Bool = false) {
        guard text.count <= Limits.output else { return }
        switch value {
        case _ where verb == "T": text += padded(truncated(Array(value.goType.utf8)))
        case .list(let items, _):
            let entries = items.lazy.map { Record.Field(name: [], value: $0) }
            write(entries, of: value, opening: "[", to: &text)
        case .record(let record):
            write(
                record.fields, of: value, opening: record.structName == nil ? "map[" : "{",
                to: &text)
        case .nothing where isNested: text += (isGoSyntax ? "interface {}(nil)" : "<nil>").utf8
        default: text += scalar(value) ?? wrongVerb(value)
        }
    }

    private func write(
        _ entries: some Sequence<Record.Field>, of whole: Value, opening: String,
        to text: inout [UInt8]
    ) {
        text += (isGoSyntax ? whole.goType + "{" : opening).utf8
        for (place, entry) in entries.enumerated() {
            if place > 0 { text += (isGoSyntax ? ", " : " ").utf8 }
            if opening == "map[" {
                write(.text(entry.name), to: &text)
                text += ":".utf8
            } else if opening == "{", verb == "v", plus || sharp {
                text += entry.name + ":".utf8
            }
            write(entry.value, to: &text, isNested: true)
        }
        text += (isGoSyntax || opening == "{" ? "}" : "]").utf8
    }

    /// Nil if the verb does not apply to the value's type.
    private func scalar(_ value: Value) -> [UInt8]? {
        switch value {
        case .nothing: verb == "v" ? padded(Array("<nil>".utf8)) : nil
        case .truth(let truth): verb == "v" || verb == "t" ? padded(Array("\(truth)".utf8)) : nil
        case .number(let number): integer(number)
        case .float(let number): float(number)
        case .text(let bytes): string(bytes)
        case .time(let time): string(CalendarTime(time).text)
        case .list, .record: nil
        }
    }

    /// As in "%!d(string=a)".
    private func wrongVerb(_ value: Value) -> [UInt8] {
        guard value != .nothing else { return Array("%!\(verb)(<nil>)".utf8) }
        var fallback = self
        fallback.verb =
            switch value {
            case .number: "d"
            case .float: "g"
            case .truth: "t"
            default: "s"
            }
        return Array("%!\(verb)(\(value.goType)=".utf8) + (fallback.scalar(value) ?? []) + ")".utf8
    }

    private func string(_ bytes: [UInt8]) -> [UInt8]? {
        switch verb {
        case "v" where sharp:
            padded(Quoting.literal(truncated(bytes), quote: "\"", isASCIIOnly: false))
        case "v", "s": padded(truncated(bytes))
        case "q" where sharp && Quoting.fitsBackquotes(truncated(bytes)):
            padded([0x60] + truncated(bytes) + [0x60])
        case "q": padded(Quoting.literal(truncated(bytes), quote: "\"", isASCIIOnly: plus))
        case "x", "X": padded(hexadecimal(bytes.prefix(precision ?? .max)))
        default: nil
        }
    }

    private func hexadecimal(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        var text: [UInt8] = []
        for byte in bytes {
            let isFirst = text.isEmpty
            if space, !isFirst { text.append(0x20) }
            if sharp, space || isFirst { text += "0\(verb)".utf8 }
            text += String(byte, width: 2, radix: 16, uppercase: verb == "X").utf8
        }
        return text
    }

    private func truncated(_ bytes: [UInt8]) -> [UInt8] {
        precision.map { Runes(bytes[...]).prefix($0).flatMap(\.bytes) } ?? bytes
    }

    /// The width counts code points.
    func padded(_ bytes: [UInt8], allowsZeros: Bool = true) -> [UInt8] {
        guard width > 0 else { return bytes }
        let count = width - Runes(bytes[...]).prefix(width).count { _ in true }
        let fill: UInt8 = zero && allowsZeros && !minus ? 0x30 : 0x20
        let padding = [UInt8](repeating: fill, count: count)
        return minus ? bytes + padding : padding + bytes
    }
}
