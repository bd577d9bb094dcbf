/// Cuts a template into text and the words between double braces.
struct Scanner {
    enum Piece: Equatable {
        case text([UInt8])
        case action([Token], line: Int)
    }

    private let file: String
    private let bytes: [UInt8]
    private var at = 0
    private var line = 1

    private init(_ bytes: [UInt8], _ file: String) {
        self.bytes = bytes
        self.file = file
    }

    static func pieces(of bytes: [UInt8], file: String) throws(TemplateFault) -> [Piece] {
        var scanner = Scanner(bytes, file)
        var pieces: [Piece] = []
        var trims = false
        while scanner.at < bytes.count {
            var text = scanner.text()
            if trims { text = text.drop(while: isBlank) }
            trims = false
            guard scanner.at < bytes.count else {
                pieces.append(.text(Array(text)))
                break
            }
            scanner.at += 2
            if scanner.next == UInt8(ascii: "-"), scanner.isBlank(at: scanner.at + 1) {
                scanner.at += 1
                while let last = text.last, isBlank(last) { text.removeLast() }
            }
            if !text.isEmpty { pieces.append(.text(Array(text))) }
            let start = scanner.line
            if let words = try scanner.action(&trims) { pieces.append(.action(words, line: start)) }
        }
        return pieces
    }

    private func fault(_ message: String) -> TemplateFault { TemplateFault(file, line, message) }

    private var next: UInt8? { at < bytes.count ? bytes[at] : nil }

    static func isBlank(_ byte: UInt8) -> Bool {
        byte == 0x20 || byte == 9 || byte == 10 || byte == 13
    }

    private func isBlank(at place: Int) -> Bool {
        place < bytes.count && Scanner.isBlank(bytes[place])
    }

    private func follows(_ text: String, at place: Int) -> Bool {
        bytes[min(place, bytes.count)...].starts(with: text.utf8)
    }

    /// Up to the next double brace, or the end.
    private mutating func text() -> ArraySlice<UInt8> {
        let start = at
        while at < bytes.count, !isOpening(at) {
            if bytes[at] == 0x0A { line += 1 }
            at += 1
        }
        return bytes[start..<at]
    }

    private func isOpening(_ place: Int) -> Bool {
        bytes[place] == UInt8(ascii: "{") && place + 1 < bytes.count
            && bytes[place + 1] == UInt8(ascii: "{")
    }

    /// What follows an opening; nil for a comment. `trims` says whether white space after it goes.
    private mutating func action(_ trims: inout Bool) throws(TemplateFault) -> [Token]? {
        let start = line
        var words: [Token] = []
        var isComment = false
        while true {
            let hadBlank = skipBlanks()
            if hadBlank, follows("-}}", at: at) {
                at += 3
                trims = true
                break
            }
            if follows("}}", at: at) {
                at += 2
                break
            }
            guard at < bytes.count else {
                throw TemplateFault(file, start, "'{{' has no '}}'")
            }
            if follows("/*", at: at), words.isEmpty, !isComment {
                try skipComment()
                isComment = true
            } else {
                guard !isComment else { throw fault("expected '}}' after a comment") }
                words.append(try word(isJoined: !hadBlank))
            }
        }
        return isComment ? nil : words
    }

    private mutating func skipBlanks() -> Bool {
        let start = at
        while at < bytes.count, Scanner.isBlank(bytes[at]) {
            if bytes[at] == 0x0A { line += 1 }
            at += 1
        }
        return at > start
    }

    private mutating func skipComment() throws(TemplateFault) {
        let start = line
        while !follows("*/", at: at) {
            guard at < bytes.count else { throw TemplateFault(file, start, "'/*' has no '*/'") }
            if bytes[at] == 0x0A { line += 1 }
            at += 1
        }
        at += 2
    }

    // MARK: Words

    private mutating func word(isJoined: Bool) throws(TemplateFault) -> Token {
        let byte = bytes[at]
        at += 1
        switch byte {
        case UInt8(ascii: "("): return .open
        case UInt8(ascii: ")"): return .close
        case UInt8(ascii: "|"): return .pipe
        case UInt8(ascii: ","): return .comma
        case UInt8(ascii: "="): return .assign
        case UInt8(ascii: ":") where next == UInt8(ascii: "="):
            at += 1
            return .declare
        case UInt8(ascii: "$"): return .variable(name())
        case UInt8(ascii: ".") where next?.isDigit != true:
            return .field(name(), isJoined: isJoined)
        case UInt8(ascii: "\""): return .value(.text(try quoted("\"")))
        case UInt8(ascii: "'"): return .value(try character())
        case UInt8(ascii: "`"): return .value(.text(try raw()))
        case UInt8(ascii: "-"), UInt8(ascii: "+"), UInt8(ascii: "."), 0x30...0x39:
            return .value(try number())
        case _ where Scanner.isOfName(byte):
            at -= 1
            return Scanner.constant(name())
        default:
            let shown = String(decoding: [byte], as: UTF8.self)
            throw fault(
                byte > 0x20 && byte < 0x7F
                    ? "unexpected '\(shown)'" : "unexpected non-printable character after '{{'")
        }
    }

    private static func constant(_ name: String) -> Token {
        switch name {
        case "true": .value(.truth(true))
        case "false": .value(.truth(false))
        case "nil": .value(.nothing)
        default: .name(name)
        }
    }

    private static func isOfName(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), 0x80...:
            true
        default: false
        }
    }

    private mutating func name() -> String {
        let start = at
        while at < bytes.count, Scanner.isOfName(bytes[at]) { at += 1 }
        return String(decoding: bytes[start..<at], as: UTF8.self)
    }

    /// The first byte has been read.
    private mutating func number() throws(TemplateFault) -> Value {
        let start = at - 1
        while let byte = next, Scanner.isOfName(byte) || byte == 0x2E || isExponentSign { at += 1 }
        guard let number = Literals.number(bytes[start..<at]) else {
            throw fault("'\(bytes[start..<at].text)' is not a number, or is out of range")
        }
        return number
    }

    private var isExponentSign: Bool {
        "+-".utf8.contains(bytes[at]) && "eEpP".utf8.contains(bytes[at - 1])
    }

    private mutating func quoted(_ quote: Unicode.Scalar) throws(TemplateFault) -> [UInt8] {
        var (text, rest) = ([UInt8](), bytes[at...])
        defer { at = rest.startIndex }
        while !rest.pop(quote) {
            if rest.pop("\\") {
                guard let escaped = Literals.escape(&rest, quote: quote) else {
                    throw fault("invalid escape sequence; write '\\\\' for a backslash")
                }
                text += escaped
            } else if let byte = rest.popFirst(), byte != 0x0A {
                text.append(byte)
            } else {
                throw fault("unterminated quoted string")
            }
        }
        return text
    }

    /// A character constant is the number of its code point.
    private mutating func character() throws(TemplateFault) -> Value {
        var rest = try quoted("'")[...]
        guard let rune = rest.popRune(), rest.isEmpty else {
            throw fault("single quotes hold one character; use double quotes for a string")
        }
        return .number(Int64(rune.scalar?.value ?? UInt32(rune.bytes.first!)))
    }

    private mutating func raw() throws(TemplateFault) -> [UInt8] {
        let first = line
        let start = at
        while let byte = next {
            at += 1
            if byte == UInt8(ascii: "`") { return bytes[start..<(at - 1)].filter { $0 != 0x0D } }
            if byte == 0x0A { line += 1 }
        }
        throw TemplateFault(file, first, "unterminated raw string")
    }
}
