import ArgumentParser
import DaemonMain
import Roff
import UpdateConfig

/// martlet-update(8). The options come from the flags.
enum ManPage {
    static var page: RoffPage {
        RoffPage(
            daemon: MartletUpdate._dumpHelp(), version: DaemonMain.version,
            [automatic, trial, access, files],
            seeAlso: [
                ("martlet", 1), ("martlet-update", 1), ("martlet-release", 1), ("systemd-boot", 7),
            ]
        )
    }

    private static let automatic = ManPageSection(
        "Automatic updates",
        [
            "With --source or --server and the strategy 'cluster', the daemon downloads a new "
                + "release, and the leading scheduler rolls it out in the maintenance window. If the "
                + "release breaks an application, the machines go back, and that version is not "
                + "taken again. This also holds for a cluster of one machine."
        ])

    private static let trial = ManPageSection(
        "Trial boots",
        [
            "A new release has three tries. Its boot is confirmed when the Martlet daemons of this "
                + "machine, the units of --health-unit and, after a coordinated reboot, its services "
                + "as another machine sees them pass three rounds of health checks in a row. If one is unhealthy at the "
                + "boot deadline, the release is marked bad and the machine reboots into the other "
                + "slot, provided that slot is good.",
            "If martlet-update fails or does not start in a trial boot, "
                + "martlet-update-fallback.service reboots the machine, which uses up one try.",
        ])

    private static let access = ManPageSection(
        "Access",
        [
            "On port \(UpdateConfig.port), any certificate of the cluster's CA may read the status and "
                + "fetch cached releases. All changes need the common name 'root'."
        ])

    private static let files = ManPageSection(
        "Files",
        terms: [
            ("/etc/martlet/update.conf", "Settings, with the names of the flags."),
            (
                Paths.releaseKeys + "/*.pub",
                "The trusted release keys. Without one, nothing installs."
            ),
            (Paths.ownReleaseKeys + "/*.pub", "Further trusted keys, from the cloud-config."),
            (Paths.entries + "/martlet-*.conf", "The boot entries of the slots."),
            (Paths.journal, "The pending update, the version floor, a hold, and the history."),
            (Paths.cache, "The bundles of the last two versions, for this machine and its peers."),
            (Paths.failure, "Why the last trial boot failed."),
        ])
}
