/// The units of Container Linux that Martlet provides under their old names; see services/compat.
enum LegacyUnits {
    static let needingCluster = [
        "etcd.service", "etcd2.service", "fleet.service", "fleet.socket", "flanneld.service",
    ]
    static let updating = ["locksmithd.service", "update-engine.service"]
    static let all = needingCluster + updating + ["docker.service", "docker.socket"]
}

extension Reader {
    /// Gives a request for a unit of Container Linux its meaning here.
    mutating func adapted(legacy unit: CloudConfig.Unit) -> CloudConfig.Unit {
        var unit = unit
        if unit.name.hasSuffix(".socket"), unit.content?.contains("Service=docker.service") == true
        {
            warning(
                unit.line, "'\(unit.name)' gives root on this machine to all who can connect to it")
            unit.dropIns.append(
                .init(
                    name: "90-martlet.conf",
                    content: "[Socket]\nService=martlet-docker-proxy.service\n"))
        }
        guard LegacyUnits.all.contains(unit.name) else { return unit }
        if unit.content != nil {
            warning(unit.line, "this '\(unit.name)' replaces Martlet's, and needs its own programs")
            return unit
        }
        // They are generated units, which cannot be enabled. Every boot repeats a command.
        if unit.isEnabled { (unit.isEnabled, unit.command) = (false, unit.command ?? .start) }
        if LegacyUnits.updating.contains(unit.name), unit.isMasked == true || unit.command == .stop
        {
            set("strategy", of: .update, to: ["off"], line: unit.line)
        }
        return unit
    }
}
