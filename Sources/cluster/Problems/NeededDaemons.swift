internal import NetworkModel

/// The daemons without which a machine does not work, whether or not anybody has started them.
///
/// The scheduler and the ingress are left out, because the cluster's records show whether they run.
package enum NeededDaemons {
    private static let folder = "/etc/martlet"
    private static let templates = "martlet-discovery@templates.service"

    /// A machine that has not joined a cluster may run only some of the five daemons.
    package static func units(of machine: String, exists: (String) -> Bool) -> [String] {
        var units: [String] = []
        if exists(folder + "/cluster.conf") {
            units += ["discovery", "provision", "update"].map { "martlet-\($0).service" }
            if exists("\(folder)/store/\(machine).conf"), !exists(folder + "/worker") {
                units.append("martlet-store@\(machine).service")
            }
        }
        if exists(ContainerNetwork.configFile) { units.append(ContainerNetwork.unit) }
        if exists(folder + "/templates"),
            exists("/etc/systemd/system/martlet.target.wants/" + templates)
        {
            units.append(templates)
        }
        return units
    }
}
