package import CloudConfig
internal import Daemon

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
            (Names.isHostName(host) ? ["martlet-store@\(host).service"] : [])
            + ConfiguredDaemon.allCases.map(\.unit) + [Systemctl.joinService]
        let blocks = try systemctl.properties(
            ["ActiveState", "SubState", "Result", "ExecMainStatus", "StatusText"], of: units)
        return zip(units, blocks).compactMap(FailedDaemon.init)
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
