internal import Base
internal import CloudConfig
internal import Daemon
internal import DataSources
internal import EventLoop
internal import NetworkModel

/// Makes the running system take up the files that a run has written.
extension Provisioner {
    func followUp(_ change: Change, _ mode: Mode, wasActive: Bool) throws(Diagnostic) {
        let isRepeating = isRecovering && mode == .manual
        if isLive {
            var steps = inventory.pending
            if isRepeating || change.newName != nil, !steps.contains(.reloadSystemd) {
                steps.insert(.reloadSystemd, at: 0)
            }
            // The bundle in /etc would otherwise keep the public CAs of an earlier release.
            if mode != .manual, change.plan.entries.contains(where: \.isTrustedCertificate),
                !steps.contains(.updateCertificates)
            {
                steps.append(.updateCertificates)
            }
            for step in steps { try perform(step, waits: mode == .manual) }
        }
        inventory.pending = []
        var released: [String] = []
        if !change.isRestoring {
            released = inventory.didApply(change.plan)
            inventory.users = change.config.users.map(\.name)
            inventory.grants?.didApply(change.config.users)
        }
        try records.save(inventory)
        for path in released { try records.removeOriginal(of: path) }
        guard change.runsDaemons || wasActive else { return }
        let isJoinChanged = change.writes.contains(where: \.isJoinSetting) || isRepeating
        try startDaemons(restartsJoin: change.joinsCluster && isJoinChanged, mode: mode)
    }

    func perform(_ step: Inventory.Step, waits: Bool) throws(Diagnostic) {
        switch step {
        case .reloadSystemd: try systemctl.run(["daemon-reload"]).check("reload systemd")
        case .reloadNetwork:
            let network = "systemd-networkd.service"
            guard try systemctl.isRunning(network) else {
                let message =
                    "the network files have no effect yet, because \(network) is not running"
                return outcome.diagnostics.append(Diagnostic(.warning, message))
            }
            try systemctl.run(["reload-or-restart"], [network]).check("reload '\(network)'")
        case .updateCertificates:
            try Subprocess(["update-ca-certificates", "--fresh"], on: loop).check(
                "update the CA certificates")
        case .restart(let unit): try restartDaemon(unit, waits: waits)
        }
    }

    /// Also one that has failed, which its previous settings may have caused.
    private func restartDaemon(_ unit: String, waits: Bool) throws(Diagnostic) {
        let block = try systemctl.properties(["ActiveState"], of: [unit])[0]
        // The network's daemon is inactive only for want of its settings.
        let isTurnedOn = unit == ContainerNetwork.unit && tree.exists(ContainerNetwork.configFile)
        guard isTurnedOn || Provisioner.value(of: "ActiveState", in: block) != "inactive" else {
            return
        }
        let began = Loop.wallClock.nanoseconds
        let done = systemctl.run(
            ["restart"] + (waits ? [] : ["--no-block"]), [unit], timeout: Limits.jobs)
        guard done.status != 0 else { return outcome.noteRestart(of: unit) }
        let detail = lastError(of: unit, since: began)
        outcome.diagnostics.append(
            Diagnostic(.error, "\(unit) does not start with these settings: \(detail)"))
    }

    /// Never waits: the daemons are ready only when enough other machines are up.
    private func startDaemons(restartsJoin: Bool, mode: Mode) throws(Diagnostic) {
        if restartsJoin {
            try systemctl.run(["restart", "--no-block"], [Systemctl.joinService])
                .check("restart '\(Systemctl.joinService)'")
            outcome.noteRestart(of: Systemctl.joinService)
        }
        if mode == .manual, outcome.changes.isEmpty, try systemctl.isRunning(Systemctl.target) {
            return
        }
        try systemctl.run(["start", "--no-block"], [Systemctl.target, Systemctl.allDaemons]).check(
            "start '\(Systemctl.target)'")
    }
}
