internal import YAML

/// The bytes of a source, as one YAML document and scripts.
struct UserData {
    static let header = "#cloud-config"

    struct Script {
        var bytes: [UInt8]
        var line: Int
        var runsAtEveryBoot = false
    }

    /// All cloud-config parts, merged. Nil when they have only the header and comments.
    private(set) var document: YAML?
    private(set) var scripts: [Script] = []
    private(set) var warnings: [Diagnostic] = []
    /// Of the whole text, after decompression.
    let lines: [ArraySlice<UInt8>]
    private var remainingBytes = Limits.text
    private var remainingParts = Limits.parts

    init(_ bytes: [UInt8]) throws(Diagnostic) {
        let text = UserData.withoutByteOrderMark(try UserData.decompressed(bytes))
        lines = text.split(separator: 0x0A, omittingEmptySubsequences: false)
        if MIMEPart.isMessage(text) {
            try add(MIMEPart(text[...], line: 1), depth: 0)
        } else {
            try add(text, line: 1)
        }
    }

    /// A text whose first line tells its kind.
    private mutating func add(_ text: [UInt8], line: Int) throws(Diagnostic) {
        if text.starts(with: "#!".utf8) {
            return scripts.append(Script(bytes: text, line: line))
        }
        try UserData.refuseTemplate(text, line: line)
        try UserData.checkHeader(text, line: line)
        try addCloudConfig(text, line: line)
    }

    private mutating func add(_ part: MIMEPart, depth: Int) throws(Diagnostic) {
        remainingParts -= 1
        guard remainingParts >= 0, depth <= Limits.mimeDepth else {
            throw Diagnostic(
                .error, line: part.line,
                "a MIME message has at most \(Limits.parts) parts, \(Limits.mimeDepth) levels deep")
        }
        if part.type.hasPrefix("multipart/") {
            for inner in try part.parts() { try add(inner, depth: depth + 1) }
            return
        }
        let body = UserData.withoutByteOrderMark(try UserData.decompressed(part.decodedBody()))
        remainingBytes -= body.count
        guard remainingBytes >= 0 else { throw UserData.tooLarge }
        try UserData.refuseTemplate(body, line: part.bodyLine)
        switch part.type {
        case _ where body.allSatisfy { $0 <= 0x20 }: break
        case "text/cloud-config": try addCloudConfig(body, line: part.bodyLine)
        case "text/x-shellscript", "text/x-shellscript-per-once", "text/x-shellscript-per-instance":
            scripts.append(Script(bytes: body, line: part.bodyLine))
        case "text/cloud-boothook", "text/x-shellscript-per-boot":
            scripts.append(Script(bytes: body, line: part.bodyLine, runsAtEveryBoot: true))
        case _ where body.starts(with: "#!".utf8) || body.starts(with: UserData.header.utf8):
            try add(body, line: part.bodyLine)
        default:
            warn(part.line, "the MIME part of type \(quoted(part.type)) is ignored")
        }
    }

    private mutating func addCloudConfig(_ text: [UInt8], line: Int) throws(Diagnostic) {
        let lines = text.split(separator: 0x0A, omittingEmptySubsequences: false)
        try UserData.checkCharacters(lines, from: line)
        let documents: [YAML]
        let duplicates = Duplicates()
        do throws(YAML.Fault) {
            documents = try YAML.documents(
                text, allowsBinary: true, firstLine: line,
                onDuplicate: { duplicates.lines.append($0.line) })
        } catch {
            let hint = error.hint(in: text, firstLine: line)
            throw Diagnostic(
                .error, line: error.line, "invalid YAML: \(UserData.describe(error))\(hint)")
        }
        guard documents.count <= 1 else {
            throw Diagnostic(
                .error, line: documents[1].line,
                "a second YAML document starts here; merge it into the first")
        }
        for line in duplicates.lines.prefix(Limits.diagnostics) {
            warn(line, "duplicate key; it replaces the earlier one, with all that is under it")
        }
        guard let added = documents.first else { return }
        document = document.map { UserData.merged($0, added) } ?? added
    }

