import ArgumentParser
import Provisioner

/// What martlet-provision@boot.service runs.
struct BootCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "boot", abstract: "Apply the machine's cloud-config and start martlet.target.",
        discussion: """
            The cloud-config comes from /var/lib/martlet/provision/user-data, the kernel command line, a \
            credential, fw_cfg, NoCloud, a config drive or the platform's metadata service. If it has not \
            changed, only unit commands and runtime files are repeated. \
            'martlet provision status' shows the result.
            """)

    func run() throws {
        let code = BootRun.perform()
        guard code == 0 else { throw ExitCode(code) }
    }
}
