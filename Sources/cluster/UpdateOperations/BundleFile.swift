package import ClusterModel
internal import Daemon
internal import Glibc
package import ReleaseBundle
package import Wire

/// A release bundle on this machine's disk.
package struct BundleFile: Sendable {
    package let path: String
    package let header: BundleHeader
    /// The content of each part, if it was asked for.
    package let parts: [String: [UInt8]]

    /// Verifies the whole file. A delta's content is verified only with its `base`.
    package init(
        _ path: String, trust: BundleHeader.Trust = .anySigner,
        depth: BundleReader.Depth = .content,
        base: BundleFile? = nil, keepsContent: Bool = false
    ) throws(RequestError) {
        var reader = BundleReader(trust: trust, depth: depth, base: base?.join)
        var parts: [String: [UInt8]] = [:]
        var failure: BundleError?
        try Self.forEachBlock(of: path) { block in
            var input = block[...]
            do throws(BundleError) {
                while let item = try reader.next(from: &input) {
                    if keepsContent, case .segment(let part, _, let content) = item {
                        parts[part, default: []] += content
                    }
                }
            } catch {
                failure = error
            }
            return failure == nil
        }
        let result =
            failure.map(Result.failure) ?? Result { () throws(BundleError) in try reader.finish() }
        header = try result.mapError { RequestError.failed("cannot verify '\(path)': \($0)") }.get()
        self.path = path
        self.parts = parts
    }

    /// Nil if the manifest does not say.
    package var clusterVersions: ClusterVersionRange? {
        header.manifest.clusterVersions.map { ClusterVersionRange($0) }
    }

    /// A full bundle with its content.
    package static func unpack(_ path: String) throws(RequestError) -> BundleFile {
        let file = try BundleFile(path, keepsContent: true)
        guard file.header.manifest.baseVersion == nil else {
            throw .failed("'\(path)' is a delta, and a full bundle is needed")
        }
        return file
    }

    private func join(_ part: String, _ extents: [Range<Int>]) -> [UInt8]? {
        guard let content = parts[part], extents.allSatisfy({ $0.upperBound <= content.count })
        else { return nil }
        return extents.reduce(into: []) { $0 += content[$1] }
    }

    /// Verifies the files of one release. Returns the full bundle first, then its deltas.
    package static func release(_ paths: [String]) throws(RequestError) -> [BundleFile] {
        let files = try paths.map { path throws(RequestError) in
            try BundleFile(path, depth: .stored)
        }
        let full = files.filter { $0.header.manifest.baseVersion == nil }
        guard full.count == 1 else {
            throw .invalid("specify one full bundle, and any number of its deltas")
        }
        let manifest = full[0].header.manifest
        if let other = files.first(where: {
            ($0.header.manifest.version, $0.header.manifest.content) != (
                manifest.version, manifest.content
            )
        }) {
            throw .invalid("'\(other.path)' is not a delta of '\(full[0].path)'")
        }
        return full + files.filter { $0.header.manifest.baseVersion != nil }
    }

    static func open(_ path: String) throws(RequestError) -> FileDescriptor {
        do { return try FileDescriptor(opening: path, O_RDONLY) } catch {
            throw .failed("cannot open '\(path)': \(error)")
        }
    }

    /// Reads until the end of the file, or until `body` returns false.
    static func forEachBlock(of path: String, _ body: ([UInt8]) -> Bool) throws(RequestError) {
        let file = try open(path)
        do {
            while case let block = try file.read(limit: UpdateLimits.block), !block.isEmpty {
                guard body(block) else { return }
            }
        } catch {
            throw .failed("cannot read '\(path)': \(error)")
        }
    }
}

extension OmahaPackage {
    /// Reads and hashes a whole file. Without `payloadVersion`, it must be a bundle.
    package init(describing path: String, payloadVersion: String?, board: String, url: String)
        throws(RequestError)
    {
        guard url.isEmpty || url.hasPrefix("http://") || url.hasPrefix("https://") else {
            throw .invalid("--url must be an http or https URL")
        }
        guard !url.contains(where: "?#".contains) else {
            throw .invalid("--url cannot have a '?' or '#': clients append the file's name to it")
        }
        self.init(
            version: payloadVersion ?? "", board: board,
            name: String(path.split(separator: "/").last ?? ""),
            url: url.isEmpty || url.hasSuffix("/") ? url : url + "/")
        if payloadVersion == nil {
            let manifest = try BundleFile(path, depth: .stored).header.manifest
            (version, baseVersion) = (manifest.version, manifest.baseVersion ?? "")
            self.board = manifest.architecture
        }
        let hash = SHA256()
        try BundleFile.forEachBlock(of: path) { block in
            hash.update(block)
            size += UInt64(block.count)
            return true
        }
        guard size > 0 else { throw .failed("'\(path)' is empty") }
        sha256 = hash.finish()
    }
}
