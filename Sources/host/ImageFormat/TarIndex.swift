/// Where the files of a tar archive lie. It reads the formats of POSIX and GNU.
struct TarIndex {
    private enum Entry {
        case file(Range<UInt64>)
        case link(String)
    }

    private typealias Overrides = TarHeader.Overrides

    private var entries: [String: Entry] = [:]

    private static let truncated = ImageFormatError("the archive is truncated")

    init(_ source: ByteSource) throws(ImageFormatError) {
        var (offset, overrides) = (UInt64(0), Overrides())
        for _ in 0..<Limits.entries {
            let bytes = try source.read(at: offset, limit: TarHeader.block)
            if offset > 0, bytes.allSatisfy({ $0 == 0 }) { return }
            guard let header = TarHeader(bytes) else {
                throw ImageFormatError(
                    offset == 0
                        ? "it is not a tar archive"
                        : "the archive is damaged or truncated at byte \(offset)")
            }
            let (start, size) = (offset + UInt64(TarHeader.block), overrides.size ?? header.size)
            guard size <= source.size - start else { throw TarIndex.truncated }
            try add(header, start..<start + size, of: source, &overrides)
            offset = start + TarHeader.padded(size)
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
        _ header: TarHeader, _ content: Range<UInt64>, of source: ByteSource,
        _ overrides: inout Overrides
    ) throws(ImageFormatError) {
        let type = header.type
        switch type {
        case "L": overrides.path = TarHeader.text(try TarIndex.extended(source.part(content)))
        case "K": overrides.target = TarHeader.text(try TarIndex.extended(source.part(content)))
        case "x": try overrides.read(try TarIndex.extended(source.part(content)))
        default:
            let given = exchange(&overrides, with: Overrides())
            let path = given.path ?? header.path
            let target = given.target ?? header.target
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

    private static func extended(_ content: ByteSource) throws(ImageFormatError) -> [UInt8] {
        guard content.size <= Limits.extendedHeader else {
            throw ImageFormatError("an extended header in it is too large")
        }
        return try content.read(at: 0, limit: Int(content.size))
    }

    private static func normalized(_ path: String) -> String {
        var parts: [Substring] = []
        for part in path.split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return parts.joined(separator: "/")
    }
}
