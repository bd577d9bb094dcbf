/// Where the files of a tar archive lie. It reads the formats of POSIX and GNU.
struct TarIndex {
    private enum Entry {
        case file(Range<UInt64>)
        case link(String)
    }

    /// What extended headers say about the next entry.
    private struct Overrides {
        var path: String?
        var target: String?
        var size: UInt64?
    }

    private var entries: [String: Entry] = [:]

    private static let block: UInt64 = 512
    private static let truncated = ImageFormatError("the archive is truncated")

    init(_ source: ByteSource) throws(ImageFormatError) {
        var (offset, overrides) = (UInt64(0), Overrides())
        for _ in 0..<Limits.entries {
            let header = try source.read(at: offset, limit: Int(TarIndex.block))
            if offset > 0, header.allSatisfy({ $0 == 0 }) { return }
            guard TarIndex.isValid(header), let stated = TarIndex.number(header[124..<136]) else {
                throw ImageFormatError(
                    offset == 0
                        ? "it is not a tar archive"
                        : "the archive is damaged or truncated at byte \(offset)")
            }
            let (start, size) = (offset + TarIndex.block, overrides.size ?? stated)
            guard size <= source.size - start else { throw TarIndex.truncated }
            try add(header, start..<start + size, of: source, &overrides)
            offset = start + (size + TarIndex.block - 1) / TarIndex.block * TarIndex.block
        }
        throw ImageFormatError("the archive has more than \(Limits.entries) entries")
    }

    /// Follows links within the archive.
    subscript(path: String) -> Range<UInt64>? {
        var path = TarIndex.normalized(path)
        for _ in 0...Limits.links {
            switch entries[path] {
            case .file(let range)?: return range
            case .link(let target)?: path = target
            case nil: return nil
            }
        }
        return nil
    }

    private mutating func add(
        _ header: [UInt8], _ content: Range<UInt64>, of source: ByteSource,
        _ overrides: inout Overrides
    ) throws(ImageFormatError) {
        let type = Unicode.Scalar(header[156])
        switch type {
        case "L": overrides.path = TarIndex.text(try TarIndex.extended(source.part(content)))
        case "K": overrides.target = TarIndex.text(try TarIndex.extended(source.part(content)))
        case "x": try TarIndex.parse(try TarIndex.extended(source.part(content)), &overrides)
        default:
            let given = exchange(&overrides, with: Overrides())
            let path = given.path ?? TarIndex.path(in: header)
            let target = given.target ?? TarIndex.text(header[157..<257])
            guard max(path.utf8.count, target.utf8.count) <= Limits.path else {
                throw ImageFormatError("a path in it is longer than \(Limits.path) bytes")
            }
            entries[TarIndex.normalized(path)] = TarIndex.entry(type, path, target, content)
        }
    }

    private static func entry(
        _ type: Unicode.Scalar, _ path: String, _ target: String, _ content: Range<UInt64>
    ) -> Entry? {
        switch type {
        case "0", "\0": .file(content)
        case "1": .link(normalized(target))
        case "2": .link(normalized(target.hasPrefix("/") ? target : "\(path)/../\(target)"))
        default: nil
        }
    }

    private static func path(in header: [UInt8]) -> String {
        let hasPrefix = header[257..<263].elementsEqual("ustar\0".utf8)
        return (hasPrefix ? text(header[345..<500]) + "/" : "") + text(header[..<100])
    }

    private static func extended(_ content: ByteSource) throws(ImageFormatError) -> [UInt8] {
        guard content.size <= Limits.extendedHeader else {
            throw ImageFormatError("an extended header in it is too large")
        }
        return try content.read(at: 0, limit: Int(content.size))
    }

    /// A record is "LENGTH KEY=VALUE\n", and the length counts all of it.
    private static func parse(_ records: [UInt8], _ overrides: inout Overrides)
        throws(ImageFormatError)
    {
        var rest = records[...]
        while !rest.isEmpty {
            let digits = rest.prefix { $0 != UInt8(ascii: " ") }
            guard let length = Int(text(digits)), length > digits.count + 1, length <= rest.count
            else { throw ImageFormatError("an extended header in it is damaged") }
            let record = rest.prefix(length - 1).dropFirst(digits.count + 1)
            let key = record.prefix { $0 != UInt8(ascii: "=") }
            let value = text(record.dropFirst(key.count + 1))
            switch text(key) {
            case "path": overrides.path = value
            case "linkpath": overrides.target = value
            case "size": overrides.size = UInt64(value)
            default: break
            }
            rest = rest.dropFirst(length)
        }
    }

    /// The checksum counts its own field as spaces.
    private static func isValid(_ header: [UInt8]) -> Bool {
        guard header.count == block else { return false }
        let sum = (header[..<148] + header[156...]).reduce(8 * 0x20) { $0 + UInt64($1) }
        return number(header[148..<156]) == sum
    }

    /// It is octal, or big-endian binary after a first byte of 0x80.
    private static func number(_ field: ArraySlice<UInt8>) -> UInt64? {
        guard field.first == 0x80 else {
            let digits = text(field).filter { $0 != " " }
            return digits.isEmpty ? 0 : UInt64(digits, radix: 8)
        }
        let significant = field.dropFirst().drop { $0 == 0 }
        return significant.count < 8 ? significant.reduce(0) { $0 << 8 | UInt64($1) } : nil
    }

    private static func text(_ field: some Collection<UInt8>) -> String {
        String(decoding: field.prefix { $0 != 0 }, as: UTF8.self)
    }

    private static func normalized(_ path: String) -> String {
        var parts: [Substring] = []
        for part in path.split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return parts.joined(separator: "/")
    }
}
