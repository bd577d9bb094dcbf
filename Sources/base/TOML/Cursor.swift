/// A position in a document.
struct Cursor {
    private(set) var rest: ArraySlice<UInt8>
    private(set) var line = 1

    init(_ text: [UInt8]) { rest = text[...] }

    func fault(_ message: String) -> TOML.Fault { TOML.Fault(line: line, message) }

    func starts(with text: String) -> Bool { rest.starts(with: text.utf8) }

    @discardableResult
    mutating func pop() -> UInt8? {
        if rest.first == 0x0A { line += 1 }
        return rest.popFirst()
    }

    mutating func pop(_ text: String) -> Bool {
        guard starts(with: text) else { return false }
        for _ in text.utf8 { pop() }
        return true
    }

    @discardableResult
    mutating func pop(while belongs: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let run = rest.prefix(while: belongs)
        for _ in run { pop() }
        return run
    }

    mutating func skipBlanks() { pop { $0 == 0x20 || $0 == 0x09 } }

    /// Skips blanks and a comment, and returns whether a line feed followed them.
    mutating func skipLineEnd() throws(TOML.Fault) -> Bool {
        skipBlanks()
        if pop("#") {
            pop { !$0.isControl }
            guard rest.isEmpty || starts(with: "\n") else {
                throw fault("a comment contains a control character")
            }
        }
        return pop("\n")
    }

    mutating func skipEmptyLines() throws(TOML.Fault) {
        while try skipLineEnd() {}
    }
}

extension UInt8 {
    /// Allowed neither in strings nor in comments.
    var isControl: Bool { self < 0x20 && self != 0x09 || self == 0x7F }

    var isDigit: Bool { self >= 0x30 && self <= 0x39 }

    /// A letter, a digit, '-' or '_'.
    var isOfBareKey: Bool {
        isDigit || (self | 0x20 >= 0x61 && self | 0x20 <= 0x7A) || self == 0x2D || self == 0x5F
    }
}
