internal import Base

/// The files that the script adds to a machine's new state, as the input of its `write_files`.
///
/// The network and the user data are a NoCloud seed. So they come before the platform's, and outlast both
/// a reset and a later cloud-config.
package struct KeptFiles: Equatable, Sendable {
    private var lines: [UInt8] = []

    package var input: [UInt8] { lines + Array("end\n".utf8) }

    private static let seed = "lib/cloud/seed/nocloud"

    /// For the start from memory.
    package init(of report: HostReport) {
        add("\(KeptFiles.seed)/network-config", KeptNetwork(report).settings.line)
        add("\(KeptFiles.seed)/user-data", "#cloud-config", mode: "600")
        add(".state/etc/hostname", report.hostName)
    }

    /// For the installed system.
    package init(of report: HostReport, as machine: PlannedMachine, userData: [UInt8]) {
        add("\(KeptFiles.seed)/user-data", bytes: userData, mode: "600")
        guard machine.isTranslated, let address = machine.address else { return }
        // The daemons take only an address that the machine has. Packets still use the card's.
        let (link, path) = ("martlet-public", ".state/etc/systemd/network/85-martlet-public")
        add(
            path + ".netdev",
            "[NetDev]\nName=\(link)\nKind=dummy\nMTUBytes=\(KeptNetwork(report).mtu)")
        add(
            path + ".network",
            "[Match]\nName=\(link)\n\n[Link]\nRequiredForOnline=no\n\n[Network]\n"
                + "Address=\(address)/\(address.isIPv6Address ? 128 : 32)")
        add(".state/etc/martlet/address", address)
    }

    private mutating func add(_ path: String, _ text: String, mode: String = "644") {
        add(path, bytes: Array(text.utf8) + [0x0A], mode: mode)
    }

    private mutating func add(_ path: String, bytes: [UInt8], mode: String) {
        lines += "\(mode) \(path) \(Base64.encode(bytes))\n".utf8
    }
}

extension Kit {
    /// From memory, the machine starts no daemon, and reboots unless its installation begins.
    package func kernelArguments(for disk: Disk) -> String {
        let config = """
            #cloud-config
            coreos: {units: [{name: martlet.target, mask: true}]}
            bootcmd: [systemd-run --unit=martlet-return --on-active=\(Limits.returnMinutes)min systemctl reboot]

            """
        return "\(kernelArguments) martlet.platform=none martlet.takeover=\(disk.id) "
            + "systemd.set_credential_binary=martlet.user-data:\(Base64.encode(Array(config.utf8)))"
    }
}
