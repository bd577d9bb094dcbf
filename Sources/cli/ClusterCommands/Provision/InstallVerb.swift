package import ArgumentParser
internal import Base
internal import CloudConfig
package import CommandBase
internal import Installer
internal import PlatformData
internal import Provisioner

package struct InstallVerb: Verb {
    package static let examples = [
        Example(
            "Install a member on a blank disk",
            "martlet install /dev/sda --cloud-config member.yaml"),
        Example(
            "Erase another system",
            "martlet install /dev/nvme0n1 --cloud-config worker.yaml --wipe --yes"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "install", "Install the running release on a disk.",
            more: """
                Run it as root on a machine that has booted Martlet by PXE or from a USB drive. The disk \
                boots by UEFI. A disk that is in use is always refused, and one that has data is refused \
                without --wipe.
                """)
    }

    @Argument(help: "The whole disk, such as /dev/sda.") package var disk: String
    @Option(
        help: ArgumentHelp(
            "The cloud-config of the installed machine: a file, a URL or '-'.", valueName: "file"))
    package var cloudConfig: String?
    @Flag(help: "Erase the partitions and file systems that the disk has.") package var wipe = false
    @Flag(help: "With --wipe, do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let text = try cloudConfig.map { (file) throws(CommandError) in try validText(file, session)
        }
        let installer = Installer(disk: disk, on: session.loop)
        let found = try withCommandError { () throws(Diagnostic) in try installer.inspect() }
            .joined(separator: ", ")
        guard found.isEmpty || wipe else {
            throw .failed(
                "cannot install on '\(disk)': it has data (\(found)). To erase all of it, add --wipe"
            )
        }
        _ = try withCommandError { () throws(Diagnostic) in try installer.runningRelease() }
        if !found.isEmpty { try session.confirm(yes, "erase '\(disk)' with its data (\(found))") }
        try withCommandError { () throws(Diagnostic) in try installer.install(userData: text) }
        session.print(
            Rendering.object([("installed", .string(disk))]),
            or: "installed on '\(disk)'. Remove the boot medium, and reboot from this disk")
    }

    private func validText(_ file: String, _ session: CommandContext) throws(CommandError)
        -> [UInt8]
    {
        let text = try session.userData(file).text ?? []
        let reading = Validation.read(text, parsers: session.daemonParsers)
        for diagnostic in reading.diagnostics {
            session.terminal.printError(diagnostic.description)
        }
        guard reading.config != nil else {
            throw CommandError(.exited(ProvisionOutput.invalidConfig), "")
        }
        return text
    }
}
