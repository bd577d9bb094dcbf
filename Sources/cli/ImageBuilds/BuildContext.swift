internal import Daemon
internal import Glibc
internal import ReleaseBundle

/// The directory that a build copies from.
package struct BuildContext {
    private let top: String
    private let ignoreFiles: [[UInt8]]
    private let ignored: [IgnoreRules]

    /// `ignoreFiles` are the contents of those that the builder may choose. A path is left out only
    /// if all of them say so.
    package init(_ top: String, ignoreFiles: [[UInt8]]) {
        (self.top, self.ignoreFiles) = (top, ignoreFiles)
        ignored = ignoreFiles.map(IgnoreRules.init)
    }

    /// Hashes the names, modes and contents of what these patterns select, as a builder's cache does.
    /// Nil if something cannot be read.
    package func fingerprint(of paths: [String]) -> String? {
        var walk = Walk(sources: paths.map { PathPattern($0, matchesInDoubt: true) }, ignored)
        for file in ignoreFiles { walk.add(SHA256.of(file)) }
        do throws(FileError) {
            try walk.visit(FileDescriptor(opening: top, O_RDONLY | O_DIRECTORY), at: [])
        } catch {
            return nil
        }
        return walk.followsLink ? fingerprint(of: ["."]) : walk.hash.finish()
    }
}

private struct Walk {
    let hash = SHA256()
    /// Whether a source is a symbolic link or lies behind one, which may lead anywhere in the context.
    private(set) var followsLink = false
    private let sources: [PathPattern]
    private let ignored: [IgnoreRules]

    init(sources: [PathPattern], _ ignored: [IgnoreRules]) {
        (self.sources, self.ignored) = (sources, ignored)
    }

    func add(_ text: String) { hash.update(Array(text.utf8) + [0]) }

    mutating func visit(_ directory: FileDescriptor, at parent: [String]) throws(FileError) {
        guard parent.count < Limits.depth else { throw .system(ELOOP) }
        for name in try directory.names() {
            let path = parent + [name]
            let matches = sources.map { $0.match(path) }
            guard matches.contains(where: { $0 != .none }) else { continue }
            guard let mode = try directory.info(name)?.st_mode else { throw .system(ENOENT) }
            let isDirectory = mode & S_IFMT == S_IFDIR
            if mode & S_IFMT == S_IFLNK, matches.contains(.ancestor) || matches.contains(.exact) {
                followsLink = true
            }
            guard !isIgnored(path, isDirectory: isDirectory) else { continue }
            add("\(path.joined(separator: "/"))\0\(mode)")
            add(try content(of: name, mode, in: directory))
            if isDirectory { try visit(directory.subdirectory(name), at: path) }
        }
    }

    private func isIgnored(_ path: [String], isDirectory: Bool) -> Bool {
        !ignored.isEmpty && ignored.allSatisfy { $0.leavesOut(path, isDirectory: isDirectory) }
    }

    private func content(of name: String, _ mode: mode_t, in directory: FileDescriptor)
        throws(FileError) -> String
    {
        if mode & S_IFMT == S_IFLNK { return try directory.target(name) }
        guard mode & S_IFMT == S_IFREG else { return "" }
        let (file, hash) = (try directory.file(name, O_RDONLY), SHA256())
        while case let bytes = try file.read(limit: Limits.hashBlock), !bytes.isEmpty {
            hash.update(bytes)
        }
        return hash.finish()
    }
}
