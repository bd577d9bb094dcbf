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
        /// In a delta: the ranges of the old release's part that, joined, are the frame's prefix.
        package var extents: [Range<Int>] = []
    }

    package var product: String
    package var architecture: String
    package var version: String
    /// In the order of their segments in the bundle: `root`, `uki`, then any others.
    package var parts: [Part]
    /// The version that a delta applies to; nil in a full bundle.
    package var baseVersion: String?
    /// When a machine should have had a newer release, in seconds since 1970.
    package var expires: UInt64?
    /// The cluster versions at which its store can run; nil in the bundles of older releases.
    package var clusterVersions: ClosedRange<UInt32>?
    /// Nil in a delta, and in the bundles of older releases.
    package var packages: PackageList?

    /// Identifies what is installed. A delta has that of its full bundle.
    package var content: String {
        String(SHA256.of(Array((root.sha256 + uki.sha256).utf8)).prefix(32))
    }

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
        var members: [JSON.Member] = [
            .init("product", .string(product)), .init("architecture", .string(architecture)),
            .init("version", .string(version)),
        ]
        if let baseVersion { members.append(.init("base_version", .string(baseVersion))) }
        if let expires { members.append(.init("expires", .integer(Int64(expires)))) }
        if let clusterVersions {
            members.append(.init("cluster_versions", Self.json(clusterVersions)))
        }
        if let packages { members.append(.init("packages", packages.json)) }
        members.append(.init("parts", .array(parts.map(Self.json))))
        return Array(JSON.object(members).line.utf8)
    }

    private static func json(_ range: ClosedRange<UInt32>) -> JSON {
        .object([
            .init("lowest", .integer(Int64(range.lowerBound))),
            .init("highest", .integer(Int64(range.upperBound))),
        ])
    }

    private static func json(_ part: Part) -> JSON {
        .object([
            .init("name", .string(part.name)), .init("size", .integer(Int64(part.size))),
            .init("sha256", .string(part.sha256)),
            .init("segments", .array(part.segments.map(json))),
        ])
    }

    private static func json(_ segment: Segment) -> JSON {
        let members: [JSON.Member] = [
            .init("size", .integer(Int64(segment.size))), .init("sha256", .string(segment.sha256)),
            .init("encoding", .string(segment.extents.isEmpty ? "zstd" : "zstd-delta")),
            .init("stored_size", .integer(Int64(segment.storedSize))),
            .init("stored_sha256", .string(segment.storedSHA256)),
        ]
        let extents = segment.extents.map {
            JSON.array([.integer(Int64($0.lowerBound)), .integer(Int64($0.count))])
        }
        return .object(members + (extents.isEmpty ? [] : [.init("extents", .array(extents))]))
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
        if json["base_version"] != nil { baseVersion = try json.name("base_version") }
        if json["expires"] != nil { expires = UInt64(try json.size("expires", limit: 1 << 37)) }
        if let range = json["cluster_versions"] { clusterVersions = try Self.versions(range) }
        // A list in a later form must not keep a machine from installing the release.
        packages = json["packages"].flatMap { PackageList($0) }
        guard baseVersion != nil || parts.flatMap(\.segments).allSatisfy(\.extents.isEmpty) else {
            throw .badManifest("a delta must name its 'base_version'")
        }
        guard parts.count <= BundleLimits.parts else {
            throw .badManifest("it has more than \(BundleLimits.parts) parts")
        }
        let names = parts.map(\.name)
        guard names.starts(with: [Part.root, Part.uki]), Set(names).count == names.count else {
            throw .badManifest("its parts must begin with 'root' and 'uki' and differ in name")
        }
    }

    private static func versions(_ json: JSON) throws(BundleError) -> ClosedRange<UInt32> {
        let lowest = try json.size("lowest", limit: BundleLimits.clusterVersion)
        let highest = try json.size("highest", limit: BundleLimits.clusterVersion)
        guard lowest <= highest else {
            throw .badManifest("in 'cluster_versions', 'lowest' is above 'highest'")
        }
        return UInt32(lowest)...UInt32(highest)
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
        guard encoding == "zstd" || encoding == "zstd-delta" else {
            throw .badManifest("this program does not know the encoding '\(encoding)'")
        }
        return Segment(
            size: try json.size("size", limit: BundleLimits.segmentSize),
            sha256: try json.digest("sha256"),
            storedSize: try json.size("stored_size", limit: BundleLimits.storedSegmentSize),
            storedSHA256: try json.digest("stored_sha256"),
            extents: encoding == "zstd" ? [] : try extents(json))
    }

    private static func extents(_ segment: JSON) throws(BundleError) -> [Range<Int>] {
        let extents = try segment.list("extents").map { json throws(BundleError) in
            guard let pair = json.items, pair.count == 2, case .integer(let offset) = pair[0],
                case .integer(let size) = pair[1],
                (0...Int64(BundleLimits.partSize)).contains(offset),
                (1...Int64(BundleLimits.referenceSize)).contains(size)
            else { throw .badManifest("an extent must be an offset and a size") }
            return Int(offset)..<Int(offset + size)
        }
        guard extents.reduce(0, { $0 + $1.count }) <= BundleLimits.referenceSize else {
            throw .badManifest("a segment refers to more than \(BundleLimits.referenceSize) bytes")
        }
        return extents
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
