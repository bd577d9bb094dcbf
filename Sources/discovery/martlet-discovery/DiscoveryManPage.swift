import ArgumentParser
import DiscoveryConfig
import Roff
import ServiceRegistration

/// The man page martlet-discovery(8). Its options come from the flags and from `ServiceOption`.
enum DiscoveryManPage {
    static var page: RoffPage {
        RoffPage(
            daemon: MartletDiscovery._dumpHelp(), version: Options.version,
            [services, unitOptions, checks, registration, ports, files, signals, examples],
            seeAlso: [
                ("martlet-service", 1), ("martlet-keys", 1), ("martlet-dns", 1),
                ("martlet-template", 1), ("martlet-store", 8), ("systemd.unit", 5),
            ])
    }

    private static let services = ManPageSection(
        "Services",
        [
            "A systemd unit registers a service with an [X-Service] section in its unit file or "
                + "in a drop-in. To register several, use sections named [X-Service NAME]. An "
                + "instance receives traffic while its unit is active and its health check passes.",
            "When 'systemctl stop' or 'restart' stops such a unit, it is drained first: it gets "
                + "no new connections, and existing ones have time to finish. See Drain=.",
        ])

    private static let unitOptions = ManPageSection(
        "Unit options",
        [
            "These options belong in an [X-Service] section. The specifiers %n, %N, %p, %i and %% "
                + "expand as in systemd. A duration is an integer followed by ms, s, sec, m, min, "
                + "h or d; a bare number is seconds. An invalid section is logged and ignored, and "
                + "does not affect the others."
        ], terms: ServiceOption.manual)

    private static let checks = ManPageSection(
        "Health checks", ["Check= takes one of these values."], terms: Check.manual)

    private static let registration = ManPageSection(
        "Registration API",
        [
            "Any process that can open the Unix socket set by --socket can use this HTTP API. To "
                + "register a service, choose any UNIT name that does not end in '.service'."
        ],
        terms: [
            ("GET /services, /services/NAME", "List instances from this machine's catalog."),
            ("PUT /units/UNIT", "Register the services in the body's [X-Service] sections."),
            ("DELETE /units/UNIT", "Deregister the unit's services."),
            (
                "PUT, DELETE /units/UNIT/drain",
                "Stop routing new connections to the unit (PUT), or resume (DELETE)."
            ),
            (
                "PUT /units/UNIT/pre-stop",
                "Drain a unit that is about to stop. The response is sent when it can be stopped."
            ),
            (
                "PUT /units/UNIT/healthy, /units/UNIT/unhealthy",
                "Report the health of a unit with Check=ttl. The body of /unhealthy is the reason."
            ),
        ])

    private static let ports = ManPageSection(
        "Ports",
        terms: [
            ("4001, 2379 (TCP, loopback)", "The etcd v2 and v3 HTTP APIs; see --listen."),
            ("53 (UDP and TCP, loopback)", "DNS; see --dns-listen."),
            ("4404 (TCP, loopback)", "Metrics and health; see --metrics-address."),
            ("others", "The addresses in --route, in Route labels and in --registry."),
        ])

    private static let files = ManPageSection(
        "Files",
        terms: [
            ("/etc/martlet/discovery.conf", "The config file; with --templates, templates.conf."),
            ("/etc/martlet/network.conf", "The config file with --network."),
            (
                "/var/lib/martlet/network",
                "The WireGuard key, and the records for a start without the store."
            ),
            ("/etc/martlet/ingress.conf", "The config file with --ingress."),
            ("/var/lib/martlet/ingress", "haproxy's files, and the certificates of the domains."),
            ("/etc/martlet/cluster.conf", "The store endpoints and the certificate; see --store."),
            ("/run/martlet/store.sock", "The default store endpoint."),
            ("/run/martlet/discovery.sock", "The registration API; see --socket."),
            ("/run/martlet/attach.sock", "The socket used by 'attach'; see --attach-socket."),
            ("/etc/resolv.conf", "The default upstream DNS servers; see --dns-upstream."),
            (
                "/etc/martlet/templates",
                "The templates that martlet-discovery@templates.service renders."
            ),
        ])

    private static let signals = ManPageSection(
        "Signals",
        terms: [
            ("SIGTERM, SIGINT", "Shut down gracefully. A second signal exits immediately."),
            ("SIGHUP", "Reload the certificate and, with --templates, the templates."),
        ])

    private static let examples = ManPageSection(
        "Examples",
        [
            "This section in shop.service registers the service 'shop' on port 8080, healthy while "
                + "/health returns 200. 'curl http://shop.service.martlet:8080/' then reaches it "
                + "from any machine."
        ],
        example: """
            [X-Service]
            Port=8080
            Check=http:/health 200
            Drain=30s
            """)
}
