import ClusterModel
import Daemon
import Glibc
import ReleaseBundle
import Synchronization
import UpdateEngine
import Wire

/// The verified bundles on the state partition, each named VERSION@BASE@CONTENT. Every method blocks.
enum BundleCache {
    static var bundles: [CachedBundle] {
        names.compactMap { name in
            let words = name.split(separator: "@", omittingEmptySubsequences: false).map(
                String.init)
            guard words.count == 3,
                let size = try? DiskFile("\(Paths.cache)/\(name)", O_RDONLY).size()
            else { return nil }
            let header = header(of: "\(Paths.cache)/\(name)")
            return CachedBundle(
                version: words[0], baseVersion: words[1], content: words[2], size: UInt64(size),
                clusterVersions: header?.clusterVersions, signers: header?.signers ?? [])
        }
    }

    /// By path, so that each bundle's header is read once.
    private static let headers = Mutex<[String: CachedBundle?]>([:])

    private static func header(of path: String) -> CachedBundle? {
        if let known = headers.withLock({ $0[path] }) { return known }
        var reader = BundleReader(trust: .anySigner, depth: .stored)
        let file = try? DiskFile(path, O_RDONLY)
        while reader.header == nil,
            var input = try? file?.read(Limits.cacheBlock, at: reader.consumed)[...], !input.isEmpty
        {
            do { _ = try reader.next(from: &input) } catch { break }
        }
        let header = reader.header.map(CachedBundle.init)
        headers.withLock { $0[path] = .some(header) }
        return header
    }

    static var partialFiles: [String] { names.filter { $0.hasSuffix(".part") } }

    private static var names: [String] { (try? SmallFile.names(in: Paths.cache)) ?? [] }

    static func path(of bundle: CachedBundle) -> String {
        "\(Paths.cache)/\(bundle.version)@\(bundle.baseVersion)@\(bundle.content)"
    }

    static func read(_ request: UpdateFetchRequest) throws(UpdateError) -> [UInt8] {
        let wanted = Candidate(version: request.version, baseVersion: request.baseVersion)
        guard let bundle = bundles.first(where: wanted.matches), request.offset <= bundle.size
        else {
            throw .refused("it does not have that bundle")
        }
        return try DiskFile(path(of: bundle), O_RDONLY).read(Limits.block, at: Int(request.offset))
    }

    static func remove(_ bundles: [CachedBundle]) {
        for bundle in bundles {
            try? SmallFile.remove(path(of: bundle))
            headers.withLock { $0[path(of: bundle)] = nil }
        }
    }
}

/// Adds a bundle to the cache, and verifies it as it arrives.
final class CacheWriter: BundleSink {
    private static let uploadName = "upload.part"

    private let path: String
    private let file: DiskFile
    private let trust: BundleHeader.Trust
    private let expected: Candidate?
    private let pacer: Pacer?
    private var reader: BundleReader
    private var unwritten: [UInt8] = []

    /// With `expected`, it continues an interrupted download of that bundle.
    init(expecting expected: Candidate?, on disk: BootDisk, pacer: Pacer? = nil) throws(UpdateError)
    {
        MemoryTrimmer.trim()
        let name = expected.map { "\($0.version)@\($0.baseVersion).part" } ?? Self.uploadName
        try? SmallFile.makeFolder(Paths.cache, mode: 0o700)
        for other in BundleCache.partialFiles where other != Self.uploadName {
            guard let expected, !other.hasPrefix(expected.version + "@") else { continue }
            try? SmallFile.remove("\(Paths.cache)/\(other)")
        }
        self.expected = expected
        path = "\(Paths.cache)/\(name)"
        trust = .keys(try disk.trustedKeys())
        self.pacer = pacer
        reader = BundleReader(trust: trust, depth: .stored, pause: { pacer?.step() })
        file = try DiskFile(path, O_RDWR | O_CREAT | (expected == nil ? O_TRUNC : 0), pacer: pacer)
        do {
            while case let block = try file.read(file.sliceSize, at: offset), !block.isEmpty {
                try verify(block)
            }
        } catch {
            try restart()
        }
    }

    /// Keeps what a download has received, for the next attempt.
    deinit {
        pacer?.resume()
        if expected == nil || offset == 0 { try? SmallFile.remove(path) } else { try? flush() }
    }

    var header: BundleHeader? { reader.header }
    /// The next byte that is needed.
    var offset: Int { reader.consumed }
    var isComplete: Bool { offset == header?.bundleSize }

    func restart() throws(UpdateError) {
        reader = BundleReader(trust: trust, depth: .stored, pause: { [pacer] in pacer?.step() })
        unwritten = []
        try file.truncate()
    }

    func receive(_ bytes: [UInt8]) throws(UpdateError) {
        pacer?.resume()
        do {
            try verify(bytes)
            unwritten += bytes
            if unwritten.count >= Limits.block { try flush() }
        } catch {
            try restart()
            throw error
        }
    }

    func finish() throws(UpdateError) {
        pacer?.resume()
        try reader.requireEnd()
        try flush()
        try file.sync()
        let bundle = CachedBundle(header!)
        let sameName = Candidate(version: bundle.version, baseVersion: bundle.baseVersion)
        BundleCache.remove(BundleCache.bundles.filter(sameName.matches))
        do throws(FileError) {
            try AtomicFile(path: BundleCache.path(of: bundle), temporary: path).commit()
        } catch {
            throw .failed("cannot rename '\(path)': \(error)")
        }
    }

    private func flush() throws(UpdateError) {
        guard !unwritten.isEmpty else { return }
        try file.write(unwritten, at: offset - unwritten.count)
        unwritten.removeAll(keepingCapacity: true)
    }

    private func verify(_ bytes: [UInt8]) throws(UpdateError) {
        var input = bytes[...]
        while let item = try reader.nextForThisMachine(from: &input) {
            if case .header(let header) = item { try admit(CachedBundle(header)) }
        }
    }

    private func admit(_ bundle: CachedBundle) throws(UpdateError) {
        if let expected, !expected.matches(bundle) {
            throw .refused(
                "it is not the bundle that was offered: it holds "
                    + (bundle.version == expected.version
                        ? "another build or delta" : "version \(bundle.version)"))
        }
        BundleCache.remove(CachedBundle.outdated(BundleCache.bundles, adding: bundle.version))
        let available = try DiskFile.freeSpace(in: Paths.cache) + file.size() - Limits.stateReserve
        guard Int(bundle.size) <= available else {
            throw .failed(
                "the bundle has \(bundle.size) bytes, and \(Paths.cache) has room for \(max(0, available)). Free some space on that partition"
            )
        }
    }
}

extension CachedBundle {
    init(_ header: BundleHeader) {
        let manifest = header.manifest
        self.init(
            version: manifest.version, baseVersion: manifest.baseVersion ?? "",
            content: manifest.content, size: UInt64(header.bundleSize),
            clusterVersions: manifest.clusterVersions.map { ClusterVersionRange($0) },
            signers: header.signers.map(\.fingerprint))
    }
}
