internal import Base
internal import ReleaseBundle
internal import Wire

/// Reads and hashes the files of an archive, and remembers the blobs among them.
struct ArchiveFiles {
    /// By their SHA-256 digests.
    private(set) var blobs: [[UInt8]: ByteSource] = [:]
    private let source: ByteSource
    private let index: TarIndex
    /// A file that many paths or manifests name is hashed once.
    private var hashed: [Range<UInt64>: ImageBlob] = [:]
    private var documentBytes: UInt64 = 0

    init(_ source: ByteSource) throws(ImageFormatError) {
        self.source = source
        index = try TarIndex(source)
    }

    func contains(_ path: String) -> Bool { index[path] != nil }

    private func range(of path: String) throws(ImageFormatError) -> Range<UInt64> {
        guard let range = index[path] else { throw .init("it lacks the file \(quoted(path))") }
        return range
    }

    mutating func blob(at path: String) throws(ImageFormatError) -> ImageBlob {
        let range = try range(of: path)
        if let blob = hashed[range] { return blob }
        let blob = try add(source.part(range))
        hashed[range] = blob
        return blob
    }

    mutating func add(_ content: ByteSource) throws(ImageFormatError) -> ImageBlob {
        let hash = SHA256()
        for offset in stride(from: 0, to: content.size, by: Limits.block) {
            hash.update(try content.read(at: offset, limit: Limits.block))
        }
        let digits = hash.finish().utf8.compactMap(Hex.value)
        let sha256 = stride(from: 0, to: digits.count, by: 2).map {
            digits[$0] << 4 | digits[$0 + 1]
        }
        blobs[sha256] = content
        return ImageBlob(sha256: sha256, size: content.size)
    }

    func start(of path: String) throws(ImageFormatError) -> [UInt8] {
        try source.part(range(of: path)).read(at: 0, limit: 8)
    }

    mutating func json(at path: String) throws(ImageFormatError) -> JSON {
        let content = source.part(try range(of: path))
        documentBytes += min(content.size, Limits.documents)
        guard content.size <= Limits.document, documentBytes <= Limits.documents else {
            throw .init(
                "\(quoted(path)) exceeds the limit for manifests and configs: "
                    + "\(Limits.document >> 20) MiB each, and \(Limits.documents >> 20) MiB in all")
        }
        let bytes = try content.read(at: 0, limit: Int(content.size))
        do throws(JSON.Fault) {
            return try JSON(parsing: bytes)
        } catch {
            throw .init("\(quoted(path)) is not valid JSON: \(error.what) at byte \(error.at)")
        }
    }
}

extension ImageBlob {
    var digestText: String { "sha256:" + Hex.text(sha256) }
}

/// Text from an archive, as part of a message.
func quoted(_ text: String) -> String {
    "'\(TerminalText.escape(Array(text.utf8.prefix(100))))'"
}
