import ArgumentParser
import Roff

/// The manual page, martlet-store(8): its settings come from the flags themselves.
enum Handbook {
    static var page: Page {
        Page(
            daemon: MartletStore._dumpHelp(), version: Options.version,
            [configuration, ports, files, signals],
            seeAlso: [
                ("martlet", 1), ("martlet-store", 1), ("martlet-cert", 1), ("martlet-discovery", 8),
            ])
    }

    private static let configuration = Chapter(
        "Configuration file",
        [
            "Lines 'name = value' with the names of the options, without dashes in front; '#' begins a "
                + "comment. What may be repeated may have several lines. The command line wins."
        ],
        example: """
            name = m1
            listen-unix = /run/martlet/store.sock
            listen = 10.0.0.1:2390
            advertise = 10.0.0.1:2390
            peer-listen = 10.0.0.1:2380
            initial-cluster = m1=10.0.0.1:2380,m2=10.0.0.2:2380,m3=10.0.0.3:2380
            """)

    private static let ports = Chapter(
        "Ports",
        terms: [
            ("2380 (TCP)", "Other members; see --peer-listen."),
            ("4403 (TCP, loopback)", "Metrics and health by HTTP; see --metrics-address."),
            ("others", "Clients; see --listen. By custom it is 2390."),
        ])

    private static let files = Chapter(
        "Files",
        terms: [
            ("/etc/martlet/store/NAME.conf", "The configuration of the member NAME."),
            ("/var/lib/martlet/store/NAME", "Its data, for its own user alone."),
            ("/run/martlet/store.sock", "Where clients of this machine connect."),
        ])

    private static let signals = Chapter(
        "Signals",
        terms: [
            (
                "SIGTERM, SIGINT",
                "Stop in order: the lead is handed on first. With the second one, at once."
            ),
            ("SIGHUP", "Read the certificates anew; a change of the files is noticed, too."),
        ])
}
