package import CloudConfig
internal import Daemon

/// What `martlet provision status` shows.
extension Provisioner {
    /// The report of the join daemon.
    package struct JoinState: Equatable, Sendable {
        /// `joining`, `joined` or `refused`; `pending` before the daemon's first report.
        package var state: String
        package var message: String?
    }

    /// Nil when no cloud-config was ever applied.
    package func lastRun() throws(Diagnostic) -> ProvisionState? {
        var damage: Diagnostic?
        let state = try records.state(ifDamaged: { damage = $0 })
        if let damage { throw damage }
        return state
    }

    /// Nil when the machine is not configured to join a cluster.
    package func joinState() throws(Diagnostic) -> JoinState? {
        let path = Records.directory + "/join"
        guard let bytes = try tree.read(path) else {
            return tree.exists(Paths.joinSettings) ? JoinState(state: "pending") : nil
        }
        do throws(ConfigFile.Faults) {
            let keys = ["version", "state", "message"].map { ConfigFile.Key($0) }
            let file = try ConfigFile(bytes.span, file: tree.outside(path), keys: keys)
            return JoinState(
                state: file["state"]?.value ?? "pending", message: file["message"]?.value)
        } catch {
            throw Diagnostic(.error, "cannot read the join state: \(error)")
        }
    }
}
