internal import YAML

/// Turns the bytes of a source into one YAML document.
enum UserData {
    static let header = "#cloud-config"

    /// Nil when the text has only the header and comments.
    static func document(_ bytes: [UInt8]) throws(Diagnostic) -> YAML? {
        let text = withoutByteOrderMark(try decompressed(bytes))
        let lines = text.split(separator: 0x0A, omittingEmptySubsequences: false)
        try checkHeader(lines)
        try checkCharacters(lines)
        let documents: [YAML]
        do throws(YAML.Fault) {
            documents = try YAML.documents(text, allowsBinary: true)
        } catch {
            let hint = hint(lines.prefix(error.line).suffix(2))
            throw Diagnostic(.error, line: error.line, "invalid YAML: \(describe(error))\(hint)")
        }
        guard documents.count <= 1 else {
            throw Diagnostic(
                .error, line: documents[1].line,
                "a second YAML document starts here; merge it into the first")
        }
        return documents.first
    }

    private static func decompressed(_ bytes: [UInt8]) throws(Diagnostic) -> [UInt8] {
        let tooLarge = Diagnostic(
            .error, line: 1, "the text is larger than \(Limits.text >> 20) MiB")
        guard bytes.count <= Limits.text else { throw tooLarge }
        guard bytes.starts(with: [0x1F, 0x8B]) else { return bytes }
        do throws(Encodings.Failure) {
            return try Encodings.decode(bytes, .gzip, limit: Limits.text)
        } catch {
            throw error == .tooLarge
                ? tooLarge : Diagnostic(.error, line: 1, "the gzip data is damaged")
        }
    }

    /// Also converts UTF-16, which Windows PowerShell writes.
    private static func withoutByteOrderMark(_ bytes: [UInt8]) -> [UInt8] {
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes.dropFirst(3)) }
        let isLittleEndian = bytes.starts(with: [0xFF, 0xFE])
        guard isLittleEndian || bytes.starts(with: [0xFE, 0xFF]), bytes.count % 2 == 0 else {
            return bytes
        }
        let units = stride(from: 2, to: bytes.count, by: 2).map { index in
            let unit = UInt16(bytes[index]) << 8 | UInt16(bytes[index + 1])
            return isLittleEndian ? unit.byteSwapped : unit
        }
        return String(validating: units, as: UTF16.self).map { Array($0.utf8) } ?? bytes
    }

    /// The header may follow blank lines, comments and `---`.
    private static func checkHeader(_ lines: [ArraySlice<UInt8>]) throws(Diagnostic) {
        let words = lines.lazy.compactMap { $0.split { $0 <= 0x20 }.first }
        guard let first = words.first else {
            throw Diagnostic(.error, line: 1, "the text is empty; it must start with '\(header)'")
        }
        guard !first.starts(with: "#!".utf8) else {
            throw Diagnostic(
                .error, line: 1,
                "scripts are not supported yet; write a '\(header)' with a unit that runs it")
        }
        let leading = words.prefix { $0.first == UInt8(ascii: "#") || $0.elementsEqual("---".utf8) }
        guard leading.contains(where: { $0.elementsEqual(header.utf8) }) else {
            throw Diagnostic(.error, line: 1, "the first line must be '\(header)'")
        }
    }

    /// libyaml refuses the same bytes, but without a line number.
    private static func checkCharacters(_ lines: [ArraySlice<UInt8>]) throws(Diagnostic) {
        for (index, line) in lines.enumerated() {
            guard String(validating: line, as: UTF8.self) != nil else {
                throw Diagnostic(.error, line: index + 1, "invalid UTF-8; save the file as UTF-8")
            }
            guard !line.contains(where: { $0 < 0x20 && $0 != 0x09 && $0 != 0x0D || $0 == 0x7F })
            else {
                throw Diagnostic(
                    .error, line: index + 1,
                    "a control character is not allowed; use 'encoding: base64' for binary data")
            }
        }
    }

    /// Names the invisible causes of a syntax error in `lines`.
    private static func hint(_ lines: ArraySlice<ArraySlice<UInt8>>) -> String {
        if lines.last?.prefix(while: { $0 <= 0x20 }).contains(0x09) == true {
            return "; indent with spaces, not tabs"
        }
        let hasNoBreakSpace = lines.contains { $0.contains([0xC2, 0xA0]) }
        return hasNoBreakSpace ? "; replace the no-break space (U+00A0) in or before this line" : ""
    }

    /// An unquoted secret that starts with `*` or `!` is read as an alias or a tag, which the YAML
    /// reader would quote.
    private static func describe(_ fault: YAML.Fault) -> String {
        if fault.message.hasPrefix("'*") {
            return "unknown alias; quote a value that starts with '*'"
        }
        if fault.message.hasPrefix("the tag") {
            return "unknown tag; quote a value that starts with '!'"
        }
        return fault.message
    }
}
