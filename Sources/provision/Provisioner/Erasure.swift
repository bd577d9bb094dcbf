internal import CloudConfig
internal import ClusterModel
internal import Daemon
internal import DataSources
internal import NetworkModel
internal import Volumes
internal import Wire

/// What a machine that retires takes off its disk. It can still be reached over SSH, and reset.
extension Provisioner {
    /// Their files are overwritten, because they have keys or the store's content.
    private static let secretPaths =
        [Paths.joinSettings, ContainerNetwork.keyFile, IngressHost.stateFolder]
        + ["ca", "next", "machine"].map { "/etc/martlet/pki/\($0).key" }
        + ["store", "keys", "backups", "patch", "requests"].map { "/var/lib/martlet/" + $0 }
        + [
            "user-data", "custom-data", "applied-config", "boot-config", "generations", "scripts",
            "recovery",
        ]
        .map { "\(Records.directory)/\($0)" }

    /// It has the assignments, the units' variables and the layers of images.
    private static let scheduler = "/var/lib/martlet/scheduler"
    /// The user data of `cluster create`. The files beside it have the machine's network.
    private static let seed = "/var/lib/cloud/seed/nocloud/user-data"

    var isRetired: Bool {
        (try? tree.text(RemovedMachine.marker)).map { Array($0.utf8) } == RemovedMachine.retired
    }

    /// Stops the cluster's daemons and units, also for later boots, and erases.
    package func retire() -> Outcome {
        do throws(Diagnostic) {
            try checkPrivileges()
            let lock = try lock()
            defer { lock.release() }
            try tree.write(
                Plan.Entry(
                    path: RemovedMachine.marker, content: .file(RemovedMachine.retired, mode: 0o644)
                ))
            try erase()
        } catch {
            outcome.diagnostics.append(error)
        }
        return outcome
    }

    /// It can be repeated. The lock must be held.
    func erase() throws(Diagnostic) {
        try systemctl.stopDaemons(hostName: try facts().hostName)
        try systemctl.stopScheduledUnits()
        // The generations of volumes stay for as long as a volume does.
        let saved = try tree.names(in: Provisioner.scheduler).filter { $0 != ".volumes" }
        let hasSeed = tree.exists(Provisioner.seed)
        let secrets =
            (Provisioner.secretPaths + [Provisioner.seed] + privateFiles
            + saved.map { "\(Provisioner.scheduler)/\($0)" }).filter(tree.exists)
        if !secrets.isEmpty {
            let shred = [
                "-xdev", "-type", "f", "-exec", "shred", "--iterations=1", "--force", "--", "{}",
                "+",
            ]
            try Subprocess(["find"] + secrets + shred, timeout: Limits.erasure, on: loop)
                .check("overwrite the machine's keys")
        }
        let paths = secrets + VolumeName.copiesFolders
        try Subprocess(
            ["rm", "-rf", "--one-file-system", "--"] + paths, timeout: Limits.erasure, on: loop
        )
        .check("delete the machine's data")
        if hasSeed {
            try tree.write(
                Plan.Entry(
                    path: Provisioner.seed, content: .file(Provisioner.emptyText, mode: 0o600)))
        }
        // Pushed images have the projects' code and files. On Debian, podman has the host's own too.
        if records.has(.booted) {
            _ = Subprocess(
                ["podman", "image", "prune", "--all", "--force"], timeout: Limits.erasure, on: loop)
        }
        try tree.exists(ContainerNetwork.bootFirewall) ? deleteJournal() : releaseHost()
        try Subprocess(
            ["sync", "--file-system", "/etc", Records.directory], timeout: Limits.erasure, on: loop
        )
        .check("sync the disk")
        // Not every disk can discard.
        _ = Subprocess(["fstrim", "/var"], timeout: Limits.erasure, on: loop)
        outcome.changes.append(RemovedMachine.erasure)
    }

    /// A host with the package gets back podman's default network, and loses the cluster's rules.
    private func releaseHost() throws(Diagnostic) {
        guard tree.exists(ContainerNetwork.subnetFile) else { return }
        let tables = [
            ContainerNetwork.servicesTable, ContainerNetwork.firewallTable,
            ContainerNetwork.isolationTable, ContainerNetwork.bridgeTable,
        ]
        for words in [
            ["nft", tables.map { "add table \($0); delete table \($0)" }.joined(separator: "; ")],
            ["rm", "-f", ContainerNetwork.podmanSettings, ContainerNetwork.subnetFile],
        ] {
            try Subprocess(words, timeout: Limits.erasure, on: loop)
                .check("remove the container network")
        }
    }

    /// It has the applications' output, and command lines with their variables. Only the image's is ours.
    private func deleteJournal() throws(Diagnostic) {
        let sorter = ["martlet-logs.path", "martlet-logs.service"]
        for words in [
            ["systemctl", "stop"] + sorter, ["journalctl", "--rotate"],
            [
                "find", "/var/log", "-path", "/var/log/journal/*", "-type", "f", "!", "-name",
                "system.journal", "-delete",
            ],
            ["systemctl", "start", sorter[0]],
        ] {
            try Subprocess(words, timeout: Limits.erasure, on: loop).check("delete the journal")
        }
    }

    /// What the cloud-config has created, and not everybody may read.
    private var privateFiles: [String] {
        let files = ((try? records.inventory(ifDamaged: { _ in })) ?? Inventory()).files
        return files.filter { path, record in
            guard record.original == nil || record.original?.content == .absent,
                case .file(_, let mode)? = (try? tree.entry(at: path))?.content
            else { return false }
            return mode & 0o004 == 0
        }.keys.sorted()
    }
}
