internal import CloudConfig
internal import Daemon
internal import EventLoop
internal import Glibc

/// `martlet-provision boot`: runs `Provisioner.boot` and reports to systemd, the journal and the
/// console.
package enum BootRun {
    /// Whether it succeeded.
    package static func perform() -> Bool {
        let log = Log(program: "martlet-provision")
        let notify = Notify()
        let provisioner: Provisioner
        do throws(Diagnostic) {
            provisioner = try Provisioner(root: nil, on: Loop())
        } catch {
            log.error(error.message)
            return false
        }
        let (source, outcome) = provisioner.boot { event in
            switch event {
            case .ready: notify.ready("starting the units of the cloud-config")
            case .waiting(let reason):
                log.notice(reason)
                notify.status(reason)
                if notify.isWanted { console([reason]) }
            }
        }
        report(outcome, source: source, log, notify)
        return !outcome.hasFailed
    }

    private static func report(
        _ outcome: Provisioner.Outcome, source: String, _ log: Log, _ notify: Notify
    ) {
        for change in outcome.changes { log.info(change) }
        for warning in outcome.diagnostics where warning.kind == .warning {
            log.warning(warning.description)
        }
        let errors = outcome.diagnostics.filter { $0.kind == .error }.map(\.description)
        guard let first = errors.first else {
            let summary =
                source == "none" ? "no cloud-config" : "applied the cloud-config from \(source)"
            log.info(summary)
            return notify.status(summary)
        }
        let summary = "provisioning failed" + (source == "none" ? "" : " (\(source))")
        for line in [summary] + errors { log.error(line) }
        notify.status("\(summary): \(first)")
        if notify.isWanted { console([summary] + errors) }
    }

    /// Never blocks: a serial console may have nobody at its other end.
    private static func console(_ lines: [String]) {
        let raw = unsafe open(
            "/dev/console", O_WRONLY | O_APPEND | O_NOCTTY | O_NONBLOCK | O_CLOEXEC)
        guard raw >= 0 else { return }
        let text = lines.map { "martlet-provision: \($0)\n" }.joined()
        try? Descriptor(raw).writeAll(Array(text.utf8))
    }
}
