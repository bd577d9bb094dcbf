package import CloudConfig
internal import Daemon
internal import DataSources
internal import NetworkModel

/// `martlet machine reset`: returns the machine to the state before its first provisioning, or makes
/// the copy of a disk a new machine.
extension Provisioner {
    /// Exists until a reset is complete, so that the next run can finish it.
    private static let resetMarker = Records.directory + "/reset"
    /// What the cloud-config says about the cluster.
    private static let joinFiles = [
        Paths.joinSettings, Paths.caCertificate, Paths.caKey, Paths.trust, Paths.selfFounded,
        Systemctl.targetLink,
        "/etc/martlet/pki/next.key", "/etc/martlet/pki/ca.crt.denied", ContainerNetwork.configFile,
    ]
    /// What the machine got by joining it.
    private static let identityFiles =
        [Paths.clusterSettings, Records.directory + "/join", Records.directory + "/removed"]
        + ["worker", "pki/machine.crt", "pki/machine.key"].map { "/etc/martlet/" + $0 }
        + ["store", "keys", "requests"].map { "/var/lib/martlet/" + $0 }
        + [ContainerNetwork.keyFile, ContainerNetwork.subnetFile, ContainerNetwork.recordsFile]
        + [ContainerNetwork.lastSubnetFile, IngressHost.stateFolder]
        + [ContainerNetwork.firewallFile, ContainerNetwork.isolatedFile]
    /// The boot's own source stays, and so do the SSH keys, the users and the applications' data.
    private static let keptRecords = [
        "user-data", "custom-data", "source", "platform-network", "reset", lastCluster,
    ]
    /// The join daemon's record, by which the machine returns to its cluster.
    private static let lastCluster = "last-cluster"

    /// With `newName`, the machine also gets a new ID, and its volumes are set aside. Only if it
    /// `forgetsCluster` may it found or join another cluster with the same CA.
    package func reset(reboots: Bool, newName: String? = nil, forgetsCluster: Bool = false)
        -> Outcome
    {
        do throws(Diagnostic) {
            try checkPrivileges()
            let begun = NewIdentity(marker: try tree.text(Provisioner.resetMarker))
            let identity = try newName.map { (name) throws(Diagnostic) in
                if let begun, begun.name == name { return begun }
                return try NewIdentity(name: name, formerName: ThisMachine.name)
            }
            let marker = Array((identity?.marker ?? "").utf8)
            let lock = try lock()
            defer { lock.release() }
            try tree.write(
                Plan.Entry(path: Provisioner.resetMarker, content: .file(marker, mode: 0o600)))
            try finishReset()
            if forgetsCluster {
                let path = "\(Records.directory)/\(Provisioner.lastCluster)"
                try tree.write(Plan.Entry(path: path, content: .absent))
            }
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
        let identity = NewIdentity(marker: try tree.text(Provisioner.resetMarker))
        try systemctl.stopDaemons(hostName: try facts().hostName)
        try systemctl.stopScheduledUnits()
        if let identity { try setVolumesAside(identity) }
        // A copy keeps its cloud-config, and joins with it.
        let keepsConfig = identity != nil && tree.exists(Paths.joinSettings)
        let configs = try tree.names(in: "/etc/martlet/store").map { "/etc/martlet/store/" + $0 }
        var paths = try Provisioner.identityFiles + configs + (keepsConfig ? [] : undoConfig())
        // The generations of volumes stay for as long as the volumes do.
        let scheduler = "/var/lib/martlet/scheduler"
        paths += try tree.names(in: scheduler).filter { $0 != ".volumes" || identity != nil }
            .map { "\(scheduler)/\($0)" }
        if let identity {
            // Without its key but with the original's name, a member could join in the original's place.
            try assume(identity)
        } else if records.has(.booted) {
            // Where the boot provisions the machine, it also names it.
            paths.append(Paths.hostName)
        }
        try Subprocess(["rm", "-rf", "--one-file-system", "--"] + paths, on: loop).check(
            "delete the machine's data")
        try Subprocess(["sync", "--file-system", "/etc", Records.directory], on: loop).check(
            "sync the disk")
        try tree.write(Plan.Entry(path: Provisioner.resetMarker, content: .absent))
        inventory = Inventory()
        try perform(.reloadSystemd, waits: true)
        outcome.changes.append("reset this machine")
    }

    /// Removes the cloud-config's units and files. Returns the paths that remain to be deleted.
    private func undoConfig() throws(Diagnostic) -> [String] {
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
        let records = try tree.names(in: Records.directory).filter {
            !Provisioner.keptRecords.contains($0)
        }
        return Provisioner.joinFiles + records.map { "\(Records.directory)/\($0)" }
            + [Records.commandFile]
    }
}