    private final class Duplicates { var lines: [Int] = [] }

    private mutating func warn(_ line: Int, _ message: String) {
        warnings.append(Diagnostic(.warning, line: line, message))
    }

    /// Lists are concatenated, mappings are merged, and of other values the later one wins. So does a
    /// complete `martlet.cluster`.
    private static func merged(_ first: YAML, _ later: YAML) -> YAML {
        if let head = first.items, let tail = later.items {
            return YAML(.list(head + tail), line: first.line)
        }
        guard var entries = first.entries, let more = later.entries,
            !["role", "members", "token"].allSatisfy({ later[$0] != nil })
        else { return later }
        let indices = Dictionary(entries.enumerated().map { (Reader.normalized($1.key), $0) }) {
            $1
        }
        for entry in more {
            if let index = indices[Reader.normalized(entry.key)] {
                entries[index].value = merged(entries[index].value, entry.value)
            } else {
                entries.append(entry)
            }
        }
        return YAML(.map(entries), line: first.line)
    }

    private static let tooLarge = Diagnostic(
        .error, line: 1, "the text is larger than \(Limits.text >> 20) MiB")

    static func decompressed(_ bytes: [UInt8]) throws(Diagnostic) -> [UInt8] {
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
    static func withoutByteOrderMark(_ bytes: [UInt8]) -> [UInt8] {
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

    /// A text that only has the header of a template, and nothing to fill in, means what it says.
    private static func refuseTemplate(_ text: [UInt8], line: Int) throws(Diagnostic) {
        let first = text.drop { $0 <= 0x20 }.prefix { $0 != 0x0A }.filter { $0 > 0x20 }
        guard String(decoding: first, as: UTF8.self).lowercased() == "##template:jinja",
            ["{{", "{%", "{#"].contains(where: { text.contains(Array($0.utf8)) })
        else { return }
        throw Diagnostic(
            .error, line: line,
            "this is a Jinja template, which is not supported; fill it in, or use '$private_ipv4' and its siblings"
        )
    }

    /// The header may follow blank lines, comments and `---`.
    private static func checkHeader(_ text: [UInt8], line: Int) throws(Diagnostic) {
        let words = text.split(separator: 0x0A).lazy.compactMap { $0.split { $0 <= 0x20 }.first }
        guard let first = words.first else {
            throw Diagnostic(
                .error, line: line, "the text is empty; it must start with '\(header)'")
        }
        if first.first == UInt8(ascii: "{"), text.contains(Array("\"ignition".utf8)) {
            throw Diagnostic(.error, line: line, "this is an Ignition config; write a '\(header)'")
        }
        let leading = words.prefix { $0.first == UInt8(ascii: "#") || $0.elementsEqual("---".utf8) }
        guard leading.contains(where: { $0.elementsEqual(header.utf8) }) else {
            throw Diagnostic(
                .error, line: line, "the first line must be '\(header)', or start with '#!'")
        }
    }

    /// libyaml refuses the same bytes, but without a line number.
    private static func checkCharacters(_ lines: [ArraySlice<UInt8>], from first: Int)
        throws(Diagnostic)
    {
        for (index, line) in lines.enumerated() {
            guard String(validating: line, as: UTF8.self) != nil else {
                throw Diagnostic(
                    .error, line: first + index, "invalid UTF-8; save the file as UTF-8")
            }
            guard !line.contains(where: { $0 < 0x20 && $0 != 0x09 && $0 != 0x0D || $0 == 0x7F })
            else {
                throw Diagnostic(
                    .error, line: first + index,
                    "a control character is not allowed; use 'encoding: base64' for binary data")
            }
        }
    }

    /// An unquoted secret that starts with `*` or `!` is read as an alias or a tag, which the YAML
    /// reader would quote.
    private static func describe(_ fault: YAML.Fault) -> String {
        switch fault.kind {
        case .unknownAlias: "unknown alias; quote a value that starts with '*'"
        case .unknownTag: "unknown tag; quote a value that starts with '!'"
        case .other: fault.message
        }
    }
}
