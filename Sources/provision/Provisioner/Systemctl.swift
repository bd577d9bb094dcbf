internal import CloudConfig
internal import Daemon
internal import DataSources
internal import NetworkModel

/// The requests of provisioning. They go through systemctl(1), which also works on a directory tree
/// and before D-Bus is up.
extension Systemctl {
    static let target = "martlet.target"
    /// `target` leaves this out where the daemons are enabled one by one.
    static let allDaemons = "martlet-daemons.target"
    static let targetLink = "/etc/systemd/system/multi-user.target.wants/" + target
    static let joinService = "martlet-provision.service"
    static let bootService = "martlet-provision@boot.service"

    func isRunning(_ unit: String) throws(Diagnostic) -> Bool {
        try Result { () throws(Failure) in try isActive(unit) }.mapError(Diagnostic.init).get()
    }

    /// Empty if systemd does not answer for each unit.
    func inactive(among units: [String]) -> Set<String> {
        guard !units.isEmpty else { return [] }
        let states = run(["is-active"], units).output.split(separator: "\n")
        guard states.count == units.count else { return [] }
        return Set(zip(units, states).filter { $1 == "inactive" }.map(\.0))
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

    /// Returns the units for which a link was made. systemd must be reloaded afterwards.
    func enable(_ units: [String], isRuntime: Bool = false, line: Int = 0) throws(Diagnostic)
        -> [String]
    {
        let done = run(["enable", "--no-reload"] + (isRuntime ? ["--runtime"] : []), units)
        try done.check("enable '\(units[0])'", line: line)
        let created = Set(
            done.errors.split { " '/".contains($0) }.map { $0.hasSuffix(".") ? $0.dropLast() : $0 })
        return done.errors.contains("Created symlink")
            ? units.filter { created.contains($0[...]) } : []
    }

    /// Stops the daemons that depend on the host name or the cluster, and cancels their queued
    /// starts. martlet-update keeps running, so that a bad release can still fall back.
    func stopDaemons(hostName: String) throws(Diagnostic) {
        let stores =
            Names.isHostName(hostName) ? ["martlet-store@\(Names.short(hostName)).service"] : []
        let units =
            ClusterUnits.daemons + ["martlet-discovery.socket", "martlet-discovery.service"]
            + [ContainerNetwork.unit, Systemctl.joinService, "martlet-provision@found.service"]
            + stores
        let done = run(["stop"], units)
        if done.status != Systemctl.notInstalled { try done.check("stop the Martlet daemons") }
    }

    /// It does not wait, because a unit may take as long as it likes.
    func stopScheduledUnits() throws(Diagnostic) {
        let done = run(["stop", "--no-block"], ClusterUnits.scheduled)
        if done.status != Systemctl.notInstalled { try done.check("stop the cluster's units") }
    }
}

extension Diagnostic {
    fileprivate init(_ failure: Systemctl.Failure) { self.init(.error, failure.description) }
}
