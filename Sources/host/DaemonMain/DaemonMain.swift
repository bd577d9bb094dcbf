/// The common main function of the daemons: from the command line to a running event loop, and back
/// to an exit code.
///
/// A daemon is a `DaemonCommand` that declares its flags and returns a `Service` from `start`.
/// It gets `--version`, `--config`, `--log-level`, `--metrics-address` with `/metrics` and
/// `/health`, `--generate-man-pages`, signal handling, readiness and watchdog notifications,
/// and, with `StoreFlags`, a store client with TLS (`DaemonContext.connect`). martlet-store has
/// its own lifecycle, and uses only parts of this target, such as `MetricsServer`.
///
/// Invariants:
/// - Exit codes: 0 stopped by a signal, 1 could not start or continue, 2 usage error.
/// - A setting on the command line overrides the same setting in the config file.
/// - An unhealthy daemon gives the reason in `/health` and in `systemctl status`.
///
/// Imports: `Daemon`, `Client`, `Roff`, `Prometheus`, `HTTP`, `EventLoop`, `TLS`, `Wire`,
/// `RPC`, `Base`, the argument parser. Never: a subsystem.
package import ArgumentParser
internal import Base
internal import Daemon
internal import Glibc
package import Roff

package enum DaemonMain {
    package static let version = "0.4.0"

    /// Runs `body` and exits with the code that its error stands for.
    package static func exit(
        as command: any ParsableCommand.Type, after body: () throws -> Void
    ) -> Never {
        do {
            try body()
            ProcessExit.now(0)
        } catch {
            let code = command.exitCode(for: error)
            let message = command.fullMessage(for: error)
            if !message.isEmpty { print(message, to: code == .success ? 1 : 2) }
            if code == .validationFailure { leaveStatus(command.message(for: error)) }
            ProcessExit.now(code == .validationFailure ? 2 : code.rawValue)
        }
    }

    /// systemd keeps the reason why a daemon could not start, and shows it in `systemctl status`.
    static func leaveStatus(_ reason: String) {
        let notify = Notify()
        notify.status(reason)
        notify.failing(true)
    }

    /// For `--generate-man-pages`.
    package static func write(_ page: RoffPage, into folder: String, program: String) throws {
        guard let reason = page.write(into: folder) else { return }
        Log(program: program).error(reason)
        throw ExitCode.failure
    }

    private static func print(_ text: String, to descriptor: Int32) {
        let bytes = Array((TerminalText.escape(text, keepingLayout: true) + "\n").utf8)
        unsafe _ = Glibc.write(descriptor, bytes, bytes.count)
    }
}
