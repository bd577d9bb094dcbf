/// One option of the sections `[X-Martlet]`, `[X-Fleet]`, `[X-Lifecycle]`, `[X-Update]` and `[X-Network]`.
///
/// `all` is the only list of these options. `UnitSpec` accepts exactly the names in it, and the
/// UNIT OPTIONS section of martlet-scheduler(8) is generated from it.
package struct SchedulingOption: Sendable {
    /// Without the "=".
    package let name: String
    package var section = "X-Martlet"
    /// Whether the option comes from fleet, and is therefore valid in `[X-Fleet]` too.
    package var isFromFleet = false
    /// The name in early versions of fleet, which is still accepted.
    package var legacyName: String?
    package let meaning: String
    package let values: String
    package let defaultValue: String
    /// A valid value other than the default.
    package let example: String

    /// The option's paragraph in the man page.
    package var documentation: String {
        let sections = isFromFleet ? "[X-Martlet] or [X-Fleet]" : "[\(section)]"
        return "\(meaning) Section: \(sections). Values: \(values). Default: \(defaultValue). "
            + "Example: '\(name)=\(example)'." + (legacyName.map { " Old name: \($0)=." } ?? "")
    }

    static let martletNames = (fleet + placement + running + data).map(\.name)
    static let lifecycleNames = lifecycle.map(\.name)
    static let networkNames = network.map(\.name)
    static let fleetNames = all.filter(\.isFromFleet).map(\.name)
    /// The current name for each legacy name.
    static let currentNames = Dictionary(
        uniqueKeysWithValues: all.compactMap { option in
            option.legacyName.map { ($0, option.name) }
        })

    package static let all = fleet + placement + running + lifecycle + [pace] + data + network

    private static let network = [
        SchedulingOption(
            name: "Network", section: UnitNetworks.section,
            meaning: """
                Put the unit's containers and services in these networks. While the cluster \
                isolates networks, a container reaches only what shares one with it. A name means \
                the same in every namespace. See 'martlet isolation'.
                """,
            values: "a list of names; each has \(UnitNetworks.nameSyntax)",
            defaultValue: "NAMESPACE_default, or 'default' without a namespace",
            example: "shop_back"),
        SchedulingOption(
            name: "Internal", section: UnitNetworks.section,
            meaning: """
                While the cluster isolates networks, give the unit's containers no way out of \
                theirs.
                """,
            values: "yes or no", defaultValue: "no", example: "yes"),
        SchedulingOption(
            name: "ClusterAPIs", section: UnitNetworks.section,
            meaning: """
                While the cluster isolates networks, let the unit's containers reach the machines' \
                own ports, etcd's APIs and every route. Otherwise they reach there only DNS and \
                what is public.
                """,
            values: "yes or no",
            defaultValue:
                "no; yes without a namespace, unless it is a Quadlet file without [X-Fleet]",
            example: "yes"),
    ]

    private static let pace = SchedulingOption(
        name: "Pace", section: LifecycleOptions.updateSection,
        meaning: """
            Shorten the rolling updates of a template that has more than twice as many instances \
            as 'parallel' in Update=. They then wait for the duration 'healthy' only until one \
            instance has passed. With 'quick', they also run no 'surge' instances.
            """,
        values: "careful, quick or quick-surge", defaultValue: "careful", example: "quick")

    private static let lifecycle = [
        SchedulingOption(
            name: "Overlap", section: LifecycleOptions.section,
            meaning: """
                Let an instance run beside its successor during an update, a drain or a rollout's \
                trial. Otherwise it stops first, as do jobs, exclusive units and units with data. A \
                machine that is cut off still keeps it running while it starts elsewhere; only \
                Exclusive= prevents that. If a file with data sets this option, and keeps its \
                instances on one machine with MachineOf= or MachineID=, the 'surge' instances of \
                an update share their volumes.
                """,
            values: "yes, no, or replicas: only while the template has several instances",
            defaultValue: "yes", example: "no"),
        SchedulingOption(
            name: "Ends", section: LifecycleOptions.section,
            meaning: """
                Record it in the store when the container of a Quadlet file exits by itself, and do \
                not start it again until its file changes or it is restarted. Until then it is a \
                service like any other. Has no effect on a job or a global unit.
                """,
            values: "never, on-success, or on-exit: with any exit code",
            defaultValue: "never", example: "on-success"),
    ]

    private static let data = [
        SchedulingOption(
            name: "Standby",
            meaning: """
                Keep a copy of the unit's volumes on another machine, in another zone if there is \
                one, and renew it at the 'interval'. The unit is frozen for the end of each copy, \
                for at most 'pause'. Before a planned reboot it switches to the copy. With \
                'promote', it also does after the loss of its machine, if that loses no more than \
                this duration of writes; that implies Exclusive=yes.
                """,
            values: """
                yes, no, or any of interval=DURATION (5m), pause=DURATION (5s), rate=BYTES a \
                second and promote=DURATION; a leading bare duration means interval
                """,
            defaultValue: "no", example: "1m promote=5m"),
        SchedulingOption(
            name: "Backup",
            meaning: """
                Back up the unit's volumes to the cluster's backup target at the 'interval'. The \
                unit is frozen for at most 'pause'. The target keeps the newest 'keep' backups, \
                and the last one of each of 'keep-days' days.
                """,
            values: """
                yes, no, or any of interval=DURATION, pause=DURATION, keep=N and keep-days=N; a \
                leading bare duration means interval, which may also be like 2d, 1w or daily
                """,
            defaultValue: "interval=24h pause=5s keep=3 keep-days=7, if there is a target",
            example: "6h keep-days=30"),
        SchedulingOption(
            name: "BackupCommand",
            meaning: """
                Run this in the unit's container, or beside its process, before each backup. It \
                should write a dump into one of the volumes. If it fails, so does the backup.
                """,
            values: "a command for /bin/sh", defaultValue: "none", example: "redis-cli save"),
    ]

    private static let fleet = [
        SchedulingOption(
            name: "MachineID", isFromFleet: true, legacyName: "X-ConditionMachineID",
            meaning: """
                Run the unit only on this machine. If the option is repeated, the first value \
                applies. Cannot be combined with MachineOf=, Conflicts=, Replaces= or Global=.
                """,
            values: "a machine's name, its ID, or the first 8 characters of its ID",
            defaultValue: "any machine", example: "m1"),
        SchedulingOption(
            name: "MachineOf", isFromFleet: true, legacyName: "X-ConditionMachineOf",
            meaning: """
                Run the unit on the same machine as these units, and move it when they move. A \
                template that names one of its own instances keeps them all on one machine.
                """,
            values: "a list of unit names", defaultValue: "none", example: "db.service"),
        SchedulingOption(
            name: "MachineMetadata", isFromFleet: true, legacyName: "X-ConditionMachineMetadata",
            meaning: """
                Run the unit only on machines with these labels. A machine must meet every \
                requirement, except that several '=' requirements for one label are alternatives.
                """,
            values: """
                a list of LABEL=VALUE or LABEL!=VALUE; integer labels can also be compared with \
                '<', '<=', '>' and '>='
                """,
            defaultValue: "none", example: "disk=ssd cores>=4"),
        SchedulingOption(
            name: "Conflicts", isFromFleet: true, legacyName: "X-Conflicts",
            meaning: """
                Never place the unit on the same machine as a matching unit. This applies in both \
                directions. Cannot be combined with Replaces=.
                """,
            values: "a list of unit names, which may contain shell wildcards",
            defaultValue: "none", example: "web@*.service"),
        SchedulingOption(
            name: "Global", isFromFleet: true,
            meaning: """
                Run the unit on every eligible machine. Cannot be combined with MachineID=, \
                MachineOf=, Replaces=, Count=, Exclusive=, Job= or Schedule=.
                """,
            values: "yes, true, on, 1 or t; as in fleet, any other value means no",
            defaultValue: "no", example: "yes"),
        SchedulingOption(
            name: "Replaces", isFromFleet: true,
            meaning: """
                Move matching units away from the machine that this unit is placed on. Two units \
                that replace each other both stay.
                """,
            values: "a list of unit names, which may contain shell wildcards",
            defaultValue: "none", example: "batch@*.service"),
    ]

    private static let placement = [
        SchedulingOption(
            name: "CPU",
            meaning: """
                Reserve this much of a machine's CPU capacity. This affects placement only; use \
                CPUQuota= in [Service] to limit usage.
                """,
            values: "cores, such as 2 or 0.25, or millicores, such as 250m; at most 1024 cores",
            defaultValue: "0", example: "250m"),
        SchedulingOption(
            name: "Memory",
            meaning: """
                Reserve this much of a machine's memory capacity. This affects placement only; use \
                MemoryMax= in [Service] to limit usage.
                """,
            values: "bytes, optionally with the suffix K, M, G or T (powers of 1024); at most 16T",
            defaultValue: "0", example: "512M"),
        SchedulingOption(
            name: "Ports",
            meaning: """
                Reserve these ports of the machine. Units that name the same port are placed on \
                different machines.
                """,
            values: "a list of numbers from 1 to 65535", defaultValue: "none", example: "80 443"),
        SchedulingOption(
            name: "Public",
            meaning: """
                Open these ports of the unit's machine to all addresses; a port that is only \
                published admits private ones. A container also publishes them, unless \
                PublishPort= does.
                """,
            values: "a list of ports or ranges of ports, each optionally with /tcp or /udp",
            defaultValue: "none", example: "80 443 443/udp"),
        SchedulingOption(
            name: "Spread",
            meaning: """
                Spread the instances of a template over machines with different values of this \
                label, as far as possible.
                """,
            values: "a label name", defaultValue: "none", example: "zone"),
        SchedulingOption(
            name: "Pack",
            meaning: """
                Place the unit on the fullest machine that has enough capacity instead of the \
                emptiest, so that other machines stay empty.
                """,
            values: "yes or no", defaultValue: "no", example: "yes"),
        SchedulingOption(
            name: "Prefer",
            meaning: "Prefer machines with these labels, but use others if necessary.",
            values: "a list of label requirements, as for MachineMetadata=",
            defaultValue: "none", example: "disk=ssd"),
        SchedulingOption(
            name: "Avoid",
            meaning: "Avoid machines with these labels, but use them if necessary.",
            values: "a list of label requirements, as for MachineMetadata=",
            defaultValue: "none", example: "cores<4"),
        SchedulingOption(
            name: "Priority",
            meaning: """
                Place the unit before pending units with a lower priority. If no machine has \
                enough CPU or memory, preempt units with a lower priority, except those with \
                Global=, Sticky= or a volume.
                """,
            values: "0 to \(Limits.priority)", defaultValue: "0", example: "50"),
    ]

    private static let running = [
        SchedulingOption(
            name: "Count",
            meaning: """
                Run this many instances of a template, numbered from 1. Valid only in a template. \
                'martlet unit scale' overrides it.
                """,
            values: "0 to \(Limits.count)", defaultValue: "0", example: "3"),
        SchedulingOption(
            name: "Update",
            meaning: """
                Configure rolling updates. 'parallel' instances are updated at a time. 'surge' \
                instances run in addition to Count= during the update, if the unit may overlap; see \
                Overlap=. With 'canary', that many \
                instances are updated first and the rest wait for approval. An instance is done \
                once it has been up and healthy for the duration 'healthy'. If it is not done \
                within 'deadline', or keeps failing, the update stops; with 'revert=yes' all \
                instances return to the previous unit file. An instance is healthy if it passes \
                Health= or, without that, the Check= of each of its [X-Service] sections.
                """,
            values: """
                any of parallel=N, surge=N, canary=N, healthy=DURATION, deadline=DURATION and \
                revert=yes|no; a leading bare number means parallel
                """,
            defaultValue: "parallel=1 surge=0 canary=0 healthy=2s deadline=5m revert=no",
            example: "parallel=2 revert=yes"),
        SchedulingOption(
            name: "Health",
            meaning: """
                Check the unit's health while it is active. Network checks connect to the port on \
                127.0.0.1. A unit that becomes unhealthy, or passes no check within a minute of \
                its start, is restarted according to Retry=.
                """,
            values: """
                'PORT tcp' (or just PORT), 'PORT http:/PATH [STATUS] [body~TEXT]', the same with \
                https:, 'PORT dns:NAME', or 'exec:/PROGRAM ARGUMENTS'
                """,
            defaultValue: "none; updates use the checks of [X-Service], which restart nothing",
            example: "8080 http:/healthz 200"),
        SchedulingOption(
            name: "Retry",
            meaning: """
                Restart a failed unit on the same machine up to 'attempts' times before it is \
                rescheduled. A unit with no other place is restarted for ever, unless it is a job, \
                or has Type=oneshot and 'attempts' is 0. The first delay is 'pause', and it doubles \
                with each attempt, up to 30 seconds. The count is reset after ten minutes of healthy \
                operation.
                """,
            values: """
                attempts=N (0 to \(Limits.attempts)) and pause=DURATION; a leading bare number \
                means attempts
                """,
            defaultValue: "attempts=5 pause=1s", example: "attempts=3 pause=500ms"),
        SchedulingOption(
            name: "Exclusive",
            meaning: """
                Never run the unit on two machines at once, not even while it moves. The machine \
                holds a lock for it in the store. If the lock is not renewed for 9 seconds, systemd \
                stops the unit, before another machine can start it.
                """,
            values: "yes or no", defaultValue: "no", example: "yes"),
        SchedulingOption(
            name: "Sticky",
            meaning: """
                With yes, never start the unit on another machine than its first, like a unit with \
                a named volume; use it for data in a host path. With a duration, wait this long \
                for a lost machine before rescheduling the unit. A sticky unit is never preempted \
                or rebalanced.
                """,
            values: "yes, a DURATION or no", defaultValue: "no", example: "10m"),
        SchedulingOption(
            name: "Ephemeral",
            meaning: """
                Let the unit move to another machine and leave its named volumes and its \
                StateDirectory= behind, as for a cache. Without this, a unit that has one never \
                starts on another machine; see 'martlet volume list'.
                """,
            values: "yes or no", defaultValue: "no", example: "yes"),
        SchedulingOption(
            name: "Drain",
            meaning: """
                Limit how many instances may be down at once because of drains and preemption. It \
                applies to instances that must stop before they can start elsewhere; others are \
                started on the new machine first.
                """,
            values: "0 to \(Limits.count)", defaultValue: "1", example: "2"),
        SchedulingOption(
            name: "Secret",
            meaning: """
                Provide these secrets to the unit as files in $CREDENTIALS_DIRECTORY, which is \
                /run/secrets in a container. A TARGET gives the file another name or, in a \
                container, an absolute path. Secrets are fetched at each start by the agent. \
                A unit in a namespace gets the secrets of that namespace. See 'martlet secret put'.
                """,
            values: "a list of NAME or NAME:TARGET; a name has \(SecretMount.nameSyntax)",
            defaultValue: "none", example: "db-password"),
        SchedulingOption(
            name: "File",
            meaning: """
                Mount a copy of a local file or directory in the container of a Quadlet file. The \
                CLI makes the content part of the unit, so a change rolls out and is reverted with \
                it. With 'rw' the container may change its copy, until it next starts. Repeat the \
                option for more files, up to \(FileMount.limit >> 10) KiB in all.
                """,
            values: """
                SOURCE:PATH[:OPTIONS]; SOURCE is relative to the unit file, and OPTIONS are any of \
                ro, rw, mode=OCTAL, uid=NUMBER and gid=NUMBER, separated by commas
                """,
            defaultValue: "none", example: "nginx.conf:/etc/nginx/nginx.conf"),
        SchedulingOption(
            name: "Image",
            meaning: """
                Pull this container image before the unit is started or restarted, and pass it in \
                $MARTLET_IMAGE. All instances of one version of the unit file get the same digest.
                """,
            values: "an image reference", defaultValue: "Image= of [Container], or none",
            example: "nginx:1.27"),
        SchedulingOption(
            name: "Namespace",
            meaning: """
                Require the unit to be in this namespace, which is the prefix of its name, as in \
                'shop:web.service'. A namespace limits who may change the unit. Network= says \
                what the running unit reaches, and 'martlet compose confine' limits what it may do.
                """,
            values: "a name of up to \(Limits.word) letters, digits and '-'",
            defaultValue: "none; the unit's name decides", example: "shop"),
        SchedulingOption(
            name: "Job",
            meaning: """
                Run the unit to completion, and do not start it again after it succeeds. The \
                instances of a template run as many at a time as 'parallel' in Update= allows.
                """,
            values: "yes or no", defaultValue: "no", example: "yes"),
        SchedulingOption(
            name: "Schedule",
            meaning: """
                Run the unit as a job at these times. Implies Job=yes. Runs do not overlap, and \
                missed runs are made up by a single run.
                """,
            values: """
                a calendar event as for OnCalendar=, in UTC and whole seconds; see systemd.time(7)
                """,
            defaultValue: "none", example: "Mon..Fri 03:30"),
    ]
}
