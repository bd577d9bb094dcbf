internal import Base
internal import CloudConfig
internal import EventLoop
internal import Glibc

/// A program that was run to its end, without a shell.
struct Subprocess {
    /// Nil when it could not start, was killed or timed out.
    private(set) var status: Int32?
    private(set) var output = ""
    /// Its standard error on one line, or why it did not finish.
    private(set) var errors = ""
    private(set) var hasTimedOut = false

    /// Without NOTIFY_SOCKET and the caller's locale.
    private static let environment = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"]

    init(_ words: [String], timeout: Instant.Span = Limits.command, on loop: Loop) {
        let program = Child.Program(
            words[0], Array(words.dropFirst()), environment: Subprocess.environment, output: .piped,
            errors: .piped)
        var exit: Child.Exit?
        let child: Child
        do throws(LoopFailure) {
            child = try Child.start(on: loop, program) { exit = $0 }
        } catch {
            errors = error.description
            return
        }
        let captures = [Capture(child.output), Capture(child.errors)]
        hasTimedOut = !loop.run(for: timeout) { exit != nil && captures.allSatisfy(\.hasEnded) }
        if hasTimedOut {
            child.kill(SIGKILL)
            _ = loop.run(for: Limits.command) { exit != nil }
        }
        output = captures[0].finish()
        errors = captures[1].finish().split(separator: "\n").joined(separator: " ")
        if hasTimedOut {
            errors = "'\(words[0])' did not finish in \(timeout.nanoseconds / 1_000_000_000) s"
        } else if case .status(let code)? = exit {
            status = code
        }
        if errors.isEmpty, status != 0 { errors = "'\(words[0])' failed without a message" }
    }

    /// `action` completes "cannot ...".
    func check(_ action: String, line: Int = 0) throws(Diagnostic) {
        guard status == 0 else {
            throw Diagnostic(.error, line: line, "cannot \(action): \(errors)")
        }
    }
}

/// Collects what a child writes to one pipe.
private final class Capture {
    private let stream: Stream?
    private var bytes: [UInt8] = []
    private(set) var hasEnded = false

    init(_ stream: Stream?) {
        self.stream = stream
        stream?.onRead = { [weak self] piece in
            if let self, bytes.count < Limits.file { bytes += piece.array }
            return piece.count
        }
        stream?.onEnd = { [weak self] _ in self?.hasEnded = true }
        stream?.resumeReading()
    }

    func finish() -> String {
        stream?.close()
        return String(decoding: bytes, as: UTF8.self)
    }
}
