/// The logical lines of a unit file: comments dropped, continued lines joined; systemd.syntax(7).
///
/// Lines end exactly where systemd ends them, or a setting could hide from one of the two readers. systemd
/// reads bytes, so this does too.
package struct UnitLines: Sendable {
    package private(set) var all: [(number: Int, text: String)] = []
    /// Where a line begins that is continued past the end of the file; it is not among the others.
    package private(set) var unfinished: Int?

    private static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    package init(_ text: String) {
        var joined: [UInt8] = []
        var sawByteOrderMark = false
        for (index, var line) in UnitLines.split(Array(text.utf8)).enumerated() {
            // A comment is skipped also between continued lines, and is never continued itself.
            if UnitLines.isComment(line) { continue }
            if !sawByteOrderMark, line.starts(with: UnitLines.byteOrderMark) {
                sawByteOrderMark = true
                line = line.dropFirst(UnitLines.byteOrderMark.count)
            }
            let first = unfinished ?? index + 1
            joined += line
            if UnitLines.isContinued(line) {
                joined[joined.count - 1] = UInt8(ascii: " ")
                unfinished = first
                continue
            }
            let whole = UnitLines.trimmed(joined[...])
            if !whole.isEmpty, !UnitLines.isComment(joined[...]) { all.append((first, whole)) }
            joined = []
            unfinished = nil
        }
    }

    /// Both sides of a line's first "=", without surrounding blanks.
    package static func assignment(_ line: String) -> (key: String, value: String)? {
        let bytes = Array(line.utf8)
        guard let equals = bytes.firstIndex(of: UInt8(ascii: "=")) else { return nil }
        return (trimmed(bytes[..<equals]), trimmed(bytes[(equals + 1)...]))
    }

    /// `text` with "# " before each part of the logical lines that begin at these numbers.
    static func commentingOut(_ numbers: Set<Int>, in text: String) -> String {
        let bytes = Array(text.utf8)
        var (result, copied, continues) = ([UInt8](), 0, false)
        for (index, line) in split(bytes).enumerated() where !isComment(line) {
            guard continues || numbers.contains(index + 1) else { continue }
            result += bytes[copied..<line.startIndex]
            result += "# ".utf8
            (copied, continues) = (line.startIndex, isContinued(line))
        }
        return String(decoding: result + bytes[copied...], as: UTF8.self)
    }

    /// A line ends at LF, CR or NUL. One terminator holds each of them at most once, and nothing after NUL.
    private static func split(_ bytes: [UInt8]) -> [ArraySlice<UInt8>] {
        var lines: [ArraySlice<UInt8>] = []
        var rest = bytes[...]
        while let end = rest.firstIndex(where: isTerminator) {
            lines.append(rest[..<end])
            var next = end + 1
            while next < bytes.count, bytes[next - 1] != 0, isTerminator(bytes[next]),
                !bytes[end..<next].contains(bytes[next])
            {
                next += 1
            }
            rest = bytes[next...]
        }
        return lines + [rest]
    }

    private static func isTerminator(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") || byte == 0
    }

    /// The very last byte is a backslash that is not itself escaped.
    private static func isContinued(_ line: ArraySlice<UInt8>) -> Bool {
        !line.reversed().prefix { $0 == UInt8(ascii: "\\") }.count.isMultiple(of: 2)
    }

    private static func isComment(_ line: ArraySlice<UInt8>) -> Bool {
        let first = line.first { !isBlank($0) }
        return first == UInt8(ascii: "#") || first == UInt8(ascii: ";")
    }

    private static func isBlank(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t")
    }

    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> String {
        var bytes = bytes.drop(while: isBlank)
        while let last = bytes.last, isBlank(last) { bytes = bytes.dropLast() }
        return String(decoding: bytes, as: UTF8.self)
    }
}
