/// A pattern of Go's `path.Match`, which confd uses for `gets` and `getvs`.
///
/// `*` and `?` do not match '/'. `[a-z]` and `[^a-z]` are classes, and `\` quotes a character.
struct KeyPattern {
    private enum Item {
        case byte(UInt8)
        case anyCharacter
        case star
        case characterClass([(low: UInt32, high: UInt32)], isNegated: Bool)
    }

    private var items: [Item] = []
    /// The bytes that every match starts with.
    private(set) var literalPrefix: [UInt8] = []

    init(_ pattern: [UInt8]) throws(EvaluationError) {
        guard pattern.count <= Limits.pattern else {
            throw EvaluationError("the pattern is longer than \(Limits.pattern) bytes")
        }
        var rest = pattern[...]
        while !rest.isEmpty {
            guard let item = KeyPattern.item(&rest) else {
                throw EvaluationError("syntax error in the pattern '\(pattern.text)'")
            }
            if case .byte(let byte) = item, items.isEmpty {
                literalPrefix.append(byte)
            } else {
                items.append(item)
            }
        }
    }

    private static func item(_ rest: inout ArraySlice<UInt8>) -> Item? {
        if rest.pop("*") { return .star }
        if rest.pop("?") { return .anyCharacter }
        guard rest.pop("[") else {
            _ = rest.pop("\\")
            return rest.popFirst().map { .byte($0) }
        }
        let isNegated = rest.pop("^")
        var ranges: [(UInt32, UInt32)] = []
        repeat {
            guard let low = member(&rest), let high = rest.pop("-") ? member(&rest) : low else {
                return nil
            }
            ranges.append((low, high))
        } while !rest.pop("]")
        return .characterClass(ranges, isNegated: isNegated)
    }

    private static func member(_ rest: inout ArraySlice<UInt8>) -> UInt32? {
        guard !rest.pop("-"), !rest.pop("]") else { return nil }
        _ = rest.pop("\\")
        return rest.popRune()?.scalar?.value
    }

    /// Adds the number of comparisons to `work`.
    func matches(_ key: [UInt8], work: inout Int) -> Bool {
        guard key.starts(with: literalPrefix) else { return false }
        var (rest, place) = (key.dropFirst(literalPrefix.count), 0)
        var retry: (rest: ArraySlice<UInt8>, place: Int)?
        while place < items.count || !rest.isEmpty {
            work += 1
            if place < items.count, case .star = items[place] {
                place += 1
                retry = (rest, place)
            } else if place < items.count, KeyPattern.consume(items[place], &rest, &work) {
                place += 1
            } else {
                // Backtrack: the last `*` matches one more byte.
                guard let last = retry, let byte = last.rest.first, byte != .slash else {
                    return false
                }
                (rest, place) = (last.rest.dropFirst(), last.place)
                retry = (rest, place)
            }
        }
        return true
    }

    private static func consume(
        _ item: Item, _ rest: inout ArraySlice<UInt8>, _ work: inout Int
    ) -> Bool {
        switch item {
        case .byte(let byte): return rest.popFirst() == byte
        case .anyCharacter: return rest.popRune().map { $0.scalar != "/" } ?? false
        case .star: return true
        case .characterClass(let ranges, let isNegated):
            guard let value = rest.popRune()?.scalarOrReplacement.value else { return false }
            work += ranges.count
            return ranges.contains { $0.low <= value && value <= $0.high } != isNegated
        }
    }
}
