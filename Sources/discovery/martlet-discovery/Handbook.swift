import ArgumentParser
import Offers
import Roff

/// The manual page, martlet-discovery(8): its settings come from the flags themselves.
enum Handbook {
    static var page: Page {
        Page(
            daemon: MartletDiscovery._dumpHelp(), version: Options.version,
            [services, checks, registration, ports, files, signals, examples],
            seeAlso: [
                ("martlet-service", 1), ("martlet-keys", 1), ("martlet-dns", 1),
                ("martlet-template", 1), ("martlet-store", 8), ("systemd.unit", 5),
            ])
    }

    private static let services = Chapter(
        "Services",
        [
            "A systemd unit offers a service by a section [X-Service] in its file or in a drop-in; "
                + "a unit with several has sections [X-Service NAME]. It is offered while the unit "
                + "is up and its checks pass. '%n', '%N', '%p', '%i' and '%%' stand for what they do "
                + "in systemd. What is wrong with a section is logged, and keeps only that one away.",
            "Before such a unit is stopped by 'systemctl stop' or 'restart', it leaves the catalog, "
                + "and those who are connected may leave: see Drain=.",
        ], terms: Offer.manual)

    private static let checks = Chapter("Checks", terms: Check.manual)

    private static let registration = Chapter(
        "Registration by programs",
        [
            "Who may open the socket of --socket can speak HTTP there. UNIT is a name of one's own, "
                + "without the suffix '.service'."
        ],
        terms: [
            ("GET /services, /services/NAME", "Who offers what, as this machine knows it."),
            ("PUT /units/UNIT", "Offer what the body says, as an [X-Service] section does."),
            ("DELETE /units/UNIT", "Offer it no more."),
            ("PUT, DELETE /units/UNIT/drain", "Keep new callers away; let them come again."),
            (
                "PUT /units/UNIT/leave",
                "It will be stopped: new callers are kept away, and the answer comes when it may be."
            ),
            (
                "PUT /units/UNIT/well, /units/UNIT/ill",
                "For those with Check=ttl: how it is; the body says why."
            ),
        ])

    private static let ports = Chapter(
        "Ports",
        terms: [
            ("4001, 2379 (TCP, loopback)", "Keys over HTTP; see --listen."),
            ("53 (UDP and TCP, loopback)", "Names; see --dns-listen."),
            ("4404 (TCP, loopback)", "Metrics and health; see --metrics-address."),
            ("others", "Those of --route, of the label Route, and of --registry."),
        ])

    private static let files = Chapter(
        "Files",
        terms: [
            ("/etc/martlet/discovery.conf", "The configuration; with --templates, templates.conf."),
            (
                "/etc/martlet/cluster.conf",
                "The store's endpoints and the certificate; see --store."
            ),
            ("/run/martlet/store.sock", "The store, unless --store says another place."),
            ("/run/martlet/discovery.sock", "Where programs register services."),
            ("/run/martlet/attach.sock", "Where 'attach' brings the ports of containers."),
            ("/etc/resolv.conf", "Who is asked for names that are not the cluster's."),
            (
                "/etc/martlet/templates",
                "What martlet-discovery@templates.service keeps up to date."
            ),
        ])

    private static let signals = Chapter(
        "Signals",
        terms: [
            ("SIGTERM, SIGINT", "Stop in order; with the second one, at once."),
            ("SIGHUP", "With --templates: reload the templates. Also reload the certificate."),
        ])

    private static let examples = Chapter(
        "Examples",
        [
            "In shop.service: offered at port 8080 while its page answers. Then 'curl "
                + "http://shop.service.martlet:8080/' finds it from every machine."
        ],
        example: """
            [X-Service]
            Port=8080
            Check=http:/health 200
            Drain=30s
            """)
}
