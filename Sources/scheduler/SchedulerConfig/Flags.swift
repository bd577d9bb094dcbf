package import ArgumentParser
package import DaemonMain

package struct Flags: ParsableArguments {
    @OptionGroup package var store: StoreFlags

    @Option(
        help: ArgumentHelp(
            "Name of this machine in the cluster. Default: the host name.",
            valueName: "name"))
    var machine: String?

    @Option(
        help: ArgumentHelp(
            "Label of this machine that units can select, such as 'disk=ssd'. Can be "
                + "repeated, also with several values for one label.",
            valueName: "label=value"))
    var label: [String] = []

    @Option(
        help: ArgumentHelp(
            "CPU capacity for units, in cores, such as '3.5'. Default: all cores.",
            valueName: "cores"))
    var cpu: String?

    @Option(
        help: ArgumentHelp(
            "Memory capacity for units, such as '3GiB'. Default: 90% of the machine's memory.",
            valueName: "size"))
    var memory: String?

    @Option(
        help: ArgumentHelp(
            "Directory that keeps this machine's assignments across reboots. Default: "
                + "/var/lib/martlet/scheduler, or ~/.local/state/martlet/scheduler with --user.",
            valueName: "directory"))
    package var data: String?

    @Option(
        help: ArgumentHelp(
            "Directory to install unit files in. Default: /run/systemd/system, or "
                + "$XDG_RUNTIME_DIR/systemd/user with --user.",
            valueName: "directory"))
    package var units: String?

    @Option(
        help: ArgumentHelp(
            "Address to serve logs, exec sessions, shells and reachability probes on. "
                + "Default: 0.0.0.0:2385 with certificates ([::]:2385 in an IPv6 cluster; "
                + "a free port if that one is in use), "
                + "and a free port on 127.0.0.1 without.",
            valueName: "address"))
    var listen: String?

    @Option(
        help: ArgumentHelp(
            "Serve fleet's HTTP API on this unix socket. Anyone who can open the socket "
                + "controls every unit in the cluster.", valueName: "path"))
    package var fleetSocket: String?

    @Option(
        help: ArgumentHelp(
            "Group that may open the fleet socket, in addition to the daemon's user. "
                + "Default: the daemon's group.",
            valueName: "group"))
    package var fleetGroup: String?

    @Flag(help: "Run units in the current user's systemd instance, not the system's.")
    package var user = false

    @Flag(help: "Take part in scheduling, but run no units on this machine.")
    package var noUnits = false

    @Flag(
        help: ArgumentHelp(
            "Periodically move a few units from the fullest machines to much emptier ones. "
                + "Only the leader's setting applies; set it on every machine."))
    package var rebalance = false

    package init() {}
}
