internal import Base

/// What a bundle holds. It is stored as JSON, and it is what the signatures cover.
package struct ReleaseManifest: Equatable, Sendable {
    /// One file of the release, cut into segments.
    package struct Part: Equatable, Sendable {
        /// The content of a slot: the root file system and its dm-verity tree.
        package static let root = "root"
        /// The unified kernel image.
        package static let uki = "uki"

        package var name: String
        package var size: Int
        package var sha256: String
        package var segments: [Segment]

        package var storedSize: Int { segments.reduce(0) { $0 + $1.storedSize } }
    }

    /// `size` and `sha256` are of the content, the others of the zstd frame in the bundle.
    package struct Segment: Equatable, Sendable {
        package var size: Int
        package var sha256: String
        package var storedSize: Int
        package var storedSHA256: String
    }

    package var product: String
    package var architecture: String
    package var version: String
    /// In the order of their segments in the bundle: `root`, `uki`, then any others.
    package var parts: [Part]

    package var root: Part { parts[0] }
    package var uki: Part { parts[1] }

    package static let nameRule =
        "1 to \(BundleLimits.nameLength) letters, digits and . _ + ~ -, the first a letter or digit"

    /// Names and versions end up in boot entries, file names and terminals.
    package static func isValidName(_ name: String) -> Bool {
        let isAlphanumeric = { (byte: UInt8) in
            (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
        }
        return name.utf8.count <= BundleLimits.nameLength
            && name.utf8.first.map(isAlphanumeric) == true
            && name.utf8.allSatisfy { isAlphanumeric($0) || "._+~-".utf8.contains($0) }
    }
}

// MARK: Writing

extension ReleaseManifest {
    var encoded: [UInt8] {
        let json = JSON.object([
            .init("product", .string(product)), .init("architecture", .string(architecture)),
            .init("version", .string(version)), .init("parts", .array(parts.map(Self.json))),
        ])
        return Array(json.line.utf8)
    }

    private static func json(_ part: Part) -> JSON {
        .object([
            .init("name", .string(part.name)), .init("size", .integer(Int64(part.size))),
            .init("sha256", .string(part.sha256)),
            .init("segments", .array(part.segments.map(json))),
        ])
    }

    private static func json(_ segment: Segment) -> JSON {
        .object([
            .init("size", .integer(Int64(segment.size))), .init("sha256", .string(segment.sha256)),
            .init("encoding", .string("zstd")),
            .init("stored_size", .integer(Int64(segment.storedSize))),
            .init("stored_sha256", .string(segment.storedSHA256)),
        ])
    }
}

// MARK: Reading

extension ReleaseManifest {
    init(decoding bytes: [UInt8]) throws(BundleError) {
        guard let json = try? JSON(parsing: bytes) else { throw .badManifest("it is not JSON") }
        product = try json.name("product")
        architecture = try json.name("architecture")
        version = try json.name("version")
        parts = try json.list("parts").map(Self.part)
        guard parts.count <= BundleLimits.parts else {
            throw .badManifest("it has more than \(BundleLimits.parts) parts")
        }
        let names = parts.map(\.name)
        guard names.starts(with: [Part.root, Part.uki]), Set(names).count == names.count else {
            throw .badManifest("its parts must begin with 'root' and 'uki' and differ in name")
        }
    }

    private static func part(_ json: JSON) throws(BundleError) -> Part {
        let part = Part(
            name: try json.name("name"), size: try json.size("size", limit: BundleLimits.partSize),
            sha256: try json.digest("sha256"), segments: try json.list("segments").map(segment))
        guard part.segments.reduce(0, { $0 + $1.size }) == part.size else {
            throw .badManifest("the segments of '\(part.name)' do not add up to its size")
        }
        return part
    }

    private static func segment(_ json: JSON) throws(BundleError) -> Segment {
        let encoding = try json.name("encoding")
        guard encoding == "zstd" else {
            throw .badManifest("this program does not know the encoding '\(encoding)'")
        }
        return Segment(
            size: try json.size("size", limit: BundleLimits.segmentSize),
            sha256: try json.digest("sha256"),
            storedSize: try json.size("stored_size", limit: BundleLimits.storedSegmentSize),
            storedSHA256: try json.digest("stored_sha256"))
    }
}

extension JSON {
    fileprivate func name(_ key: String) throws(BundleError) -> String {
        guard let text = self[key]?.text, ReleaseManifest.isValidName(text) else {
            throw .badManifest("'\(key)' must be \(ReleaseManifest.nameRule)")
        }
        return text
    }

    fileprivate func size(_ key: String, limit: Int) throws(BundleError) -> Int {
        guard case .integer(let size) = self[key], size > 0, size <= limit else {
            throw .badManifest("'\(key)' must be a number from 1 to \(limit)")
        }
        return Int(size)
    }

    fileprivate func digest(_ key: String) throws(BundleError) -> String {
        guard let text = self[key]?.text, text.utf8.count == 64,
            text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
        else { throw .badManifest("'\(key)' must be 64 lower-case hexadecimal digits") }
        return text
    }

    fileprivate func list(_ key: String) throws(BundleError) -> [JSON] {
        guard let items = self[key]?.items else { throw .badManifest("'\(key)' must be a list") }
        return items
    }
}
