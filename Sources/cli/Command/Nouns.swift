package import ArgumentParser
internal import BackupCommands
internal import ClusterCommands
package import CommandBase
internal import StoreCommands
internal import UnitCommands

// The verbs of these nouns come from several targets.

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
                    subcommands: [AuthNoun.self, QuotaNoun.self]),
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

package struct ClusterNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "cluster",
            "Create a cluster, manage its credentials and join tokens, or recover it.",
            [
                ClusterCreateVerb.self, ClusterInitVerb.self, ClusterCredentialVerb.self,
                JoinTokenNoun.self, RotateCAVerb.self,
                ClusterRecoverVerb.self, ClusterForgetVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct BackupNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "backup", "Manage and restore the backups that the members take every hour.",
            more: """
                To get one application's data back, use 'martlet volume restore VOLUME'. 'martlet backup \
                restore' is for a cluster whose members are all lost.
                """,
            [
                BackupListVerb.self, BackupCreateVerb.self, BackupRestoreVerb.self,
                BackupGetVerb.self, BackupTargetNoun.self, BackupRunVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct MachineNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "machine", "Manage the machines that run units.",
            [
                MachineListVerb.self, MachineShowVerb.self, MachineWhyVerb.self,
                MachineAddVerb.self, MachineReplaceVerb.self, MachineRetireVerb.self,
                MachineLabelVerb.self,
                MachineCordonVerb.self, MachineUncordonVerb.self, MachineDrainVerb.self,
                MachineRemoveVerb.self, MachineResetVerb.self, MachineShellVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct SecretNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "secret", "Manage secrets that are passed to units as credentials.",
            [
                SecretPutVerb.self, SecretListVerb.self, SecretRemoveVerb.self,
                SecretSaveKeyVerb.self, SecretLoadKeyVerb.self, SecretRotateKeyVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct VolumeNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "volume", "List, move, back up and restore the data of units.",
            [
                VolumeListVerb.self, VolumeCreateVerb.self, VolumeRemoveVerb.self,
                VolumeMoveVerb.self, VolumePromoteVerb.self,
                VolumeCancelVerb.self,
                VolumeExportVerb.self, VolumeImportVerb.self, VolumeBackupVerb.self,
                VolumeRestoreVerb.self,
                VolumePruneVerb.self, VolumeAbandonVerb.self,
            ])
    }

    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}
}
