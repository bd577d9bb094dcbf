/// Splits a stream of concatenated JSON objects at their closing braces, without validating them.
struct JSONObjectSequence: Sequence, IteratorProtocol {
    private var rest: ArraySlice<UInt8>
    private var count = 0

    init(_ text: [UInt8]) { rest = text[...] }

    mutating func next() -> ArraySlice<UInt8>? {
        rest = rest.drop { $0 == 0x20 || (0x09...0x0D).contains($0) }
        guard !rest.isEmpty, count < Limits.messages else { return nil }
        count += 1
        let end = endOfObject ?? rest.endIndex
        defer { rest = rest[end...] }
        return rest[..<end]
    }

    private var endOfObject: Int? {
        var depth = 0
        var isText = false
        var isEscaped = false
        for index in rest.indices {
            let byte = rest[index]
            guard !isEscaped else {
                isEscaped = false
                continue
            }
            switch byte {
            case UInt8(ascii: "\\"): isEscaped = isText
            case UInt8(ascii: "\""): isText.toggle()
            case UInt8(ascii: "{") where !isText: depth += 1
            case UInt8(ascii: "}") where !isText:
                depth -= 1
                if depth <= 0 { return index + 1 }
            default: break
            }
        }
        return nil
    }
}
