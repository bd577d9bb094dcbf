internal import Base
internal import CloudConfig
internal import Daemon
internal import EventLoop
internal import Glibc

/// `martlet-provision boot`: runs `Provisioner.boot` and reports to systemd, the journal and the
/// console.
package enum BootRun {
    /// After this one, systemd starts the boot unit again. It is EX_TEMPFAIL of sysexits.h.
    private static let retryCode: Int32 = 75

    /// Returns the exit code.
    package static func perform() -> Int32 {
        let log = Log(program: "martlet-provision")
        let notify = Notify()
        let provisioner: Provisioner
        do throws(Diagnostic) {
            provisioner = try Provisioner(root: nil, on: Loop())
        } catch {
            log.error(error.message)
            return 1
        }
        // Unit jobs can take long, so what precedes them is reported at once.
        var reported = Provisioner.Outcome()
        let (source, outcome) = provisioner.boot { event in
            switch event {
            case .ready(let outcome):
                notify.ready("starting the units of the cloud-config")
                report(outcome, after: reported, log, toConsole: notify.isWanted)
                reported = outcome
            case .waiting(let reason):
                log.notice(reason)
                notify.status(reason)
                if notify.isWanted { console([reason]) }
            }
        }
        report(outcome, after: reported, log, toConsole: notify.isWanted)
        let summary = summary(outcome, source: source)
        if outcome.hasFailed { log.error(summary) } else { log.info(summary) }
        notify.status(summary)
        return outcome.isRetryable ? retryCode : outcome.hasFailed ? 1 : 0
    }

    /// `martlet-provision network`.
    package static func prepareNetwork() throws {
        let outcome = try Provisioner(root: nil, on: Loop()).prepareNetwork()
        report(
            outcome, after: Provisioner.Outcome(), Log(program: "martlet-provision"),
            toConsole: false)
    }

    private static func report(
        _ outcome: Provisioner.Outcome, after reported: Provisioner.Outcome, _ log: Log,
        toConsole: Bool
    ) {
        for change in outcome.changes.dropFirst(reported.changes.count) { log.info(change) }
        let diagnostics = outcome.diagnostics.dropFirst(reported.diagnostics.count)
        for warning in diagnostics where warning.kind != .error {
            log.warning(warning.description)
        }
        let errors = diagnostics.filter { $0.kind == .error }.map(\.description)
        for error in errors { log.error(error) }
        guard toConsole, !errors.isEmpty else { return }
        console(["provisioning failed; see 'martlet provision status'"] + errors)
    }

    private static func summary(_ outcome: Provisioner.Outcome, source: String) -> String {
        let origin = source == "none" ? nil : source
        guard let error = outcome.diagnostics.first(where: { $0.kind == .error }) else {
            return origin.map { "applied the cloud-config (\($0))" } ?? "no cloud-config"
        }
        return "provisioning failed\(origin.map { " (\($0))" } ?? ""): \(error)"
            + (outcome.isRetryable ? "; retrying" : "")
    }

    /// Never blocks: a serial console may have nobody at its other end.
    static func console(_ lines: [String]) {
        let flags = O_WRONLY | O_APPEND | O_NOCTTY | O_NONBLOCK
        let text = lines.map { "martlet-provision: \(TerminalText.escape($0))\n" }.joined()
        try? FileDescriptor(opening: "/dev/console", flags).writeAll(Array(text.utf8))
    }
}
