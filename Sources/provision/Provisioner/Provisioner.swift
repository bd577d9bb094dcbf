/// Applies a cloud-config to this machine or to a directory tree.
///
/// `apply` serves `martlet provision apply` and `boot` serves `martlet-provision boot`. Both read
/// facts, let `CloudConfig` plan, compare the plan with the disk (`FileTree`), write what differs,
/// and then ask systemd for unit jobs (`Systemctl`). `BootSequence` and `ProvisionRun` choose the steps.
///
/// Invariants:
/// - Nothing is written unless the text is valid, the plan has no error and every path is usable.
///   SSH keys are added even then, and at boot network files precede the wait for an address.
/// - Only what the `Inventory` lists as ours is removed, and only if nobody has changed it.
/// - A file is replaced by a rename, with its final owner and mode. No path leaves the tree.
/// - A run that is killed is completed by the next run with the same text.
/// - No unit job is awaited while the lock is held or before the boot unit reports readiness, so a
///   unit may depend on the daemons, on the cluster or on the boot unit.
///
/// Imports: `CloudConfig`, `PlatformData`, `DataSources`, `Daemon`, `EventLoop`, `Join`, `TLS`, `Base`, the C library.
/// Never: the store.
package import Base
package import CloudConfig
package import Daemon
package import EventLoop
internal import Glibc
package import PlatformData

