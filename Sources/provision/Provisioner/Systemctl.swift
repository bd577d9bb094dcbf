internal import CloudConfig
internal import Daemon

/// The requests of provisioning. They go through systemctl(1), which also works on a directory tree
/// and before D-Bus is up.
extension Systemctl {
    static let target = "martlet.target"
    static let joinService = "martlet-provision.service"
    static let bootService = "martlet-provision@boot.service"

    func isRunning(_ unit: String) throws(Diagnostic) -> Bool {
        try Result { () throws(Failure) in try isActive(unit) }.mapError(Diagnostic.init).get()
    }

    /// The wanted properties of each unit, in the order of `units`.
    func properties(_ names: [String], of units: [String]) throws(Diagnostic) -> [String] {
        try Result { () throws(Failure) in try show(names, of: units) }.mapError(Diagnostic.init)
            .get()
    }

    /// `enabled`, `static`, `masked` and so on; empty when it is not known.
    func enablement(_ unit: String) -> String {
        String(run(["is-enabled"], [unit]).output.prefix { $0 != "\n" })
    }

    /// Whether a link was made. systemd must be reloaded afterwards.
    func enable(_ unit: String, isRuntime: Bool = false, line: Int = 0) throws(Diagnostic) -> Bool {
        let done = run(["enable", "--no-reload"] + (isRuntime ? ["--runtime"] : []), [unit])
        try done.check("enable '\(unit)'", line: line)
        return done.errors.contains("Created symlink")
    }

    /// Stops the daemons that depend on the host name or the cluster, and cancels their queued
    /// starts. martlet-update keeps running, so that a bad release can still fall back.
    func stopDaemons(hostName: String) throws(Diagnostic) {
        let stores =
            Names.isHostName(hostName) ? ["martlet-store@\(Names.short(hostName)).service"] : []
        let units =
            ["martlet-store.socket", "martlet-discovery.socket", "martlet-discovery.service"]
            + ["martlet-scheduler.service", Systemctl.joinService] + stores
        let done = run(["stop"], units)
        if done.status != Systemctl.notInstalled { try done.check("stop the Martlet daemons") }
    }
}

extension Subprocess {
    /// `action` completes "cannot ...".
    func check(_ action: String, line: Int = 0) throws(Diagnostic) {
        guard status == 0 else {
            throw Diagnostic(.error, line: line, "cannot \(action): \(errors)")
        }
    }
}

extension Diagnostic {
    fileprivate init(_ failure: Systemctl.Failure) { self.init(.error, failure.description) }
}
