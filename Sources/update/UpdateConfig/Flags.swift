package import ArgumentParser
package import DaemonMain

package struct Flags: ParsableArguments {
    @Option(help: ArgumentHelp("The unix socket, for this daemon's user only.", valueName: "path"))
    package var socket = UpdateConfig.socket

    @Option(
        help: ArgumentHelp(
            "The TLS port, which is open only if the machine has a certificate. Default: "
                + "0.0.0.0:\(UpdateConfig.port), or [::]:\(UpdateConfig.port) in an IPv6 cluster.",
            valueName: "host:port"))
    var listen: String?

    @Option(
        help: ArgumentHelp(
            "How long a trial boot may take to become healthy, as in '90s' or '10m'.",
            valueName: "time"))
    var bootDeadline = "5m"

    @Option(
        help: ArgumentHelp(
            "A daemon whose /health must answer 200 to confirm a trial boot. May be repeated, and "
                + "replaces the default: Martlet's daemons at their default metrics ports.",
            valueName: "name=ip:port"))
    package var healthCheck: [HealthCheck] = []

    @Option(
        help: ArgumentHelp(
            "A systemd unit that must be active to confirm a trial boot. May be repeated.",
            valueName: "unit"))
    package var healthUnit: [String] = []

    @OptionGroup var automatic: UpdateFlags
    @OptionGroup package var store: StoreFlags

    package init() {}
}
