internal import Base
internal import Daemon
internal import EventLoop
@unsafe @preconcurrency internal import Glibc

/// A running program whose input and output are streams with blocking calls.
///
/// It is not a `Subprocess`, which needs an event loop and has sockets for streams: these programs
/// are joined to files and pipes by descriptor, in code that blocks.
final class Tool {
    /// Our ends of the pipes that stand in for streams which the caller has not given.
    private(set) var input: FileDescriptor?
    private(set) var output: FileDescriptor?
    private let name: String
    private let errors: FileDescriptor
    private var process: pid_t = 0

    init(_ words: [String], input: FileDescriptor? = nil, output: FileDescriptor? = nil) throws {
        (name, errors) = (words[0], try Tool.memoryFile())
        let (inward, outward) = (try Tool.pipe(), try Tool.pipe())
        (self.input, self.output) = (inward.write, outward.read)
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe _ = posix_spawn_file_actions_destroy(&actions) }
        let streams = [input ?? inward.read, output ?? outward.write, errors]
        for (number, stream) in streams.enumerated() {
            unsafe posix_spawn_file_actions_adddup2(&actions, stream.raw, Int32(number))
        }
        let status = unsafe ProcessFacts.withStrings(words) { words in
            unsafe ProcessFacts.withStrings([
                "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8",
            ]) {
                unsafe posix_spawnp(&process, words[0]!, &actions, nil, words, $0)
            }
        }
        extendLifetime(streams)
        guard status == 0 else {
            throw VolumeFailure(
                status == ENOENT
                    ? "'\(name)' is not installed"
                    : "cannot run '\(name)': \(FileError.system(status))")
        }
    }

    /// Runs a program to its end, and returns its output.
    @discardableResult
    static func run(_ words: [String]) throws -> String {
        let tool = try Tool(words)
        tool.input = nil
        let output = try tool.output?.readAll(limit: Limits.output) ?? []
        try tool.finish()
        return String(decoding: output, as: UTF8.self)
    }

    /// The lines of its standard error so far.
    var messages: [Substring] {
        lseek(errors.raw, 0, SEEK_SET)
        return String(decoding: (try? errors.read(limit: Limits.output)) ?? [], as: UTF8.self)
            .split(separator: "\n")
    }

    /// Closes its input, and returns its exit code; -1 after a signal.
    func wait() -> Int32 {
        input = nil
        var status: Int32 = -1
        while unsafe waitpid(process, &status, 0) < 0, errno == EINTR {}
        return status & 0x7F == 0 ? (status >> 8) & 0xFF : -1
    }

    /// Throws the message that says most. A broken pipe is usually the effect of another error.
    func finish(accepting codes: [Int32] = [0]) throws {
        let code = wait()
        let lines = messages
        // rsync and tar have no exit code for a full disk, so this is strerror(3) in the C locale.
        let full = lines.first { $0.contains("No space left") || $0.contains("quota exceeded") }
        guard !codes.contains(code) || full != nil else { return }
        let own = lines.first { $0.hasPrefix(VolumeFailure.prefix) }?.dropFirst(
            VolumeFailure.prefix.count)
        let text =
            (full ?? own ?? lines.first).map(String.init) ?? "'\(name)' failed without a message"
        throw VolumeFailure(text, isPermanent: full != nil)
    }

    private static func pipe() throws -> (read: FileDescriptor, write: FileDescriptor) {
        var ends: [Int32] = [0, 0]
        try FileError.check(unsafe Glibc.pipe(&ends))
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        return (FileDescriptor(owning: ends[0]), FileDescriptor(owning: ends[1]))
    }

    /// A file without a name, which needs no space on a disk.
    static func memoryFile() throws -> FileDescriptor {
        let name = "/martlet-\(Hex.id(Loop.seed()))"
        defer { unsafe _ = shm_unlink(name) }
        return FileDescriptor(
            owning: try FileError.check(unsafe shm_open(name, O_RDWR | O_CREAT | O_EXCL, 0o600)))
    }
}
