import Base
import Containers
import Daemon
import Glibc
import Tickets
import Wire

/// The running container of a unit, as the arguments of its monitor describe it.
struct UnitContainer {
    /// The process ID of conmon.
    let monitor: Int32
    let id: String
    private let words: [String]

    private static let fileLimit = 16 << 20

    /// Nil if no container runs in this cgroup.
    init?(inCgroup unit: String) {
        for candidate in [unit, unit + "/runtime"].flatMap(ExecTarget.processes) {
            let words = ExecTarget.read("/proc/\(candidate)/cmdline", in: AT_FDCWD)
                .split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
            guard words.first?.hasSuffix("/conmon") == true, !words.contains("-e"),
                let id = words.drop(while: { $0 != "-c" }).dropFirst().first
            else { continue }
            (monitor, self.id, self.words) = (candidate, id, words)
            return
        }
        return nil
    }

    private func value(_ flag: String) -> String? { words.drop { $0 != flag }.dropFirst().first }

    private var bundle: String { value("-b") ?? "" }

    /// The file in which this supervisor describes its command to the runtime.
    var processFile: String { "\(bundle)/martlet-exec-\(getpid()).json" }

    private func configuration() throws -> JSON {
        try JSON(parsing: SmallFile.read(bundle + "/config.json", limit: UnitContainer.fileLimit))
    }

    /// The machine's paths that it mounts. That of a relative mount is a link to its volume.
    var mountSources: [String] {
        let mounts = (try? configuration())?["mounts"]?.items ?? []
        return mounts.compactMap { $0["source"]?.text }.map {
            (try? FileDescriptor(borrowing: AT_FDCWD).target($0)) ?? $0
        }
    }

    /// Writes `processFile`, and returns the runtime's command.
    func prepare(_ command: [String], _ ticket: CallTicket) throws -> [String] {
        let process = try ContainerProcess(
            try configuration()["process"] ?? .null, command: command, ticket, read: text)
        // If the root cannot be entered from here, the runtime still may.
        try (try? inRoot { Result { try process.checkStart(mode: mode) } })?.get()
        let file = try FileDescriptor(
            opening: processFile, O_WRONLY | O_CREAT | O_TRUNC, mode: 0o600)
        try file.writeAll(Array(process.json.line.utf8))
        return [value("-r") ?? ContainerPaths.runtime, "exec", "--process", processFile, id]
    }

    /// Empty unless the container has a regular file there.
    private func text(at path: String) throws -> String {
        try inRoot {
            guard PathKind(mode: mode(of: path)) == .file else { return "" }
            let file = try FileDescriptor(opening: path, O_RDONLY | O_NONBLOCK)
            return String(decoding: try file.readAll(limit: UnitContainer.fileLimit), as: UTF8.self)
        }
    }

    func kind(of path: String) throws -> PathKind { try inRoot { PathKind(mode: mode(of: path)) } }

    /// Makes the directory at `path`, or that of the file there, the working directory of this process.
    /// Returns the path without links.
    func enterDirectory(of path: String, isDirectory: Bool) throws -> String {
        let (directory, real) = try inRoot {
            guard let resolved = unsafe realpath(path, nil) else { throw FileError.system(errno) }
            defer { unsafe free(resolved) }
            let real = unsafe String(cString: resolved)
            let directory = isDirectory ? real : String(real[...(real.lastIndex(of: "/")!)])
            return (try FileDescriptor(opening: directory, O_RDONLY | O_DIRECTORY), real)
        }
        try FileError.check(fchdir(directory.raw))
        return real
    }

    /// The container's first process.
    func process() throws -> Int32 {
        let bytes = try SmallFile.read(value("-p") ?? "", limit: 32)
        return Int32(String(decoding: bytes, as: UTF8.self).prefix(while: \.isNumber)) ?? 0
    }

    /// Runs `body` in the container's root directory, so that no link leads to the machine's files.
    private func inRoot<Value>(_ body: () throws -> Value) throws -> Value {
        let process = try process()
        let own = try FileDescriptor(opening: "/", O_RDONLY | O_DIRECTORY)
        try FileError.check(unsafe chroot("/proc/\(process)/root"))
        defer {
            let hasReturned = unsafe fchdir(own.raw) == 0 && chroot(".") == 0
            precondition(hasReturned, "the supervisor returns to the machine's root directory")
        }
        try FileError.check(unsafe chdir("/"))
        return try body()
    }
}

private func mode(of path: String) -> UInt32? {
    var facts = stat()
    return unsafe stat(path, &facts) == 0 ? facts.st_mode : nil
}
