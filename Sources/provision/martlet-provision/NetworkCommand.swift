import ArgumentParser
import Provisioner

/// What martlet-provision@network.service runs.
struct NetworkCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "network",
        abstract: "Write the platform's network settings for systemd-networkd.",
        discussion: """
            It reads the sources that need no network: NoCloud, a config drive, VMware's guestinfo and \
            DigitalOcean's metadata service. Malformed settings are reported on the console, and do not fail it.
            """)

    func run() throws { try BootRun.prepareNetwork() }
}
