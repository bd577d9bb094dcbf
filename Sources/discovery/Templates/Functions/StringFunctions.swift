internal import Base

/// confd's functions on strings, which are those of Go's `strings`, `path` and `strconv`.
enum StringFunctions {
    static let all: [String: Function] = [
        "base": mapping(SlashPath.base), "dir": mapping { SlashPath.directory($0) },
        "toUpper": mapping { changingCase($0, toUpper: true) },
        "toLower": mapping { changingCase($0, toUpper: false) },
        "base64Encode": mapping { Array(Base64.encode($0).utf8) },
        "base64Decode": Function(1...1, base64Decode), "split": Function(2...2, split),
        "join": Function(2...2, join), "contains": Function(2...2, contains),
        "replace": Function(3...4, replace), "trimSuffix": Function(2...2, trimSuffix),
        "atoi": Function(1...1, atoi), "parseBool": Function(1...1, parseBool),
    ]

    private static func mapping(_ map: @escaping @Sendable ([UInt8]) -> [UInt8]) -> Function {
        Function(1...1) { given throws(EvaluationError) in .text(map(try given.bytes(0))) }
    }

    /// Go maps one code point to one, so "ß" stays.
    private static func changingCase(_ text: [UInt8], toUpper: Bool) -> [UInt8] {
        guard text.contains(where: { $0 >= 0x80 }) else {
            return Array((toUpper ? text.text.uppercased() : text.text.lowercased()).utf8)
        }
        return Runes(text[...]).flatMap { rune in
            let scalar = rune.scalarOrReplacement
            let properties = scalar.properties
            let mapped = toUpper ? properties.uppercaseMapping : properties.lowercaseMapping
            let isSimple = mapped.unicodeScalars.count == 1 || !toUpper
            return (isSimple ? mapped.unicodeScalars.first! : scalar).utf8
        }
    }

    /// An empty separator splits after each code point.
    private static func split(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let (text, separator) = (try given.bytes(0), try given.bytes(1))
        let parts =
            separator.isEmpty
            ? Runes(text[...]).prefix(Limits.items + 1).map(\.bytes)
            : Array(SplitSequence(text, at: separator, atMost: Limits.items))
        guard parts.count <= Limits.items else {
            throw EvaluationError("'split' would return more than \(Limits.items) parts")
        }
        return .strings(parts)
    }

    private static func join(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let parts = try given.list(0, of: .string).map { item throws(EvaluationError) in
            switch item {
            case .text, .number, .float, .truth: return Formatter.plain(item)[...]
            case .nothing, .list, .record, .time:
                throw EvaluationError(
                    "'join' expects a list of strings, but the list contains \(item.kind)")
            }
        }
        try given.context.spend(parts.count)
        return try joined(parts, try given.bytes(1))
    }

    private static func contains(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let (text, part) = (try given.bytes(0), try given.bytes(1))
        return .truth(part.isEmpty || Array(SplitSequence(text, at: part, atMost: 1)).count > 1)
    }

    /// An empty search string matches at the start and after each code point.
    private static func replace(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        if given.isConfd { try given.expect(4...4) }
        let (text, old, new) = (try given.bytes(0), try given.bytes(1), try given.bytes(2))
        let count = given.values.count == 4 ? try given.number(3) : -1
        let limit = count < 0 ? Int.max : Int(count)
        guard old.isEmpty else {
            return try joined(SplitSequence(text, at: old, atMost: limit), new)
        }
        guard limit > 0 else { return .text(text) }
        try given.context.spend(text.count)
        let runes = Runes(text[...]).prefix(limit - 1).map(\.bytes)
        return try joined([[]] + runes + [text[(runes.last?.endIndex ?? 0)...]], new)
    }

    private static func trimSuffix(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let (text, end) = (try given.bytes(0), try given.bytes(1))
        let hasEnd = text.suffix(end.count).elementsEqual(end)
        return .text(hasEnd ? Array(text.dropLast(end.count)) : text)
    }

    private static func base64Decode(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let text = try given.bytes(0).filter { $0 != 0x0A && $0 != 0x0D }
        guard let bytes = Base64.decode(text.text) else {
            throw EvaluationError("invalid base64 (expected RFC 4648, with padding)")
        }
        return .text(bytes)
    }

    private static func atoi(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let text = try given.string(0)
        guard let number = Int64(text) else { throw EvaluationError("'\(text)' is not an integer") }
        return .number(number)
    }

    private static func parseBool(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        switch try given.string(0) {
        case "1", "t", "T", "true", "TRUE", "True": return .truth(true)
        case "0", "f", "F", "false", "FALSE", "False": return .truth(false)
        case let text: throw EvaluationError("'\(text)' is not a boolean; use true or false")
        }
    }

    private static func joined(
        _ parts: some Sequence<ArraySlice<UInt8>>, _ separator: [UInt8]
    ) throws(EvaluationError) -> Value {
        var text: [UInt8] = []
        for (place, part) in parts.enumerated() {
            if place > 0 { text += separator }
            text += part
            guard text.count <= Limits.output else { throw .stringTooLong }
        }
        return .text(text)
    }
}
