/// A byte string as Go iterates over it: by code point, with each invalid byte on its own.
struct Runes: Sequence, IteratorProtocol {
    struct Rune {
        /// Nil for an invalid byte.
        var scalar: Unicode.Scalar?
        var bytes: ArraySlice<UInt8>

        var scalarOrReplacement: Unicode.Scalar { scalar ?? "\u{FFFD}" }
    }

    private var rest: ArraySlice<UInt8>

    init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

    mutating func next() -> Rune? { rest.popRune() }
}

extension ArraySlice<UInt8> {
    mutating func popRune() -> Runes.Rune? {
        guard let first else { return nil }
        var rune = Runes.Rune(scalar: first < 0x80 ? Unicode.Scalar(first) : nil, bytes: prefix(1))
        if rune.scalar == nil {
            var (source, parser) = (makeIterator(), UTF8.ForwardParser())
            if case .valid(let encoded) = parser.parseScalar(from: &source) {
                rune = Runes.Rune(scalar: UTF8.decode(encoded), bytes: prefix(encoded.count))
            }
        }
        removeFirst(rune.bytes.count)
        return rune
    }

    /// Removes the first byte if it is this ASCII character.
    mutating func pop(_ character: Unicode.Scalar) -> Bool {
        guard first == UInt8(ascii: character) else { return false }
        removeFirst()
        return true
    }
}

extension Collection<UInt8> {
    var text: String { String(decoding: self, as: UTF8.self) }
}

extension UInt8 {
    static let slash = UInt8(ascii: "/")

    var isDigit: Bool { self >= 0x30 && self <= 0x39 }
}

extension String {
    /// With leading zeros up to `width`.
    init(_ number: some BinaryInteger, width: Int, radix: Int = 10, uppercase: Bool = false) {
        let digits = String(number, radix: radix, uppercase: uppercase)
        self = String(repeating: "0", count: Swift.max(0, width - digits.utf8.count)) + digits
    }
}
