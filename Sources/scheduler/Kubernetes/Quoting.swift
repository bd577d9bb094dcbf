internal import Base
internal import YAML

/// Words in one line, as systemd reads them (systemd.syntax(7), "Quoting") and YAML, too.
enum Quoting {
    /// In quotes where it has to be.
    static func quote(_ text: String) -> String {
        if !text.isEmpty, text.utf8.allSatisfy(isPlain) { return text }
        let mark: Unicode.Scalar = text.contains("\"") && !text.contains("'") ? "'" : "\""
        return enclose(text, in: mark)
    }

    static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"):
            true
        default: "_./:=@,+-%$".utf8.contains(byte)
        }
    }

    static func enclose(_ text: String, in mark: Unicode.Scalar) -> String {
        var out = String(mark)
        for scalar in text.unicodeScalars {
            switch scalar {
            case mark, "\\": out += "\\\(scalar)"
            case "\n": out += "\\n"
            case "\t": out += "\\t"
            case " "..."~": out.unicodeScalars.append(scalar)
            default: out += scalar.value > 0xFFFF ? "\\U" + hex(scalar, 8) : "\\u" + hex(scalar, 4)
            }
        }
        return out + String(mark)
    }

    private static func hex(_ scalar: Unicode.Scalar, _ width: Int) -> String {
        let digits = String(scalar.value, radix: 16)
        return String(repeating: "0", count: width - digits.utf8.count) + digits
    }
}

extension String {
    /// What stands between separators, for programs that read bytes. `split` goes by characters, and so it
    /// misses a separator that an accent follows.
    func fields(_ separator: Unicode.Scalar, maxSplits: Int = .max) -> [String] {
        unicodeScalars.split(
            separator: separator, maxSplits: maxSplits, omittingEmptySubsequences: false
        ).map(String.init)
    }
}

/// Text within a command of systemd, where `%` and `$` have a meaning.
enum Literal {
    static func escape(_ text: String) -> String {
        var out = ""
        for scalar in text.unicodeScalars {
            if scalar == "%" || scalar == "$" { out.unicodeScalars.append(scalar) }
            out.unicodeScalars.append(scalar)
        }
        return out
    }

    /// Nil when there is more in it than text.
    static func unescape(_ text: String) -> String? {
        var out = ""
        var scalars = text.unicodeScalars[...]
        while let scalar = scalars.popFirst() {
            if scalar == "%" || scalar == "$" {
                guard scalars.popFirst() == scalar else { return nil }
            }
            out.unicodeScalars.append(scalar)
        }
        return out
    }
}

extension YAML {
    /// In one line, with as few quotes as possible: `{containerPort: 80, name: http}`.
    var flow: String {
        switch content {
        case .scalar(let text, true): text
        case .scalar(let text, false): YAML.flow(text)
        case .list(let items): "[" + items.map(\.flow).joined(separator: ", ") + "]"
        case .map(let entries):
            "{" + entries.map { "\(YAML.flow($0.key)): \($0.value.flow)" }.joined(separator: ", ")
                + "}"
        }
    }

    private static func flow(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { Quoting.isPlain($0) && !":=,%$@".utf8.contains($0) }
        let isWord = text.utf8.first.map { $0 == 0x2F || $0 > 0x40 } == true
        return isPlain && isWord && Plain(text) == .text ? text : Quoting.enclose(text, in: "\"")
    }
}
