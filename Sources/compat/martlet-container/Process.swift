import Base
import Compat
import Containers
import Daemon
import EventLoop
@unsafe @preconcurrency import Glibc

/// This process, and the programs that it runs with its own environment.
enum Process {
    static func variable(_ name: String) -> String? {
        unsafe getenv(name).map { unsafe String(cString: $0) }
    }

    static func set(_ name: String, _ value: String?) {
        if let value { unsafe _ = setenv(name, value, 1) } else { unsafe _ = unsetenv(name) }
    }

    static var variableNames: [String] {
        (text(at: "/proc/self/environ") ?? "").split(separator: "\0").map {
            String($0).halves(at: "=").head
        }
    }

    static func print(_ line: String) { write(line, to: 1) }
    static func printError(_ line: String) { write(line, to: 2) }

    private static func write(_ line: String, to descriptor: Int32) {
        var rest = Array((line + "\n").utf8)
        while !rest.isEmpty {
            let count = unsafe Glibc.write(descriptor, rest, rest.count)
            guard count > 0 else { return }
            rest.removeFirst(count)
        }
    }

    static func readAll(_ descriptor: Int32) -> [UInt8] {
        var (all, block) = ([UInt8](), [UInt8](repeating: 0, count: 16_384))
        while case let count = unsafe read(descriptor, &block, block.count), count > 0 {
            all += block[..<count]
        }
        return all
    }

    static func text(at path: String) -> String? {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        return String(decoding: readAll(descriptor), as: UTF8.self)
    }

    static func firstLine(of path: String) -> String? {
        text(at: path).map { String($0.prefix { !$0.isNewline }) }
    }

    /// Writes in place, which the files of /sys need.
    @discardableResult
    static func write(line: String, toFile path: String) -> Bool {
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let bytes = Array((line + "\n").utf8)
        return unsafe Glibc.write(descriptor, bytes, bytes.count) == bytes.count
    }

    static func files<Value>(_ what: String, _ body: () throws -> Value) throws(Failure) -> Value {
        do { return try body() } catch { throw Failure("cannot \(what): \(error)") }
    }

    /// A directory that only this user can enter.
    static func temporaryFolder(in parent: String) throws(Failure) -> String {
        let path = "\(parent)/martlet-\(Hex.id(Loop.seed()))"
        guard unsafe mkdir(path, 0o700) == 0 else { throw systemFailure("create '\(path)'") }
        return path
    }

    // MARK: Programs

    private static func systemFailure(_ what: String) -> Failure {
        Failure("cannot \(what): \(SmallFile.Fault.system(errno))", exitCode: 125)
    }

    /// Replaces this process.
    static func exec(_ words: [String]) throws(Failure) -> Never {
        let arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        unsafe _ = execvp(words[0], arguments)
        throw systemFailure("run '\(words[0])'")
    }

    /// Starts a program with no signal blocked. `redirections` maps its descriptors to ours.
    static func spawn(_ words: [String], _ redirections: [Int32: Int32] = [:]) throws(Failure)
        -> pid_t
    {
        var (actions, attributes) = (unsafe posix_spawn_file_actions_t(), posix_spawnattr_t())
        var (none, child) = (sigset_t(), pid_t(0))
        unsafe posix_spawn_file_actions_init(&actions)
        unsafe posix_spawnattr_init(&attributes)
        unsafe sigemptyset(&none)
        unsafe posix_spawnattr_setsigmask(&attributes, &none)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
        for (its, ours) in redirections {
            unsafe posix_spawn_file_actions_adddup2(&actions, ours, its)
        }
        let arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        defer {
            for index in unsafe arguments.indices { unsafe free(arguments[index]) }
            unsafe posix_spawn_file_actions_destroy(&actions)
            unsafe posix_spawnattr_destroy(&attributes)
        }
        errno = unsafe posix_spawnp(&child, words[0], &actions, &attributes, arguments, environ)
        guard child > 0 else { throw systemFailure("run '\(words[0])'") }
        return child
    }

    /// As a shell reports it.
    static func exitCode(of status: Int32) -> Int32 {
        status & 0x7F == 0 ? (status >> 8) & 0xFF : 128 + status & 0x7F
    }

    static func wait(for child: pid_t) -> Int32 {
        var status: Int32 = 0
        while unsafe waitpid(child, &status, 0) < 0, errno == EINTR {}
        return exitCode(of: status)
    }

    static func run(_ words: [String]) throws(Failure) -> Int32 { wait(for: try spawn(words)) }

    /// Runs a program, and returns its standard output. With `isQuiet`, its errors are discarded.
    static func capture(_ words: [String], isQuiet: Bool = false) throws(Failure) -> (
        code: Int32, output: String
    ) {
        var ends: [Int32] = [0, 0]
        guard unsafe pipe(&ends) == 0 else { throw systemFailure("create a pipe") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        let null = unsafe open("/dev/null", O_WRONLY | O_CLOEXEC)
        let child = try spawn(words, isQuiet ? [1: ends[1], 2: null] : [1: ends[1]])
        close(ends[1])
        close(null)
        let output = String(decoding: readAll(ends[0]), as: UTF8.self)
        close(ends[0])
        return (wait(for: child), output.hasSuffix("\n") ? String(output.dropLast()) : output)
    }

    /// The output of a program that must succeed; it has printed its own error if not.
    @discardableResult
    static func output(of words: [String]) throws(Failure) -> String {
        let done = try capture(words)
        guard done.code == 0 else { throw Failure("") }
        return done.output
    }
}

enum Podman {
    static func command(_ words: [String]) -> [String] { [ContainerPaths.podman] + words }

    /// `kind` is "container" or "image". Nil if there is none with this name.
    static func inspect(_ kind: String, _ name: String) throws(Failure) -> JSON? {
        let done = try Process.capture(command([kind, "inspect", "--", name]), isQuiet: true)
        return done.code == 0 ? (try? JSON(parsing: Array(done.output.utf8)))?.items?.first : nil
    }

    static func list(_ words: [String]) throws(Failure) -> [JSON] {
        let output = try Process.output(of: command(words + ["--format=json"]))
        guard let items = (try? JSON(parsing: Array(output.utf8)))?.items else {
            throw Failure("cannot read the output of 'podman \(words[0])'")
        }
        return items
    }

    /// Like `inspect`. podman takes a container for running when its whole unit was killed; this corrects that.
    static func refresh(_ name: String) throws(Failure) -> JSON? {
        guard let container = try inspect("container", name) else { return nil }
        let monitor = container["State"]?["ConmonPid"]?.integer ?? 0
        guard container["State"]?["Running"]?.isTrue == true,
            FileStamp(of: "/proc/\(monitor)") == nil
        else { return container }
        _ = try Process.capture(command(["stop", "--time=0", "--", name]), isQuiet: true)
        return try inspect("container", name)
    }

    /// A stopped container's monitor still runs its cleanup, which the end of a unit would interrupt.
    static func awaitCleanup(of container: JSON?) {
        guard let monitor = container?["State"]?["ConmonPid"]?.integer, monitor > 0 else { return }
        for _ in 0..<1_000 {
            let state = Process.text(at: "/proc/\(monitor)/stat")?.split(separator: ") ").last
            if state?.hasPrefix("Z") != false { return }
            _ = poll(nil, 0, 10)
        }
    }
}
