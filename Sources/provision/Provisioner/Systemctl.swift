internal import Base
internal import CloudConfig
internal import EventLoop

/// Requests to systemd. They go through systemctl(1), which also works on a directory tree and
/// before D-Bus is up.
struct Systemctl {
    static let target = "martlet.target"
    static let joinService = "martlet-provision.service"
    static let bootService = "martlet-provision@boot.service"
    /// systemctl's exit status for a unit that does not exist.
    static let notInstalled: Int32 = 5

    /// The directory tree, if any.
    let root: String?
    let loop: Loop

    func run(
        _ arguments: [String], _ units: [String] = [], timeout: Instant.Span = Limits.command
    ) -> Subprocess {
        let options = ["--no-ask-password"] + (root.map { ["--root", $0] } ?? [])
        let operands = units.isEmpty ? [] : ["--"] + units
        return Subprocess(
            ["systemctl"] + options + arguments + operands, timeout: timeout, on: loop)
    }

    func isActive(_ unit: String) -> Bool { run(["is-active"], [unit]).status == 0 }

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

    /// The wanted properties of each unit, in the order of `units`.
    func show(_ properties: [String], of units: [String]) throws(Diagnostic) -> [String] {
        let done = run(["show", "--property", properties.joined(separator: ",")], units)
        try done.check("read the state of the units")
        let blocks = done.output.split(separator: "\n\n").map(String.init)
        guard blocks.count == units.count else {
            throw Diagnostic(.error, "cannot read the state of the units: \(done.errors)")
        }
        return blocks
    }
}
