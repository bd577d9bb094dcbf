internal import Base
package import CloudConfig
internal import Daemon
internal import EventLoop
internal import NetworkModel

/// A daemon of this machine that has ended with an error, and is not running again.
package struct FailedDaemon: Equatable, Sendable {
    package var unit: String
    /// False if systemd has given up, as it does after a usage error.
    package var isRestarting: Bool
    package var message: String
}

extension Provisioner {
    /// Empty for a directory tree, and where systemd does not run.
    package func failedDaemons() throws(Diagnostic) -> [FailedDaemon] {
        guard isLive, tree.exists("/run/systemd/system") else { return [] }
        let host = ThisMachine.name
        let units =
            (Names.isHostName(host) ? [Provisioner.storeUnit(of: host)] : [])
            + ConfiguredDaemon.allCases.map(\.unit) + [
                ContainerNetwork.unit, Systemctl.joinService,
            ]
        let blocks = try systemctl.properties(
            ["ActiveState", "SubState", "Result", "ExecMainStatus", "StatusText"], of: units)
        return zip(units, blocks).compactMap(FailedDaemon.init)
    }

    /// Waits until these daemons run and report no failure to systemd. Throws the reason of one that
    /// does not.
    package func awaitHealth(of units: [String]) throws(Diagnostic) {
        guard !units.isEmpty else { return }
        let (began, deadline) = (Loop.wallClock.nanoseconds, Loop.clock + Limits.daemonHealth)
        while true {
            let blocks = try systemctl.properties(
                ["ActiveState", "Job", "StatusErrno", "StatusText"], of: units)
            let unhealthy = zip(units, blocks).first { _, block in
                Provisioner.value(of: "ActiveState", in: block) != "active"
                    || Provisioner.value(of: "Job", in: block) != nil
                    || Provisioner.reportedFailure(in: block) != nil
            }
            guard let unit = unhealthy?.0 else { return }
            guard Loop.clock < deadline else {
                let detail = lastError(of: unit, since: began)
                throw Diagnostic(.error, "\(unit) is not healthy with these settings: \(detail)")
            }
            _ = loop.run(for: Limits.healthPoll) { false }
        }
    }

    /// The failure that a daemon has reported to systemd, or else the last error that it has logged.
    /// `since` is in nanoseconds since 1970.
    func lastError(of unit: String, since: UInt64) -> String {
        let block = try? systemctl.properties(["StatusErrno", "StatusText"], of: [unit])[0]
        if let failure = block.flatMap(Provisioner.reportedFailure) { return failure }
        _ = Subprocess(["journalctl", "--sync"], on: loop)
        // The journal cannot always tell the unit of a process that has ended at once.
        let program = unit.prefix { $0 != "@" && $0 != "." }
        let log = Subprocess(
            ["journalctl", "--quiet", "--output=cat", "--priority=err", "--identifier=\(program)"]
                + ["--since=@\(since / 1_000)us"],
            on: loop)
        return log.output.split(separator: "\n").last.map(String.init)
            ?? "see 'journalctl -u \(unit)'"
    }

    private static func reportedFailure(in properties: String) -> String? {
        value(of: "StatusErrno", in: properties) == "0"
            ? nil : value(of: "StatusText", in: properties)
    }
}

extension FailedDaemon {
    /// From the output of `systemctl show`.
    fileprivate init?(unit: String, properties: String) {
        let value = { Provisioner.value(of: $0, in: properties) ?? "" }
        let result = value("Result")
        self.unit = unit
        isRestarting = value("SubState").hasPrefix("auto-restart") && result != "success"
        guard isRestarting || value("ActiveState") == "failed" else { return nil }
        // The status line holds the cause only if the daemon has ended by itself.
        let text = result == "exit-code" ? value("StatusText") : ""
        let end = result == "exit-code" ? "exit status \(value("ExecMainStatus"))" : result
        message = text.isEmpty ? "\(end); see 'journalctl -u \(unit)'" : "\(end): \(text)"
    }
}
