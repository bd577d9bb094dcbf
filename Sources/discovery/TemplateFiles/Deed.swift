internal import Base
internal import EventLoop
internal import Glibc

/// One run of a command, which ends in time, one way or the other.
final class Deed {
    private var child: Child?
    private var timer: Timer?
    private var isLate = false
    private let timeout: Instant.Span
    private var then: ((String?) -> Void)?

    /// `then` gets why it was not well, or nil.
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
        timer = Timer(on: loop) { [weak self] _ in self?.late() }
        timer?.start(after: timeout)
    }

    private func late() {
        child?.kill(isLate ? SIGKILL : SIGTERM)
        isLate = true
        timer?.start(after: Limits.killAfter)
    }

    private func ended(_ exit: Child.Exit) {
        if isLate { return end("it took longer than \(timeout.nanoseconds / 1_000_000) ms") }
        switch exit {
        case .status(0): end(nil)
        case .status(let code): end("it ended with code \(code)")
        case .signal(let number): end("it was ended by signal \(number)")
        }
    }

    private func end(_ why: String?) {
        timer?.close()
        child = nil
        then?(why)
        then = nil
    }

    /// Nobody waits for it any more.
    func cancel() {
        then = nil
        timer?.close()
        child?.kill(SIGTERM)
    }
}
