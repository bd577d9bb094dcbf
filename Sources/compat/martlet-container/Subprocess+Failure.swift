import Base
import Compat
import Containers
import Daemon
import EventLoop

/// Runs programs in the foreground. One that cannot start is a `Failure` with docker's exit code.
extension Subprocess {
    static func run(_ words: [String]) throws(Failure) -> Int32 {
        try foreground(words).requireExitCode()
    }

    /// Runs a program, and returns its standard output. With `isQuiet`, its errors are discarded.
    static func capture(
        _ words: [String], isQuiet: Bool = false, everySecond: ((Child) -> Void)? = nil
    ) throws(Failure) -> (code: Int32, output: String) {
        let done = foreground(
            words, output: .piped, errors: isQuiet ? .nothing : .ours, everySecond: everySecond)
        let output = done.output.hasSuffix("\n") ? String(done.output.dropLast()) : done.output
        return (try done.requireExitCode(), output)
    }

    /// Returns the output of a program that must succeed; it has printed its own error if not.
    @discardableResult
    static func output(of words: [String]) throws(Failure) -> String {
        let done = try capture(words)
        guard done.code == 0 else { throw Failure("") }
        return done.output
    }

    /// Runs a probe in the background. `then` gets nil for success, or the reason for the failure.
    static func probe(
        _ command: [String], timeout: Instant.Span, on loop: Loop, then: @escaping (String?) -> Void
    ) {
        let seconds = Double(timeout.nanoseconds) / 1e9
        // On SIGTERM the runtime passes the signal to the command; SIGKILL would leave it running.
        let words = ["timeout", "--kill-after=1", "\(seconds)"] + command
        let limit = Instant.Span(nanoseconds: timeout.nanoseconds + 2_000_000_000)
        start(words, timeout: limit, on: loop) { done in
            let reason =
                [124, 137, nil].contains(done.status)
                ? "timed out"
                : done.errors.hasPrefix("'timeout'") ? "exit code \(done.status ?? 0)" : done.errors
            // Checks such as pg_isready give their reason on standard output.
            let said = done.output.split(whereSeparator: \.isNewline).last.map {
                ": " + ContainerFailure.shortened($0)
            }
            then(done.status == 0 ? nil : reason + (said ?? ""))
        }
    }

    private func requireExitCode() throws(Failure) -> Int32 {
        guard let exitCode else { throw Failure(errors, exitCode: 125) }
        return exitCode
    }
}
