package import Base
package import EventLoop
internal import Glibc

/// A program that was run to its end, without a shell.
package struct Subprocess {
    /// Nil when it could not start or was killed after its timeout.
    package private(set) var exit: Child.Exit?
    package private(set) var output = ""
    /// Its standard error on one line, or why it did not finish.
    package private(set) var errors = ""
    package private(set) var hasTimedOut = false

    /// Nil unless it exited by itself.
    package var status: Int32? { if case .status(let code)? = exit { code } else { nil } }

    /// The exit code as a shell reports it, which is 128 plus the signal that ended the program.
    package var exitCode: Int32? {
        switch exit {
        case .status(let code)?: code
        case .signal(let number)?: 128 + number
        case nil: nil
        }
    }

    /// Runs the program, and the loop until it has ended.
    package init(
        _ words: [String], input: [UInt8]? = nil, timeout: Instant.Span = Limits.command,
        on loop: Loop
    ) {
        var result: Subprocess?
        Subprocess.start(words, input: input, timeout: timeout, on: loop) { result = $0 }
        let limit = Instant.Span(
            nanoseconds: min(timeout.nanoseconds, .max / 4) + Limits.command.nanoseconds)
        _ = loop.run(for: limit) { result != nil }
        self = result ?? Subprocess(errors: "'\(words[0])' was interrupted")
    }

    private init(errors: String) { self.errors = errors }

    /// Starts the program. `then` is called once, in a later turn, unless the loop stops first.
    package static func start(
        _ words: [String], input: [UInt8]? = nil, timeout: Instant.Span = Limits.command,
        on loop: Loop,
        then: @escaping (Subprocess) -> Void
    ) {
        let program = Child.Program(
            words[0], Array(words.dropFirst()), environment: environment,
            input: input == nil ? .nothing : .piped, output: .piped,
            errors: .piped)
        let child = start(program, timeout: timeout, on: loop, then: then).child
        child?.input?.send { $0 += input ?? [] }
        child?.input?.finish()
    }

    /// Runs a program as a shell does: with this process's environment and standard input, and
    /// without a timeout. It is for callers that have no loop, and leaves their signals as they were.
    ///
    /// `everySecond` is called while the program runs, and may kill it.
    package static func foreground(
        _ words: [String], output: Child.Channel = .ours, errors: Child.Channel = .ours,
        everySecond: ((Child) -> Void)? = nil
    ) -> Subprocess {
        // libuv aborts if one of its own descriptors takes the number of a closed standard stream.
        for number in Int32(0)...2 where fcntl(number, F_GETFD) < 0 {
            unsafe _ = open("/dev/null", O_RDWR)
        }
        // A loop ignores SIGPIPE, and notices the child's exit only by SIGCHLD.
        var (needed, mask) = (sigset_t(), sigset_t())
        unsafe sigemptyset(&needed)
        unsafe sigaddset(&needed, SIGCHLD)
        unsafe pthread_sigmask(SIG_UNBLOCK, &needed, &mask)
        let onBrokenPipe = signal(SIGPIPE, SIG_IGN)
        defer {
            signal(SIGPIPE, onBrokenPipe)
            unsafe pthread_sigmask(SIG_SETMASK, &mask, nil)
        }
        let loop = Loop()
        let program = Child.Program(
            words[0], Array(words.dropFirst()), input: .ours, output: output, errors: errors)
        var result: Subprocess?
        let child = start(program, timeout: nil, on: loop, then: { result = $0 }).child
        if let child, let everySecond {
            Timer(on: loop) { _ in everySecond(child) }.start(every: .seconds(1))
        }
        while !loop.run(for: Limits.command, until: { result != nil }) {}
        loop.stop()
        loop.run()
        return result!
    }

    /// Starts a program as it is described. `then` is called once, in a later turn, also if the program
    /// could not start, unless the run is cancelled.
    ///
    /// - Parameters:
    ///   - gracePeriod: after the timeout the program gets SIGTERM, and SIGKILL only this much later.
    ///   - onOutput: receives piped output as it arrives, which is then not kept. `onErrors` does the
    ///     same for standard error.
    package static func start(
        _ program: Child.Program, timeout: Instant.Span?, gracePeriod: Instant.Span? = nil,
        on loop: Loop,
        onOutput: (([UInt8]) -> Void)? = nil, onErrors: (([UInt8]) -> Void)? = nil,
        then: @escaping (Subprocess) -> Void
    ) -> Run {
        let run = Run(program.path, timeout, gracePeriod, then)
        do throws(LoopFailure) {
            let child = try Child.start(on: loop, program) { run.exited($0) }
            run.watch(child, onOutput, onErrors)
        } catch {
            loop.nextTurn { run.report(Subprocess(errors: error.description)) }
        }
        return run
    }

    /// Without NOTIFY_SOCKET and the caller's locale. In a sandbox that hides PID 1, systemctl needs
    /// SYSTEMD_IGNORE_CHROOT from the unit.
    package static var environment: [String] {
        let inherited = "SYSTEMD_IGNORE_CHROOT"
        let value = Environment.own([inherited])[inherited]
        return ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"]
            + (value.map { ["\(inherited)=\($0)"] } ?? [])
    }

    /// A running program. It is finished when it has exited and closed its output, or has timed out.
    package final class Run {
        /// Nil if the program could not start.
        fileprivate private(set) var child: Child?
        private let name: String
        private let timeout: Instant.Span?
        private let gracePeriod: Instant.Span?
        private var then: ((Subprocess) -> Void)?
        private var result = Subprocess(errors: "")
        private var captures: [Capture] = []
        private var timer: Timer?

        fileprivate init(
            _ name: String, _ timeout: Instant.Span?, _ gracePeriod: Instant.Span?,
            _ then: @escaping (Subprocess) -> Void
        ) {
            (self.name, self.timeout, self.gracePeriod) = (name, timeout, gracePeriod)
            self.then = then
        }

        /// Sends SIGTERM if the program still runs, and ends all callbacks.
        package func cancel() {
            then = nil
            timer?.close()
            child?.kill(SIGTERM)
            child?.input?.close()
            for capture in captures { _ = capture.finish() }
        }

        fileprivate func watch(
            _ child: Child, _ onOutput: (([UInt8]) -> Void)?, _ onErrors: (([UInt8]) -> Void)?
        ) {
            self.child = child
            captures = [(child.output, onOutput), (child.errors, onErrors)].map { stream, onRead in
                Capture(stream, onRead: onRead) { [weak self] in self?.finishIfDone() }
            }
            timer = Timer(on: child.loop) { _ in self.timedOut() }
            if let timeout { timer?.start(after: timeout) }
        }

        private func timedOut() {
            let grace = result.hasTimedOut ? nil : gracePeriod
            result.hasTimedOut = true
            if result.exit == nil { child?.kill(grace == nil ? SIGKILL : SIGTERM) }
            if let grace { timer?.start(after: grace) }
            finishIfDone()
        }

        fileprivate func exited(_ exit: Child.Exit) {
            result.exit = exit
            finishIfDone()
        }

        fileprivate func report(_ result: Subprocess) { then.take()?(result) }

        private func finishIfDone() {
            guard result.exit != nil, result.hasTimedOut || captures.allSatisfy(\.hasEnded),
                then != nil
            else { return }
            timer?.close()
            child?.input?.close()
            result.output = captures[0].finish()
            result.errors = captures[1].finish().split(separator: "\n").joined(separator: " ")
            if result.hasTimedOut, let timeout {
                result.exit = nil
                result.errors =
                    "'\(name)' did not finish in \(timeout.nanoseconds / 1_000_000_000) s"
            }
            if result.errors.isEmpty, result.status != 0 {
                result.errors = "'\(name)' failed without a message"
            }
            report(result)
        }
    }
}

/// Collects what a child writes to one pipe, or passes it on.
private final class Capture {
    private let stream: Stream?
    private var bytes: [UInt8] = []
    private(set) var hasEnded = false

    init(_ stream: Stream?, onRead: (([UInt8]) -> Void)?, onEnd: @escaping () -> Void) {
        self.stream = stream
        hasEnded = stream == nil
        stream?.onRead = { [weak self] piece in
            if let onRead {
                onRead(piece.array)
            } else if let self, bytes.count < Limits.commandOutput {
                bytes += piece.array
            }
            return piece.count
        }
        stream?.onEnd = { [weak self] _ in
            self?.hasEnded = true
            onEnd()
        }
        stream?.resumeReading()
    }

    func finish() -> String {
        stream?.close()
        return String(decoding: bytes, as: UTF8.self)
    }
}
