/// Parses `.env` and the files of `env_file` and `label_file`.
struct EnvironmentFile {
    private(set) var assignments: [(name: String, value: String)] = []
    private var values: [String: String] = [:]
    private var rest: ScalarSlice
    private var place: Place

    private static let escapes = Dictionary(
        uniqueKeysWithValues: zip(
            "abfnrtv\\\"".unicodeScalars, "\u{7}\u{8}\u{C}\n\r\t\u{B}\\\"".unicodeScalars))

    /// `lookUp` comes before the file's own variables. In a raw file, quotes and `$` are text.
    init(
        _ text: String, file: String, isRaw: Bool = false, _ interpolation: Interpolation,
        lookUp: (String) -> String?
    ) throws {
        rest = text.unicodeScalars[...]
        place = Place(file: file, line: 1)
        while skipToAssignment() {
            let (name, start) = (try readName(), place)
            var value = lookUp(name)
            if rest.skip("=") || rest.skip(":") {
                let (text, isLiteral) = isRaw ? (readLine(), true) : try readValue()
                value =
                    isLiteral
                    ? text : try interpolation.expand(text, at: start) { lookUp($0) ?? values[$0] }
            }
            guard let value else { continue }
            values[name] = value
            assignments.append((name, value))
        }
    }

    /// False at the end of the file.
    private mutating func skipToAssignment() -> Bool {
        while let first = rest.first {
            guard first == "#" || first.properties.isWhitespace else { return true }
            if first == "\n" { place.line += 1 }
            if first == "#" { _ = readLine() } else { rest = rest.dropFirst() }
        }
        return false
    }

    private mutating func readLine() -> String { rest.take { $0 != "\n" } }

    private mutating func readName() throws -> String {
        var name = rest.take { !$0.isOne(of: "=:\n") }.trimmed
        if let exported = name.after("export"), exported.unicodeScalars.first?.isBlank == true {
            name = exported.trimmed
        }
        let isValid = name.unicodeScalars.allSatisfy {
            $0.isDigit || $0.properties.isAlphabetic || $0.isOne(of: "_.-[]")
        }
        // The line is not quoted, because it may be a part of a secret.
        guard isValid, !name.isEmpty else {
            throw place.error(
                "invalid line: expected NAME=VALUE, with letters, digits and '_.-' in the name")
        }
        return name
    }

    private mutating func readValue() throws -> (text: String, isLiteral: Bool) {
        rest = rest.drop(while: \.isBlank)
        guard let quote = rest.first, quote.isOne(of: "'\"") else {
            let line = Array(readLine().unicodeScalars)
            let comment = line.indices.dropLast().first { line[$0] == " " && line[$0 + 1] == "#" }
            return (line[..<(comment ?? line.count)].string.trimmed, false)
        }
        let start = place
        var text = ""
        rest = rest.dropFirst()
        while let scalar = rest.popFirst() {
            if scalar == quote { return (text, quote == "'") }
            if scalar == "\n" { place.line += 1 }
            text += scalar == "\\" ? readEscape(in: quote) : String(scalar)
        }
        throw start.error("the quote (\(quote)) that opens this value is not closed")
    }

    /// `rest` begins after the backslash. An escape without a meaning stays as it is.
    private mutating func readEscape(in quote: Unicode.Scalar) -> String {
        if rest.skip(quote) { return String(quote) }
        guard quote == "\"" else { return rest.skip("\\") ? "\\\\" : "\\" }
        if rest.skip("$") { return "$$" }
        if let scalar = rest.first.flatMap({ EnvironmentFile.escapes[$0] }) {
            rest = rest.dropFirst()
            return String(scalar)
        }
        let digits = rest.prefix(4).string
        guard digits.hasPrefix("0"), digits.utf8.count == 4, let code = UInt8(digits, radix: 8),
            code > 0
        else { return "\\" }
        rest = rest.dropFirst(4)
        return String(Unicode.Scalar(code))
    }
}
