internal import Base

/// A MIME message or one of its parts, by RFC 2045 and RFC 2046.
struct MIMEPart {
    /// The line of its first header, and of its body.
    let line: Int
    private(set) var bodyLine: Int
    private var headers: [String: String] = [:]
    private var body: ArraySlice<UInt8>

    /// Whether `text` starts with headers of which one is `Content-Type`.
    static func isMessage(_ text: [UInt8]) -> Bool {
        let name = text.prefix { Names.isAlphanumeric($0) || $0 == UInt8(ascii: "-") }
        let starts = text.dropFirst(name.count).first == UInt8(ascii: ":")
        return (starts || text.starts(with: "From ".utf8))
            && MIMEPart(text[...], line: 1).headers["content-type"] != nil
    }

    init(_ text: ArraySlice<UInt8>, line: Int) {
        self.line = line
        (bodyLine, body) = (line, text)
        var name = ""
        while !body.isEmpty {
            let raw = body.prefix { $0 != 0x0A }
            body = body.dropFirst(raw.count + 1)
            bodyLine += 1
            let header = Reader.trimmed(String(decoding: raw, as: UTF8.self))
            if header.isEmpty { break }
            if raw.first == 0x20 || raw.first == 0x09 {
                headers[name]? += " " + header
            } else if let colon = header.firstIndex(of: ":") {
                name = header[..<colon].lowercased()
                headers[name] = Reader.trimmed(String(header[colon...].dropFirst()))
            }
        }
    }

    /// In lower case, without parameters.
    var type: String {
        Reader.trimmed((headers["content-type"] ?? "text/plain").prefix { $0 != ";" }.lowercased())
    }

    private var boundary: String? {
        let parameters = (headers["content-type"] ?? "").split(separator: ";").map {
            Reader.trimmed(String($0))
        }
        return parameters.first { $0.lowercased().hasPrefix("boundary=") }
            .map { $0.dropFirst("boundary=".count).filter { $0 != "\"" } }
    }

    /// The parts of a multipart body. After `Limits.parts` it returns one more and stops.
    func parts() throws(Diagnostic) -> [MIMEPart] {
        guard let boundary, !boundary.isEmpty else {
            throw Diagnostic(.error, line: line, "the MIME message has no 'boundary'")
        }
        let delimiter = Array("--\(boundary)".utf8)
        var parts: [MIMEPart] = []
        var start: (index: Int, line: Int)?
        for (offset, row) in body.split(separator: 0x0A, omittingEmptySubsequences: false)
            .enumerated()
        where row.starts(with: delimiter) {
            let rest = row.dropFirst(delimiter.count).filter { $0 > 0x20 }
            guard rest.isEmpty || rest == [0x2D, 0x2D] else { continue }
            if let start {
                // The line break before a delimiter belongs to the delimiter.
                var text = body[min(start.index, row.startIndex)..<row.startIndex].dropLast()
                if text.last == 0x0D { text = text.dropLast() }
                parts.append(MIMEPart(text, line: start.line))
            }
            if !rest.isEmpty || parts.count > Limits.parts { return parts }
            start = (row.endIndex + 1, bodyLine + offset + 1)
        }
        throw Diagnostic(
            .error, line: line, "the MIME message lacks its closing boundary; it may be cut short")
    }

    func decodedBody() throws(Diagnostic) -> [UInt8] {
        let encoding = (headers["content-transfer-encoding"] ?? "7bit").lowercased()
        let decoded: [UInt8]? =
            switch encoding {
            case "7bit", "8bit", "binary": Array(body)
            case "base64": try? Encodings.decode(Array(body), .base64, limit: Limits.text)
            case "quoted-printable": quotedPrintableBody
            default: nil
            }
        guard let decoded else {
            throw Diagnostic(
                .error, line: line, "the MIME part cannot be decoded as \(quoted(encoding))")
        }
        return decoded
    }

    private var quotedPrintableBody: [UInt8]? {
        let pieces = body.split(separator: UInt8(ascii: "="), omittingEmptySubsequences: false)
        var bytes = Array(pieces[0])
        for piece in pieces.dropFirst() {
            let digits = piece.prefix(2).compactMap(Hex.value)
            if digits.count == 2 {
                bytes += [digits[0] << 4 | digits[1]] + piece.dropFirst(2)
                continue
            }
            let rest = piece.drop { $0 == 0x0D }
            guard rest.isEmpty || rest.first == 0x0A else { return nil }
            bytes += rest.dropFirst()
        }
        return bytes
    }
}
