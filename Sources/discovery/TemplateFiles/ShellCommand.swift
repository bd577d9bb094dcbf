internal import Base
internal import EventLoop
internal import Glibc

/// One run of a shell command. On timeout it gets SIGTERM, then SIGKILL.
final class ShellCommand {
    private var child: Child?
    private var timer: Timer?
    private var hasTimedOut = false
    private let timeout: Instant.Span
    private var then: ((String?) -> Void)?

    /// `then` receives nil on success, otherwise the reason for the failure.
    init(
        on loop: Loop, _ command: String, timeout: Instant.Span, then: @escaping (String?) -> Void
    ) {
        self.timeout = timeout
        self.then = then
        var program = Child.Program("/bin/sh", ["-c", command])
        program.leads = true
        do throws(LoopFailure) {
            child = try Child.start(on: loop, program) { [weak self] in self?.ended($0) }
        } catch {
            loop.nextTurn { [weak self] in self?.end(error.description) }
            return
        }
        timer = Timer(on: loop) { [weak self] _ in self?.timedOut() }
        timer?.start(after: timeout)
    }

    private func timedOut() {
        child?.kill(hasTimedOut ? SIGKILL : SIGTERM)
        hasTimedOut = true
        timer?.start(after: Limits.killAfter)
    }

    private func ended(_ exit: Child.Exit) {
        if hasTimedOut { return end("timed out after \(timeout.nanoseconds / 1_000_000) ms") }
        switch exit {
        case .status(0): end(nil)
        case .status(let code): end("exited with code \(code)")
        case .signal(let number): end("killed by signal \(number)")
        }
    }

    private func end(_ why: String?) {
        timer?.close()
        child = nil
        then?(why)
        then = nil
    }

    /// Terminates the command without calling `then`.
    func cancel() {
        then = nil
        timer?.close()
        child?.kill(SIGTERM)
    }
}
