internal import Daemon
internal import NetworkModel

/// The units by which a machine acts for its cluster. They stop when it is removed or reset.
package enum ClusterUnits {
    /// The store's service is not among them, because its name has the machine's.
    package static let daemons =
        ["martlet-store.socket", "martlet-scheduler.service"] + IngressHost.pathUnits
        + [IngressHost.unit, IngressHost.proxyUnit]

    /// What a stopped scheduler leaves running: its stand-in, and the units that it has installed.
    package static var scheduled: [String] {
        let saved = (try? SmallFile.names(in: "/var/lib/martlet/scheduler")) ?? []
        return ["martlet-stand-in.timer", "martlet-stand-in.service"]
            + saved.filter { FileStamp(of: "/run/systemd/system/\($0)") != nil }
    }
}
