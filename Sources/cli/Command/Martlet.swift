package import ArgumentParser
internal import BackupCommands
internal import ClusterCommands
package import CommandBase
internal import ComposeCommands
internal import IngressCommands
internal import Roff
internal import ServiceCommands
internal import StoreCommands
internal import UnitCommands
internal import UpdateCommands

/// The root of the command tree.
package struct Martlet: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "martlet", abstract: "Manage a Martlet cluster.",
            usage: "martlet [<global options>] <subcommand>",
            discussion: """
                \(connectionNote)

                EXAMPLES:
                  # Turn three machines into a cluster
                  martlet cluster create root@203.0.113.1 root@203.0.113.2 root@203.0.113.3
                  # Deploy the Compose file in this directory, and look at it
                  martlet compose up
                  martlet ps
                  martlet health
                  # List every command, and the global options
                  martlet help all
                  martlet help options
                """,
            version: "martlet \(Program.version)", groupedSubcommands: groups)
    }

    static let connectionNote = """
        Without --host or a config file, martlet connects to the cluster that this machine \
        belongs to. Global options are accepted before or after any subcommand.
        """

    /// In the order in which people need them. What comes from CoreOS and etcd stays last.
    static var groups: [CommandGroup] {
        [
            CommandGroup(name: "Create", subcommands: [ClusterNoun.self, MachineNoun.self]),
            CommandGroup(
                name: "Deploy",
                subcommands: [
                    ComposeNoun.self, RunVerb.self, UnitNoun.self, SecretNoun.self, ImageNoun.self,
                    IngressNoun.self,
                ]),
            CommandGroup(
                name: "Look",
                subcommands: [
                    ApplicationListVerb.self, LogsVerb.self, StatsVerb.self, HealthVerb.self,
                    DashboardVerb.self,
                    StatusVerb.self, ClusterTopVerb.self, EventsVerb.self, WebhookNoun.self,
                    PortForwardVerb.self, SupportBundleVerb.self,
                ]),
            CommandGroup(
                name: "Update",
                subcommands: [
                    UpdateNoun.self, RolloutNoun.self, ProvisionNoun.self, ReleaseNoun.self,
                ]),
            CommandGroup(name: "Back up", subcommands: [BackupNoun.self, VolumeNoun.self]),
            CommandGroup(
                name: "Control access", subcommands: [UserNoun.self, RoleNoun.self, CertNoun.self]),
            CommandGroup(
                name: "Inspect the network",
                subcommands: [
                    ServiceNoun.self, DNSNoun.self, TraceVerb.self, FirewallVerb.self,
                    IsolationVerb.self,
                ]),
            CommandGroup(name: "Install by hand", subcommands: [InstallVerb.self]),
            CommandGroup(
                name: "From CoreOS and etcd",
                subcommands: [
                    StoreNoun.self, KeysNoun.self, TokenNoun.self, TemplateNoun.self,
                    UpdateServerNoun.self,
                ]),
        ]
    }

    @OptionGroup(title: "Global options") package var globalOptions: GlobalOptions

    @Option(
        name: .customLong("generate-man-pages"),
        help: ArgumentHelp("Write the man pages to this directory.", visibility: .hidden))
    package var manPages: String?

    package init() {}

    /// Runs `martlet` without a subcommand, which is a usage error.
    func perform(_ terminal: Terminal) throws(CommandError) {
        guard let folder = manPages else {
            for line in Overview.firstScreen.split(
                separator: "\n", omittingEmptySubsequences: false)
            {
                terminal.printError(String(line))
            }
            throw CommandError(.exited(2), "")
        }
        for page in try ManPages.pages() {
            if let reason = page.write(into: folder) { throw .failed(reason) }
            terminal.print("\(folder)/\(page.name)")
        }
    }
}
