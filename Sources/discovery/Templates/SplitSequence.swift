/// The parts of a byte string between occurrences of a separator; always at least one.
///
/// Runs in linear time, by Knuth, Morris and Pratt, "Fast pattern matching in strings" (1977).
struct SplitSequence: Sequence, IteratorProtocol {
    private let separator: [UInt8]
    /// For each prefix of the separator, the length of its longest proper prefix that is also a
    /// suffix.
    private var borders: [Int32] = [0]
    private var rest: ArraySlice<UInt8>?
    private var left: Int

    /// After `limit` separators, the remainder is one part.
    init(_ text: [UInt8], at separator: [UInt8], atMost limit: Int = .max) {
        precondition(!separator.isEmpty, "the separator is not empty")
        self.separator = separator
        rest = text[...]
        left = limit
        var matched = 0
        for byte in separator.dropFirst() {
            matched = length(of: matched, followedBy: byte)
            borders.append(Int32(matched))
        }
    }

    /// How much of the separator is matched after one more byte.
    private func length(of matched: Int, followedBy byte: UInt8) -> Int {
        var matched = matched
        while matched > 0, separator[matched] != byte { matched = Int(borders[matched - 1]) }
        return separator[matched] == byte ? matched + 1 : 0
    }

    mutating func next() -> ArraySlice<UInt8>? {
        guard let text = rest.take() else { return nil }
        guard left > 0 else { return text }
        left -= 1
        var matched = 0
        for at in text.indices {
            matched = length(of: matched, followedBy: text[at])
            guard matched == separator.count else { continue }
            rest = text[(at + 1)...]
            return text[..<(at + 1 - matched)]
        }
        return text
    }
}
