internal import CloudConfig
internal import ClusterModel
internal import Daemon
internal import DataSources

/// Changes the part that a machine plays in its cluster. The join daemon carries the change out.
extension Provisioner {
    /// Makes a worker a member, with the cluster section of `text`. Its units keep running.
    package func promote(with text: [UInt8]) -> Outcome {
        changeRole("become a member") { () throws(Diagnostic) in
            guard let cluster = validate(text)?.config?.cluster, cluster.role == .member else {
                throw Diagnostic(.error, "the cloud-config does not describe a member")
            }
            let machine = try facts()
            let present = (machine.caCertificate ?? []).filter { $0 > 0x20 }
            guard machine.hasJoined, cluster.caCertificate?.bytes.filter({ $0 > 0x20 }) == present
            else {
                throw Diagnostic(
                    .error, "the cloud-config has another CA, or a rotation is under way")
            }
            guard machine.clusterRole == .worker else { return }
            guard !tree.exists(Paths.behindNAT) else {
                throw Diagnostic(.error, "it is behind NAT, where the other members cannot call it")
            }
            // The settings come last, and the marker has no effect without them.
            let marker = Plan.Entry(
                path: Paths.promotion, content: .file(Array("begun\n".utf8), mode: 0o644))
            for entry in [marker] + Plan.entries(of: cluster) { try tree.write(entry) }
        }
    }

    private func changeRole(_ what: String, _ write: () throws(Diagnostic) -> Void) -> Outcome {
        do throws(Diagnostic) {
            try checkPrivileges()
            let lock = try lock()
            defer { lock.release() }
            try write()
            try systemctl.run(["restart", "--no-block"], [Systemctl.joinService])
                .check("restart '\(Systemctl.joinService)'")
            outcome.changes.append(what)
        } catch {
            outcome.diagnostics.append(error)
        }
        return outcome
    }
}
