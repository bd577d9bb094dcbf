import ArgumentParser
import MemberConfig
import Roff

/// The man page martlet-store(8). Its options section is generated from the flags.
enum StoreManPage {
    static var page: RoffPage {
        RoffPage(
            daemon: MartletStore._dumpHelp(), version: Options.version,
            [configuration, ports, files, signals],
            seeAlso: [
                ("martlet", 1), ("martlet-store", 1), ("martlet-cert", 1), ("martlet-discovery", 8),
            ])
    }

    private static let configuration = ManPageSection(
        "Configuration file",
        [
            "Each line has the form 'name = value', where name is an option without its leading "
                + "dashes. '#' starts a comment. Repeatable options may appear on several lines. "
                + "Command-line options take precedence."
        ],
        example: """
            name = m1
            listen-unix = /run/martlet/store.sock
            listen = 10.0.0.1:2390
            advertise = 10.0.0.1:2390
            peer-listen = 10.0.0.1:2380
            initial-cluster = m1=10.0.0.1:2380,m2=10.0.0.2:2380,m3=10.0.0.3:2380
            """)

    private static let ports = ManPageSection(
        "Ports",
        terms: [
            ("2380 (TCP)", "Peer traffic; see --peer-listen."),
            ("4403 (TCP, loopback)", "Metrics and health checks over HTTP; see --metrics-address."),
            ("2390 (TCP, by convention)", "Client traffic. Only opened if set with --listen."),
        ])

    private static let files = ManPageSection(
        "Files",
        terms: [
            ("/etc/martlet/store/NAME.conf", "Configuration file of the member NAME."),
            (
                "/var/lib/martlet/store/NAME",
                "Data directory, accessible only to the daemon's user."
            ),
            (
                "/var/lib/martlet/keys/NAME/secrets.key",
                "Key that secrets are encrypted with. Backups do not contain it."
            ),
            ("/run/martlet/store.sock", "Unix socket for local clients."),
        ])

    private static let signals = ManPageSection(
        "Signals",
        terms: [
            (
                "SIGTERM, SIGINT",
                "Shut down gracefully, transferring leadership first. A second signal stops the "
                    + "daemon immediately."
            ),
            (
                "SIGHUP",
                "Reload the TLS certificates. They are also reloaded automatically when the files "
                    + "change."
            ),
        ])
}
