/// The files and the environment of the computer on which a project is read. Paths are absolute.
package struct Workstation {
    package enum FileKind: Equatable, Sendable {
        case missing
        case file(size: Int, isExecutable: Bool)
        case folder
        /// A socket, a pipe or a device.
        case special
        case unreadable(reason: String)
    }

    package struct Permissions {
        let owner: UInt32
        /// Only its owner may read it.
        let isPrivate: Bool
        let isWorldWritable: Bool

        package init(mode: UInt32, owner: UInt32) {
            self.owner = owner
            isPrivate = mode & 0o077 == 0
            isWorldWritable = mode & 0o002 != 0
        }
    }

    package struct Failure: Error, CustomStringConvertible {
        package let description: String

        package init(_ reason: String) { description = reason }
    }

    /// Stands for standard input in `read` and in a list of Compose files.
    package static let standardInput = "-"

    let directory: String
    let environment: [String: String]
    /// Follows symbolic links.
    let kind: (String) -> FileKind
    /// Fails for a file that is longer than `limit`.
    let read: (String, _ limit: Int) -> Result<[UInt8], Failure>
    let names: (_ folder: String) -> Result<[String], Failure>
    let permissions: (String) -> Permissions?

    package init(
        directory: String, environment: [String: String], kind: @escaping (String) -> FileKind,
        read: @escaping (String, _ limit: Int) -> Result<[UInt8], Failure>,
        names: @escaping (_ folder: String) -> Result<[String], Failure>,
        permissions: @escaping (String) -> Permissions? = { _ in nil }
    ) {
        self.directory = directory
        self.environment = environment
        self.kind = kind
        self.read = read
        self.names = names
        self.permissions = permissions
    }

    func isFile(_ path: String) -> Bool { if case .file = kind(path) { true } else { false } }

    /// A path as messages show it.
    func display(_ path: String) -> String {
        if path == Workstation.standardInput { return "standard input" }
        guard directory != "/", Path.contains(directory, path) else { return path }
        return path == directory ? "." : Path.relative(path, to: directory).joined(separator: "/")
    }

    /// `place` is where the file is named.
    func bytes(of path: String, limit: Int, at place: Place) throws -> [UInt8] {
        switch read(path, limit) {
        case .success(let bytes): return bytes
        case .failure(let failure): throw place.error("cannot read '\(display(path))': \(failure)")
        }
    }
}
