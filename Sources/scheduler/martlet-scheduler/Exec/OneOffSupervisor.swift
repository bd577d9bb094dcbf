import Daemon
import Glibc
import Records
import VolumeFiles

/// The main process of the unit of a `martlet compose run`.
///
/// It starts podman when `OneOffClient` hands it the streams of an exec session, and answers with the
/// exit code. That takes a ticket, so no restart, reboot or move of the unit repeats the command.
/// The container is stopped when the client has gone. The unit succeeds whatever the command does,
/// because the result is the client's and no problem of the cluster.
struct OneOffSupervisor {
    static let argument = "await-client"

    private let command: [String]
    private let signals = SignalQueue([SIGCHLD, SIGINT, SIGTERM, SIGWINCH, SIGPIPE])

    /// Milliseconds between two looks at the socket.
    private static let pause = 100
    /// The number of pauses for which podman may outlast its container.
    private static let exitPauses = 50

    /// The service that podman's generator has written, with this program before podman if it is due.
    static func wrapping(_ service: String, generatedFrom source: String) -> String {
        guard source.split(separator: "\n").contains("PodmanArgs=\(OneOff.marker)") else {
            return service
        }
        return service.replacing(
            "\nExecStart=", with: "\nExecStart=\(SchedulerPrograms.own) \(argument) ")
    }

    init(_ command: [String]) { self.command = command }

    func run() -> Int32 {
        do {
            guard let client = try accept(),
                let streams = DescriptorPassing.receive(from: client.raw, atMost: 1)?.descriptors,
                streams.count == 3
            else { return 0 }
            for stream in streams { _ = fcntl(stream, F_SETFD, FD_CLOEXEC) }
            let code = supervise(streams, client)
            try? client.writeAll([UInt8(truncatingIfNeeded: code)])
            return 0
        } catch {
            return ExecTarget.fail("cannot wait for the client: \(error)", 1)
        }
    }

    /// Nil if the unit is stopped first.
    private func accept() throws -> FileDescriptor? {
        let socket = OneOffSocket(of: getpid())
        let listener = try socket.listen()
        defer { try? SmallFile.remove(socket.path) }
        while !listener.isReadable(within: OneOffSupervisor.pause) {
            if signals.next(milliseconds: 0) == SIGTERM { return nil }
        }
        let client = try FileError.check(Glibc.accept(listener.raw, nil, nil))
        _ = fcntl(client, F_SETFD, FD_CLOEXEC)
        let connection = FileDescriptor(owning: client)
        return connection.isReadable(within: 30_000) ? connection : nil
    }

    private func supervise(_ streams: [Int32], _ client: FileDescriptor) -> Int32 {
        var words = command
        let flags = ["--interactive", "--log-driver=none", "--detach-keys="]
        if let index = words.firstIndex(of: OneOff.marker) {
            words[index...index] = (flags + (isatty(streams[0]) == 1 ? ["--tty"] : []))[...]
        }
        let podman = signals.spawn(words, streams: streams)
        guard podman > 0 else { return ExecTarget.printError("cannot run podman", 126) }
        while true {
            let number = signals.next(milliseconds: OneOffSupervisor.pause)
            if let code = signals.exitCode(of: podman) { return code }
            if let number, [SIGINT, SIGWINCH].contains(number) { kill(podman, number) }
            guard number == SIGTERM || client.isReadable(within: 0) else { continue }
            stop(podman)
            let line =
                "martlet: the cluster has stopped the container, as it does at the deadline of a "
                + "drain, and does not run it again\n"
            _ = fcntl(streams[2], F_SETFL, O_NONBLOCK)
            try? FileDescriptor(borrowing: streams[2]).writeAll(Array(line.utf8))
            // A command that ends in good order on SIGTERM has still not done its work.
            return 128 + SIGTERM
        }
    }

    /// The container gets its stop signal and its grace period. systemd ends whatever is left.
    private func stop(_ podman: pid_t) {
        let name =
            command.drop { $0 != "--name" }.dropFirst().first
            ?? command.first { $0.hasPrefix("--name=") }.map { String($0.dropFirst(7)) } ?? ""
        let stopper = signals.spawn([command[0], "stop", "--ignore", "--", name])
        while stopper > 0, signals.exitCode(of: stopper) == nil {
            _ = signals.next(milliseconds: OneOffSupervisor.pause)
        }
        for _ in 0..<OneOffSupervisor.exitPauses {
            guard signals.exitCode(of: podman) == nil else { return }
            _ = signals.next(milliseconds: OneOffSupervisor.pause)
        }
    }
}

/// The command of the exec session that attaches to a `OneOffSupervisor`.
struct OneOffClient {
    let supervisor: pid_t

    /// In milliseconds.
    private static let pause = 50
    private static let attempts = 600

    /// Returns the container's exit code. SIGTERM and SIGHUP end this process, and so the container.
    func run() -> Int32 {
        let signals = SignalQueue([SIGINT, SIGWINCH])
        guard let socket = connect(), DescriptorPassing.send([0], [0, 1, 2], over: socket.raw)
        else { return ExecTarget.fail("the unit does not wait for a client", 125) }
        while !socket.isReadable(within: OneOffClient.pause) {
            if let number = signals.next(milliseconds: 0) { kill(supervisor, number) }
            if ExecTarget.isClientGone { return 128 + SIGHUP }
        }
        guard let code = (try? socket.read(limit: 1))?.first else {
            return ExecTarget.fail("the container was killed, and is not run again", 128 + SIGKILL)
        }
        return Int32(code)
    }

    /// The supervisor may only just have started.
    private func connect() -> FileDescriptor? {
        for _ in 0..<OneOffClient.attempts where kill(supervisor, 0) == 0 {
            if let socket = try? OneOffSocket(of: supervisor).connect() { return socket }
            _ = poll(nil, 0, Int32(OneOffClient.pause))
        }
        return nil
    }
}

/// The socket of a `OneOffSupervisor`. Only its own user can connect.
private struct OneOffSocket {
    let path: String

    init(of process: pid_t) {
        path = (getuid() == 0 ? "/run" : "/run/user/\(getuid())") + "/martlet-run-\(process)"
    }

    func listen() throws -> FileDescriptor {
        try SmallFile.remove(path)
        let mask = umask(0o077)
        defer { umask(mask) }
        let listener = try unsafe open { unsafe bind($0, $1, $2) }
        try FileError.check(Glibc.listen(listener.raw, 1))
        return listener
    }

    func connect() throws -> FileDescriptor { try unsafe open { unsafe Glibc.connect($0, $1, $2) } }

    private func open(_ call: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32) throws
        -> FileDescriptor
    {
        let kind = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        let descriptor = FileDescriptor(owning: try FileError.check(socket(AF_UNIX, kind, 0)))
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) {
            unsafe $0.copyBytes(from: path.utf8)
        }
        let status = unsafe withUnsafeBytes(of: &address) {
            unsafe call(
                descriptor.raw, $0.baseAddress!.assumingMemoryBound(to: sockaddr.self),
                socklen_t($0.count))
        }
        try FileError.check(status)
        return descriptor
    }
}

extension FileDescriptor {
    /// It is also readable at its end.
    fileprivate func isReadable(within milliseconds: Int) -> Bool {
        var line = pollfd(fd: raw, events: Int16(POLLIN), revents: 0)
        return unsafe poll(&line, 1, Int32(milliseconds)) > 0
    }
}
