import ArgumentParser
import Roff
import UnitFiles

/// The man page martlet-scheduler(8). Its OPTIONS come from the flags, and its UNIT OPTIONS from
/// the parser's table.
enum SchedulerManPage {
    static var page: RoffPage {
        RoffPage(
            daemon: MartletScheduler._dumpHelp(), version: Options.version,
            [
                scheduling, unitOptions, jobs, namespaces, differences, sessions, fleetAPI,
                accessControl, files, signals,
            ],
            seeAlso: [
                ("martlet", 1), ("martlet-unit", 1), ("martlet-machine", 1), ("martlet-store", 8),
                ("martlet-discovery", 8), ("systemd.unit", 5), ("systemd.time", 7),
            ])
    }

    private static let scheduling = ManPageSection(
        "Scheduling",
        [
            """
            The leader assigns each unit to one of the least loaded machines that meet its \
            requirements. If there is none, the unit is pending, and 'martlet unit why' shows how \
            many machines each requirement has ruled out.
            """,
            """
            The replicas of a template move apart when another machine becomes eligible. \
            A unit is not moved just because other machines become emptier. With --rebalance, up \
            to 1% of the units (at least one) leave the fullest machines every ten minutes, and \
            each is stopped only once its new copy runs. Units with Exclusive=, Sticky=, Pack=, \
            Global=, MachineID= or MachineOf= are never rebalanced.
            """,
            """
            When a machine's registration in the store expires, up to three other machines probe \
            its --listen port. Its units are rescheduled only if none of them reaches it.
            """,
        ],
        example: """
            [Service]
            ExecStart=/usr/bin/worker %i
            [X-Martlet]
            Count=3
            Memory=512M
            Spread=zone
            MachineMetadata=disk=ssd cores>=4
            """)

    private static let unitOptions = ManPageSection(
        "Unit options",
        [
            """
            These options go in the [X-Martlet] section of a unit file, unless they name \
            another. The options that come from \
            fleet are also valid in [X-Fleet]. An unknown option or an invalid value is rejected \
            when the unit is submitted. The specifiers %n, %N, %p, %i and %% are expanded as in \
            systemd.
            """,
            """
            A list is separated by spaces, and an item that contains a space needs double quotes. \
            Repeating a list option adds to the list, up to \(UnitFiles.Limits.list) items. A \
            DURATION is an integer with the suffix ms, s, m or h, and is at most 30 days.
            """,
        ],
        terms: SchedulingOption.all.map { ("\($0.name)=", $0.documentation) })

    private static let jobs = ManPageSection(
        "Jobs",
        [
            """
            A unit with Job= or Schedule= runs to completion and is not started again after it \
            succeeds. It runs at least once: if its machine is lost before the cluster has \
            recorded the result, it runs again on another machine. A job that systemd cannot start, \
            for example because a unit in Requires= fails, is retried as Retry= allows and has then \
            failed.
            """
        ],
        example: """
            [Service]
            Type=oneshot
            ExecStart=/usr/bin/report
            [X-Martlet]
            Schedule=*-*-* 03:00:00
            """)

    private static let namespaces = ManPageSection(
        "Namespaces",
        [
            """
            A namespace is a prefix of a unit's name, as in 'shop:web.service'. Select one with \
            'martlet --namespace shop', MARTLET_NAMESPACE, or Namespace=shop in the unit file. In \
            such a unit, names in Conflicts=, Replaces= and MachineOf= refer to the same namespace \
            unless they have a prefix of their own, and Secret= refers to that namespace's secrets.
            """,
            """
            With authentication enabled, 'martlet role add shop --units-of shop' creates a \
            role that can view and change the units of that namespace, read their logs and run \
            commands in them. It can also list the machines. The store's audit log records who \
            changed which unit; see --audit in martlet-store(8).
            """,
            """
            A unit file is installed as submitted and runs as root unless it sets User= itself. \
            Anyone who can submit a unit can therefore run code as root on every machine, unless \
            'martlet compose confine' has confined the namespace. The machines then run only \
            containers of it, in user namespaces and within its limits.
            """,
        ],
        example: """
            martlet role add shop --units-of shop
            martlet user add alice
            martlet user grant-role alice shop
            martlet unit start web.service --namespace shop --user alice
            """)

