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
                Without --host or a config file, martlet connects to the cluster that this machine \
                belongs to. Global options are accepted before or after any subcommand.

                EXAMPLES:
                  # Check the health of the cluster
                  martlet health
                  # Start a unit and follow its logs
                  martlet unit start web.service
                  martlet unit journal -f web.service
                  # Write a key and read it back
                  martlet store put greeting hello
                  martlet store get greeting
                """,
            version: "martlet \(Program.version)", groupedSubcommands: groups)
    }

    private static var groups: [CommandGroup] {
        [
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    HealthVerb.self, StatusVerb.self, ClusterTopVerb.self, EventsVerb.self,
                    DashboardVerb.self, WebhookNoun.self, SupportBundleVerb.self,
                    ClusterNoun.self, MachineNoun.self, BackupNoun.self,
                ]),
            CommandGroup(
                name: "Workload",
                subcommands: [
                    ComposeNoun.self,
                    RunVerb.self, ApplicationListVerb.self, UnitNoun.self, VolumeNoun.self,
                    ImageNoun.self, SecretNoun.self,
                    TemplateNoun.self,
                ]),
            CommandGroup(
                name: "Service discovery",
                subcommands: [
                    ServiceNoun.self, DNSNoun.self, IngressNoun.self, TraceVerb.self,
                    FirewallVerb.self,
                ]),
            CommandGroup(name: "Key-value store", subcommands: [StoreNoun.self, KeysNoun.self]),
            CommandGroup(
                name: "Setup and update",
                subcommands: [
                    ProvisionNoun.self, InstallVerb.self, CertNoun.self, TokenNoun.self,
                    UpdateNoun.self,
                    UpdateServerNoun.self, ReleaseNoun.self,
                ]),
        ]
    }

    @OptionGroup(title: "Global options") package var globalOptions: GlobalOptions

    @Option(
        name: .customLong("generate-man-pages"),
        help: ArgumentHelp("Write the man pages to this directory.", visibility: .hidden))
    package var manPages: String?

    package init() {}

    /// Runs `martlet` without a subcommand.
    func perform(_ terminal: Terminal) throws(CommandError) {
        guard let folder = manPages else {
            throw CommandLookup.missingSubcommand(CommandLookup.Match())
        }
        for page in try ManPages.pages() {
            if let reason = page.write(into: folder) { throw .failed(reason) }
            terminal.print("\(folder)/\(page.name)")
        }
    }
}
