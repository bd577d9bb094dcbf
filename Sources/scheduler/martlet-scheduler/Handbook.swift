import ArgumentParser
import Roff

/// The manual page, martlet-scheduler(8): its settings come from the flags themselves.
enum Handbook {
    static var page: Page {
        Page(
            daemon: MartletScheduler._dumpHelp(), version: Options.version,
            [
                places, life, jobs, owners, fleet, differences, calls, gateway, rights, files,
                signals,
            ],
            seeAlso: [
                ("martlet", 1), ("martlet-unit", 1), ("martlet-machine", 1), ("martlet-store", 8),
                ("martlet-discovery", 8), ("systemd.unit", 5), ("systemd.time", 7),
            ])
    }

    private static let places = Chapter(
        "What a unit asks of a machine",
        [
            "In a section [X-Martlet] of its file. '%n', '%N', '%p' and '%i' stand for what they do in "
                + "systemd. All of fleet's settings may stand there, too. A setting that is not known is "
                + "refused when the unit is submitted.",
            "A unit stays where it is while other machines become emptier. With --rebalance a few leave the "
                + "fullest machines every ten minutes, each when its new copy runs; those that are Exclusive=, "
                + "Sticky= or Pack= do not.",
        ],
        terms: [
            ("CPU=", "Cores, as in '2', '0.25' or '250m'."),
            ("Memory=", "As in '512M' or '2G'."),
            (
                "Ports=",
                "Ports of the machine, as in '80 443'; units that want the same one do not go together."
            ),
            (
                "Spread=",
                "A label, as in 'zone': instances go to machines that differ in it, as far as they can."
            ),
            (
                "Pack=",
                "With 'yes' it goes to the fullest machine that has room, so that others stay empty."
            ),
            (
                "Prefer=, Avoid=",
                "Labels of machines that are better, or worse, than others: 'disk=ssd'."
            ),
            (
                "Priority=",
                "0 to 100: who waits with a higher one is placed first, and may take the place of one with a "
                    + "lower."
            ),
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

    private static let life = Chapter(
        "How a unit lives",
        ["In the same section:"],
        terms: [
            ("Count=", "How many instances a template has; see also 'martlet unit scale'."),
            (
                "Update=",
                "How instances of a template get another text: 'parallel=2' at a time; 'surge=1' more than "
                    + "Count= meanwhile; 'canary=1' first, and the others when somebody says that it is good; good "
                    + "is who is well for 'healthy=2s', within 'deadline=5m'; with 'revert=yes' all go back to "
                    + "the old text when one is not. Type=notify lets a unit say when it is up."
            ),
            (
                "Health=",
                "Whether it is well beyond what systemd says: '8080 http:/healthz 200', '8080 tcp', "
                    + "'exec:/usr/bin/test -e /run/fine'."
            ),
            (
                "Retry=",
                "How often a unit that fails is started again where it is before it goes elsewhere, and after "
                    + "which pause, which doubles: 'attempts=5 pause=1s'."
            ),
            (
                "Exclusive=",
                "With 'yes' it never runs twice, not even for a moment: a machine that is cut off stops it "
                    + "before another may start it."
            ),
            (
                "Sticky=",
                "For so long it waits for a machine that is away, as its data are there: '10m', or 'yes' for "
                    + "ever. It is not moved without need."
            ),
            (
                "Drain=",
                "So many instances may be away at once because machines are emptied; 1, unless it says "
                    + "otherwise."
            ),
            (
                "Secret=",
                "Names of what the cluster keeps for it; it finds them in $CREDENTIALS_DIRECTORY."
            ),
        ])

    private static let jobs = Chapter(
        "Jobs",
        [
            "What has an end is not started again when it has ended well. It runs at least once: when its machine "
                + "is lost before the cluster has heard of the end, another one begins it anew."
        ],
        terms: [
            ("Job=", "With 'yes' it is a job."),
            ("Schedule=", "When a job begins, as OnCalendar= has it, in UTC."),
        ],
        example: """
            [Service]
            Type=oneshot
            ExecStart=/usr/bin/report
            [X-Martlet]
            Schedule=*-*-* 03:00:00
            """)

    private static let owners = Chapter(
        "Units of several owners",
        [
            "The name of a unit may begin with whose it is: 'shop:web.service'. 'Namespace=shop' in the file, "
                + "'martlet --namespace shop' or MARTLET_NAMESPACE say so, too. In such a unit Conflicts=, Replaces= "
                + "and MachineOf= mean units of the same owner, where they name no other.",
            "'martlet store role add shop --units-of shop' makes a role that lets people see and change these "
                + "units and no others. Who has changed which unit is in the log of the store (its setting audit).",
        ],
        example: """
            martlet store role add shop --units-of shop
            martlet store user add alice
            martlet store user grant-role alice shop
            martlet unit start web.service --namespace shop --user alice
            """)

    private static let fleet = Chapter(
        "Settings of fleet",
        [
            "In a section [X-Fleet], with their meaning, and their old names (X-ConditionMachineOf=, …):"
        ],
        terms: [
            ("MachineID=", "This machine: its id, the first 8 letters of it, or its name."),
            ("MachineOf=", "Where these units are; it goes where they go."),
            (
                "MachineMetadata=",
                "Labels of the machine. Values of one label are alternatives, labels are not. Besides '=' "
                    + "there are '!=', '<', '<=', '>' and '>='."
            ),
            (
                "Conflicts=",
                "Names, with wildcards, of units that are not to be there. It holds both ways."
            ),
            ("Replaces=", "The same, but those give way."),
            ("Global=", "With 'true' it is on every machine that suits."),
        ],
        example: """
            [X-Fleet]
            MachineMetadata="region=north" "disk=ssd"
            Conflicts=web@*.service
            """)

    private static let differences = Chapter(
        "What is not as fleet had it",
        ["Units, templates and instances work as they are. These things were mended:"],
        terms: [
            (
                "Nothing stops by itself",
                "fleet stopped its units when it was restarted, and when its store was slow or away. Here they go "
                    + "on."
            ),
            (
                "A unit that crashes is started again",
                "fleet called it launched and left it dead. Here it is started anew, and elsewhere if need be."
            ),
            ("A unit that waits says why", "At once, with how many machines lack what."),
            (
                "Mistakes are told",
                "fleet ignored settings that it did not know, and metadata without exactly one '='."
            ),
            (
                "Machines have several values of one label",
                "fleet kept the last one, and had no comparison but '='."
            ),
            (
                "Who must give way finds a place that suits him",
                "fleet did not look at what a unit wanted that Replaces= had moved."
            ),
            (
                "One failure holds up nobody else",
                "fleet gave up all that was to be done on a machine at the first error."
            ),
            (
                "The emptiest machine is the one with most room",
                "fleet counted units, whatever they took."
            ),
            (
                "The store is not a way to become root",
                "Units lie where programs that use the keys API cannot write."
            ),
        ])

    private static let gateway = Chapter(
        "Fleet's HTTP API",
        [
            "With --fleet-socket PATH tools made for fleet read on: '/fleet/v1' with units, state, machines and "
                + "discovery, and '/metrics' for Prometheus. Whoever may open the socket may run anything as root "
                + "on every machine; the file has mode 0660, and --fleet-group names its group."
        ],
        example: """
            martlet-scheduler --fleet-socket /run/martlet/scheduler/fleet.sock --fleet-group fleet
            fleetctl --endpoint unix:///run/martlet/scheduler/fleet.sock list-units
            """)

    private static let rights = Chapter(
        "Access control",
        [
            "Where the store asks for rights, this program needs the role 'root': by the store's unix socket a "
                + "process of root has it."
        ])

    private static let calls = Chapter(
        "Logs, commands and shells",
        [
            "'martlet unit journal', 'unit exec', 'unit status', 'machine shell' and 'top' talk to the "
                + "scheduler of the machine in question, at the port of --listen. It knows no users: the "
                + "store gives a ticket to whoever may have one ('martlet store role grant ROLE --call "
                + "journal|exec|shell'), writes down who asked for it, and a machine takes each ticket once. "
                + "Commands are run by systemd, in units 'martlet-call-ID.service', and end with the line to "
                + "whoever wants them.",
            "The same port says whether the machine is alive. A machine that the store has lost counts as "
                + "down when some others do not reach it either; until then its units are not moved.",
        ])

    private static let files = Chapter(
        "Files",
        terms: [
            (
                "/run/systemd/system",
                "The files of the units that are assigned to this machine, exactly as submitted, and the "
                    + "links of their [Install] sections."
            ),
            ("/run/systemd/martlet", "Their secrets."),
            ("/etc/martlet/scheduler.conf", "The configuration; see --config."),
            (
                "/etc/martlet/cluster.conf",
                "The store's endpoints and the certificate; see --store."
            ),
            ("/var/lib/martlet/scheduler", "The assigned units, kept across reboots."),
        ])

    private static let signals = Chapter(
        "Signals",
        terms: [
            ("SIGTERM, SIGINT", "Stop; units go on. With the second one, at once."),
            ("SIGHUP", "Read the certificates anew; a change of the files is noticed, too."),
        ])
}
