package import ArgumentParser
internal import Roff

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
                  martlet status
                  # Start a unit and follow its logs
                  martlet unit start web.service
                  martlet unit journal -f web.service
                  # Write a key and read it back
                  martlet store put greeting hello
                  martlet store get greeting
                """,
            version: "martlet \(Command.version)", groupedSubcommands: groups)
    }

    private static var groups: [CommandGroup] {
        [
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    StatusVerb.self, ClusterTopVerb.self, EventsVerb.self, DashboardVerb.self,
                    ClusterNoun.self, MachineNoun.self,
                ]),
            CommandGroup(
                name: "Workload",
                subcommands: [RunVerb.self, UnitNoun.self, SecretNoun.self, TemplateNoun.self]),
            CommandGroup(
                name: "Service discovery",
                subcommands: [ServiceNoun.self, DNSNoun.self, TraceVerb.self]),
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

package struct StoreNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "store", abstract: "Read, write and administer the key-value store.",
            groupedSubcommands: [
                CommandGroup(
                    name: "Key",
                    subcommands: [
                        PutVerb.self, GetVerb.self, RangeVerb.self, DeleteVerb.self, TxnVerb.self,
                        WatchVerb.self, ImportVerb.self, ExportVerb.self, MirrorVerb.self,
                    ]),
                CommandGroup(
                    name: "Coordination",
                    subcommands: [LeaseNoun.self, LockVerb.self, ElectVerb.self]),
                CommandGroup(
                    name: "Cluster maintenance",
                    subcommands: [
                        MemberNoun.self, LeaderNoun.self, AlarmNoun.self, CompactVerb.self,
                        VersionVerb.self,
                    ]),
                CommandGroup(
                    name: "Backup and recovery",
                    subcommands: [
                        BackupVerb.self, RestoreVerb.self, VerifyVerb.self,
                        ForceNewClusterVerb.self,
                    ]),
                CommandGroup(
                    name: "Access control",
                    subcommands: [AuthNoun.self, UserNoun.self, RoleNoun.self, QuotaNoun.self]),
                CommandGroup(
                    name: "Diagnostic",
                    subcommands: [
                        TopVerb.self, MetricsVerb.self, SlowVerb.self, DigestVerb.self,
                        ScrubVerb.self, RecordingVerb.self, CheckNoun.self,
                    ]),
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct LeaseNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "lease", "Manage leases.",
            [
                LeaseGrantVerb.self, LeaseKeepAliveVerb.self, LeaseRevokeVerb.self,
                LeaseTimeToLiveVerb.self, LeaseListVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct MemberNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "member", "Manage the members of the store.",
            [
                MemberListVerb.self, MemberAddVerb.self, MemberPromoteVerb.self,
                MemberRemoveVerb.self, MemberUpdateVerb.self, MemberReplaceVerb.self,
                MemberWatchVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct LeaderNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "leader", "Show the leader or transfer leadership.",
            [LeaderShowVerb.self, LeaderMoveVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct AuthNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "auth", "Enable, disable or inspect authentication.",
            [AuthEnableVerb.self, AuthDisableVerb.self, AuthStatusVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct UserNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "user", "Manage users.",
            [
                UserAddVerb.self, UserGetVerb.self, UserListVerb.self, UserDeleteVerb.self,
                UserPasswordVerb.self, UserGrantRoleVerb.self, UserRevokeRoleVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct RoleNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "role", "Manage roles and their permissions.",
            [
                RoleAddVerb.self, RoleGetVerb.self, RoleListVerb.self, RoleDeleteVerb.self,
                RoleGrantVerb.self, RoleRevokeVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct QuotaNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "quota", "Set quotas and show their usage.",
            [QuotaSetVerb.self, QuotaListVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}