    private static let differences = ManPageSection(
        "Differences from fleet",
        [
            "Units, templates and instances written for fleet work unchanged, with these differences:"
        ],
        terms: [
            (
                "Units keep running",
                """
                fleet stopped its units when it restarted, and when its store was slow or \
                unreachable. Martlet leaves them running.
                """
            ),
            (
                "Failed units are restarted",
                """
                fleet reported a crashed unit as launched and left it dead. Martlet restarts it, \
                on another machine if necessary.
                """
            ),
            (
                "Pending units have a reason",
                "The reason is available at once, with the number of machines for each cause."
            ),
            (
                "Invalid options are rejected",
                "fleet ignored unknown options, and metadata without exactly one '='."
            ),
            (
                "A label can have several values",
                "fleet kept only the last value, and had no comparison other than '='."
            ),
            (
                "Replaced units keep their requirements",
                "fleet ignored the requirements of a unit that it moved because of Replaces=."
            ),
            (
                "One failure does not block other units",
                "fleet abandoned all remaining work on a machine at the first error."
            ),
            (
                "Load is measured in CPU and memory",
                "fleet counted the units on a machine, regardless of their size."
            ),
            (
                "The keys API cannot submit units",
                """
                Units are stored where clients of the v2 keys API cannot write, so that API is not \
                a way to become root.
                """
            ),
        ])

    private static let sessions = ManPageSection(
        "Logs and exec sessions",
        [
            """
            'martlet unit journal', 'unit exec', 'unit status', 'machine shell' and 'top' connect \
            to the scheduler of the machine concerned, on its --listen port. The scheduler has no \
            user database. For logs, exec sessions and shells, the client writes a ticket to the \
            store, which checks its permission ('martlet role grant ROLE --machine-access \
            journal|exec|shell') and records the request. The machine accepts each ticket once.
            """,
            """
            systemd runs each command in a transient unit named 'martlet-call-ID.service'. The \
            command is killed when the client disconnects.
            """,
        ])

    private static let fleetAPI = ManPageSection(
        "Fleet API",
        [
            """
            With --fleet-socket PATH, the daemon serves fleet's HTTP API for existing tools: units, \
            state, machines and discovery under '/fleet/v1', and Prometheus metrics at '/metrics'. \
            Anyone who can open the socket can run anything as root on every machine. The socket \
            has mode 0660, and --fleet-group sets its group.
            """
        ],
        example: """
            martlet-scheduler --fleet-socket /run/martlet/scheduler/fleet.sock --fleet-group fleet
            fleetctl --endpoint unix:///run/martlet/scheduler/fleet.sock list-units
            """)

    private static let accessControl = ManPageSection(
        "Access control",
        [
            """
            If the store has authentication enabled, the daemon needs the role 'root'. A process \
            that runs as root has this role on the store's unix socket. On a worker, the daemon \
            uses the worker's restricted permissions and only runs units.
            """
        ])

    private static let files = ManPageSection(
        "Files",
        terms: [
            (
                "/run/systemd/system",
                """
                The unit files that are assigned to this machine, exactly as submitted, and the \
                links of their [Install] sections.
                """
            ),
            ("/run/systemd/martlet", "The secrets of those units."),
            ("/etc/martlet/scheduler.conf", "The configuration; see --config."),
            (
                "/etc/martlet/cluster.conf",
                "The store's endpoints and the certificate; see --store."
            ),
            (
                "/var/lib/martlet/scheduler",
                "This machine's assignments and the webhook's URL, kept across reboots."
            ),
        ])

    private static let signals = ManPageSection(
        "Signals",
        terms: [
            (
                "SIGTERM, SIGINT",
                "Shut down cleanly; units keep running. A second signal exits immediately."
            ),
            ("SIGHUP", "Reload the certificates. They are also reloaded when their files change."),
        ])
}
