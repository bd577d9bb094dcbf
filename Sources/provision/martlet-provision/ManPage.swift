import ArgumentParser
import DaemonMain
import Roff

/// martlet-provision(8).
enum ManPage {
    static var page: RoffPage {
        RoffPage(
            daemon: MartletProvision._dumpHelp(), version: DaemonMain.version, [ports, files],
            seeAlso: [("martlet", 1), ("martlet-cluster", 1), ("martlet-store", 8)])
    }

    private static let ports = ManPageSection(
        "Ports",
        terms: [
            ("2386 (TCP, TLS)", "On members: machines join and renew their certificates here."),
            ("4407 (TCP, loopback)", "Metrics and health; see --metrics-address."),
        ])

    private static let files = ManPageSection(
        "Files",
        terms: [
            ("/etc/martlet/provision.conf", "The settings, from the cloud-config."),
            (MachineFiles.pki, "ca.crt, machine.crt and machine.key; on members also ca.key."),
            (
                TrustFiles.state,
                "The cluster's CAs and revocations, as far as this machine knows them."
            ),
            (TrustFiles.denyList, "The revoked certificates. Every daemon refuses them."),
            (StoreSettings.clusterFile, "How to reach the store. Written when the machine joins."),
            ("/etc/martlet/store/NAME.conf", "On a member: the configuration of its store."),
            (MachineFiles.workerMarker, "Exists on a worker, and keeps the store from starting."),
            (MachineFiles.status, "The state (joining, joined or refused) and a message."),
        ])
}
