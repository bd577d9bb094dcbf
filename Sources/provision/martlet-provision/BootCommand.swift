import ArgumentParser
import Provisioner

/// What martlet-provision@boot.service runs.
struct BootCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "boot", abstract: "Apply the machine's cloud-config and start martlet.target.",
        discussion: """
            The cloud-config is /var/lib/martlet/provision/user-data, else QEMU's fw_cfg item \
            opt/org.martlet/config, else openstack/latest/user_data on a drive labelled config-2. If it \
            has not changed, only unit commands and runtime files are repeated. \
            'martlet provision status' shows the result.
            """)

    func run() throws {
        guard BootRun.perform() else { throw ExitCode.failure }
    }
}