package final class Provisioner {
    /// The result of a run.
    package struct Outcome: Sendable {
        package var diagnostics: [Diagnostic] = []
        /// What was done, such as `write /etc/motd`.
        package var changes: [String] = []
        /// The text itself has an error.
        package var isInvalid = false
        /// A disk, a tool or a server has failed, so another attempt may succeed.
        var isRetryable = false
        /// The daemons that were restarted for their settings.
        package var restartedDaemons: [String] = []
        /// Of a trial: the generation that was in force before it.
        package var previousGeneration: Int?

        package var hasFailed: Bool { diagnostics.contains { $0.kind == .error } }

        package init(diagnostics: [Diagnostic] = []) { self.diagnostics = diagnostics }

        mutating func noteRestart(of daemon: String) {
            changes.append("restart \(daemon)")
            if daemon != Inventory.dockerAPI { restartedDaemons.append(daemon) }
        }

        mutating func note(_ new: [Diagnostic]) {
            diagnostics += new.filter { !diagnostics.contains($0) }
        }

        mutating func noteFault(_ error: Diagnostic) {
            note([error])
            isRetryable = true
        }
    }

    static let emptyText = Array("#cloud-config\n".utf8)
    static var now: String { UTC.text(seconds: Loop.wallClock.nanoseconds / 1_000_000_000) }

    let tree: FileTree
    /// False for a directory tree, where nothing is started.
    let isLive: Bool
    let loop: Loop
    let systemctl: Systemctl
    let records: Records
    /// With these, a cloud-config is invalid if a daemon would refuse its settings.
    package var parsers: DaemonParsers?
    var outcome = Outcome()
    /// The state as this run has changed it, and as it is on disk.
    var state = ProvisionState(source: "none", time: "", result: .applying)
    var inventory = Inventory()
    var history = History()
    var metadata: Metadata?
    var importedKeys: [String: [String]] = [:]
    /// This run is a trial, or the plan or the revert of one.
    var isTrial = false
    /// Those of the generation that this run returns to.
    var restoredStoreOptions: [String]?
    var restoredNetworkSettings: [String]?
    /// The generation that this run has created.
    var addedGeneration: Int?
    private var savedState: ProvisionState?
    /// The previous run may have left systemd without its last changes.
    private(set) var isRecovering = true

    /// With `root`, works on that directory instead of the machine.
    package init(root: String?, on loop: Loop) throws(Diagnostic) {
        tree = try FileTree(root ?? "/")
        isLive = root == nil
        self.loop = loop
        systemctl = Systemctl(root: isLive ? nil : tree.path, loop: loop)
        records = Records(tree: tree)
    }

    /// Applies the user data and waits up to `timeout` for its unit jobs. A trial is reverted by the
    /// next boot unless `confirmTrial` follows. `generation` is the number that the text has already.
    package func apply(
        _ data: SourceData, timeout: Instant.Span, asTrial: Bool = false, generation: Int? = nil
    ) -> Outcome {
        do throws(Diagnostic) {
            let text = data.text ?? Provisioner.emptyText
            guard let reading = validate(text) else {
                metadata = data.metadata
                if (try? checkPrivileges()) != nil || !isLive { try addKeys(of: text) }
                return outcome
            }
            if isLive { try checkPrivileges() }
            let lock = try lock()
            try finishReset()
            try loadState()
            adoptNetwork(of: data, .apply)
            try adopt(data.metadata)
            try adoptStoredText()
            if asTrial { history.beginTrial() } else { history.endTrial() }
            (isTrial, outcome.previousGeneration) = (asTrial, history.fallback)
            if asTrial { try records.save(history) }
            let requests = try converge(
                text, reading, source: data.name, mode: .manual, generation: generation)
            if isLive, requests != nil { try records.set(.appliedByHand) }
            lock.release()
            if let requests { try finish(requests, timeout: timeout) }
        } catch {
            outcome.diagnostics.append(error)
            if savedState?.result == .applying { try? saveState(.failed) }
            try? judgeGeneration()
        }
        return outcome
    }

    /// Nil when the text has an error.
    func validate(_ text: [UInt8]) -> Reading? {
        let reading = Validation.read(text, parsers: parsers)
        guard reading.config == nil else { return reading }
        outcome.diagnostics += reading.diagnostics
        outcome.isInvalid = true
        return nil
    }

    func checkPrivileges() throws(Diagnostic) {
        guard geteuid() == 0 else {
            throw Diagnostic(.error, "changing this machine needs root; use sudo, or --root DIR")
        }
        guard tree.exists("/run/systemd/system") else {
            throw Diagnostic(.error, "systemd is not running on this machine; use --root DIR")
        }
    }

    func lock() throws(Diagnostic) -> FileTree.Lock {
        guard isLive else { return try tree.lock(directory: "/") }
        try tree.write(Plan.Entry(path: Records.runtimeDirectory, content: .directory(mode: 0o700)))
        return try tree.lock(directory: Records.runtimeDirectory)
    }

    // MARK: State

    func loadState() throws(Diagnostic) {
        savedState = try records.state(ifDamaged: { outcome.diagnostics.append($0) })
        inventory = try records.inventory(ifDamaged: { outcome.diagnostics.append($0) })
        history = try records.history(ifDamaged: { outcome.diagnostics.append($0) })
        metadata = try records.metadata()
        if inventory.grants == nil { inventory.grants = try presumedGrants() }
        guard let savedState else { return }
        state = savedState
        isRecovering = ![.applied, .starting].contains(state.result)
    }

    private func presumedGrants() throws(Diagnostic) -> Grants {
        guard !inventory.users.isEmpty, let text = try records.text(.applied) else {
            return Grants()
        }
        return Grants(presumedFrom: Validation.read(text).draft.users, try facts().accounts)
    }

    /// Later runs use it too, until a source has other metadata.
    func adopt(_ new: Metadata?) throws(Diagnostic) {
        guard let new = new?.replacing(metadata) else { return }
        metadata = new
        try records.save(new)
    }

    /// Writes the state unless only its time would change.
    func saveState(_ result: ProvisionState.Result) throws(Diagnostic) {
        state.result = result
        state.diagnostics = outcome.diagnostics
        guard state != savedState else { return }
        state.time = Provisioner.now
        try records.save(state)
        savedState = state
    }

    // MARK: Unit jobs

    /// Runs the unit jobs and records the result. The lock must not be held.
    func finish(_ requests: UnitRequests, timeout: Instant.Span) throws(Diagnostic) {
        let report = UnitJobs(systemctl: systemctl, timeout: timeout) {
            !self.tree.exists(Paths.joinSettings)
                || self.tree.exists(Paths.clusterSettings)
                    && (try? self.joinState())?.state != "joining"
        }.run(requests)
        outcome.changes += report.changes
        outcome.diagnostics += report.diagnostics
        let lock = try lock()
        defer { lock.release() }
        // Another run may have replaced the cloud-config in the meantime; its result counts.
        guard try records.state(ifDamaged: { _ in }) == savedState else { return }
        if !requests.units.isEmpty {
            var log = try records.commandLog()
            for unit in requests.units where !report.failed.contains(unit.name) { log.record(unit) }
            try records.save(log)
        }
        try judgeGeneration()
        try saveState(outcome.hasFailed ? .failed : isLive ? .applied : .written)
    }
}
