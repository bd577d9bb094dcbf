internal import Base
internal import CloudConfig
internal import Daemon
internal import DataSources
internal import EventLoop
internal import NetworkModel
internal import TLS

/// Makes the running system take up the files that a run has written.
extension Provisioner {
    /// A step that fails stays pending for the next run.
    func followUp(_ change: PlannedChange, _ run: ProvisionRun) throws(Diagnostic) {
        inventory.pending = run.followUps(inventory.pending, for: change, release: try release())
        for step in inventory.pending {
            try attempt(isOptional: change.isRestoring || step.isOptional) {
                () throws(Diagnostic) in
                try perform(step, waits: run.mode == .manual)
                inventory.pending.removeAll { $0 == step }
            }
        }
    }

    private func release() throws(Diagnostic) -> String {
        Provisioner.value(of: "VERSION_ID", in: try tree.text("/usr/lib/os-release")) ?? ""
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
        case .updateCertificates: try updateCertificates()
        case .restart(let unit): try restartDaemon(unit, waits: waits)
        }
    }

    /// `--fresh` would first delete the links to all public CAs, which a full disk then leaves deleted.
    /// Without it, only a certificate that has no link is hashed again.
    private func updateCertificates() throws(Diagnostic) {
        try requireIntactCertificates()
        let stale = ["(", "-xtype", "l", "-o", "-lname", Paths.trustedCertificates + "/*", ")"]
        for words in [
            ["find", "/etc/ssl/certs"] + stale + ["-delete"], ["update-ca-certificates"],
        ] {
            try Subprocess(words, on: loop).check("update the CA certificates")
        }
        inventory.certificateRelease = try release()
    }

    /// With one damaged certificate in its bundle, OpenSSL would trust no CA at all.
    private func requireIntactCertificates() throws(Diagnostic) {
        for name in try tree.names(in: Paths.trustedCertificates) where name.hasSuffix(".crt") {
            let path = "\(Paths.trustedCertificates)/\(name)"
            let pem = try tree.read(path) ?? []
            do { _ = try Certificate.all(pem: pem.span, limit: .max) } catch {
                guard case .badCertificate = error else { continue }
                throw Diagnostic(
                    .error, "the CA certificates are not updated: \(quoted(path)) is damaged")
            }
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
    func startDaemons(after change: PlannedChange, _ run: ProvisionRun) throws(Diagnostic) {
        guard change.runsDaemons || change.hasStoppedDaemons else { return }
        if run.restartsJoin(for: change) {
            try systemctl.run(["restart", "--no-block"], [Systemctl.joinService])
                .check("restart '\(Systemctl.joinService)'")
            outcome.noteRestart(of: Systemctl.joinService)
        }
        if run.mode == .manual, outcome.changes.isEmpty, try systemctl.isRunning(Systemctl.target) {
            return
        }
        try systemctl.run(["start", "--no-block"], [Systemctl.target, Systemctl.allDaemons]).check(
            "start '\(Systemctl.target)'")
    }
}
