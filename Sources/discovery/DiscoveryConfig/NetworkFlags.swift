internal import ArgumentParser
internal import HostNetwork
internal import NetworkModel
internal import UnitFiles

struct NetworkFlags: ParsableArguments {
    @Flag(help: "With --network: put this machine on the container network.")
    var containerNetwork = false

    @Option(
        help: ArgumentHelp(
            "With --network: the addresses of the cluster's containers and services. Default: "
                + "the cluster's range, or \(NetworkLimits.defaultRange).", valueName: "range"))
    var networkRange: String?

    @Flag(help: "With --network: close the ports that nothing declares public.")
    var firewall = false

    @Flag(
        help:
            "With --firewall: close only the ports of Martlet and its units, and none of the host's own."
    )
    var firewallClusterOnly = false

    @Option(
        help: ArgumentHelp(
            "With --firewall: open ports, as in '8080', '53/udp from 192.0.2.0/24' or 'all from "
                + "192.0.2.7'. May be repeated.", valueName: "ports"))
    var firewallOpen: [String] = []

    func settings() throws -> NetworkSettings {
        var settings = NetworkSettings()
        (settings.wantsNetwork, settings.wantsFirewall) = (containerNetwork, firewall)
        settings.guardsClusterOnly = firewallClusterOnly
        settings.range = networkRange.flatMap { AddressRange(clusterRange: $0) }
        if let networkRange, settings.range == nil {
            throw ValidationError(
                "invalid --network-range '\(networkRange)': use \(AddressRange.clusterRangeSyntax)")
        }
        settings.openings = try firewallOpen.map { text in
            do throws(UnitFault) {
                return try FirewallOpening(text)
            } catch {
                throw ValidationError("invalid --firewall-open '\(text)': \(error.message)")
            }
        }
        return settings
    }
}
