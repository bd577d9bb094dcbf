package import CloudConfig
internal import Daemon
internal import DataSources

/// `martlet machine reset`: returns the machine to the state before its first provisioning.
extension Provisioner {
    /// Exists until a reset is complete, so that the next run can finish it.
    private static let resetMarker = Records.directory + "/reset"
    private static let identityFiles =
        [
            Paths.joinSettings, Paths.clusterSettings, Paths.caCertificate, Paths.caKey,
            Paths.trust,
            Systemctl.targetLink,
        ]
        + ["worker", "pki/machine.crt", "pki/machine.key", "pki/next.key", "pki/ca.crt.denied"].map
    { "/etc/martlet/" + $0 }
        + ["store", "keys", "scheduler"].map { "/var/lib/martlet/" + $0 }
    /// The boot's own source stays, and so do the SSH keys, the users and the applications' data.
    private static let keptRecords = ["user-data", "source", "reset"]

    package func reset(reboots: Bool) -> Outcome {
        do throws(Diagnostic) {
            try checkPrivileges()
            let lock = try lock()
            defer { lock.release() }
            try tree.write(
                Plan.Entry(path: Provisioner.resetMarker, content: .file([], mode: 0o600)))
            try finishReset()
            if reboots { try reboot() }
        } catch {
            outcome.diagnostics.append(error)
        }
        return outcome
    }

    /// Returns when systemd has queued the reboot.
    package func reboot() throws(Diagnostic) {
        try systemctl.run(["reboot", "--no-block"]).check("reboot")
    }

    /// Does nothing unless a reset has begun. The lock must be held.
    func finishReset() throws(Diagnostic) {
        guard isLive, tree.exists(Provisioner.resetMarker) else { return }
        try systemctl.stopDaemons(hostName: try facts().hostName)
        inventory = (try? records.inventory(ifDamaged: { _ in })) ?? Inventory()
        if let change = try prepare(
            Provisioner.emptyText, Validation.read(Provisioner.emptyText), .manual)
        {
            try retireUnits(of: change)
            for entry in change.removals { try tree.write(entry) }
            if change.removals.contains(where: \.isTrustedCertificate) {
                try perform(.updateCertificates, waits: true)
            }
        }
        let configs = try tree.names(in: "/etc/martlet/store").map { "/etc/martlet/store/" + $0 }
        let records = try tree.names(in: Records.directory).filter {
            !Provisioner.keptRecords.contains($0)
        }
        // Where the boot provisions the machine, it also names it.
        let name = tree.exists(Provisioner.bootMarker) ? [Paths.hostName] : []
        let paths =
            Provisioner.identityFiles + configs + name
            + records.map { "\(Records.directory)/\($0)" }
            + [Records.commandFile]
        try Subprocess(["rm", "-rf", "--one-file-system", "--"] + paths, on: loop).check(
            "delete the machine's data")
        try Subprocess(["sync", "--file-system", "/etc", Records.directory], on: loop).check(
            "sync the disk")
        try tree.write(Plan.Entry(path: Provisioner.resetMarker, content: .absent))
        inventory = Inventory()
        try perform(.reloadSystemd, waits: true)
        outcome.changes.append("reset this machine")
    }
}
