package import ArgumentParser
internal import BackupCommands
internal import ClusterQueries
package import CommandBase

package struct BackupRestoreVerb: Verb {
    package static let examples = [
        Example("Restore the newest backup on blank members", "martlet backup restore"),
        Example(
            "Restore it on three new machines",
            "martlet backup restore latest root@203.0.113.4 root@203.0.113.5 root@203.0.113.6"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "restore", "Restore a cluster whose members are all lost.",
            more: """
                For one application's data, use 'martlet volume restore' instead. If a member has \
                survived, use 'martlet cluster recover', which loses less.

                Name new machines, or boot blank ones with member.yaml at the members' addresses. The \
                command says what will be lost, and asks. It restores the store, and then the pushed \
                images and the volumes of lost machines. If it is interrupted, run it again. It changes \
                nothing while a member has data, unless --overwrite is given.

                This is 'martlet cluster recover --backup' with the directory that your credentials came \
                from. For another directory, add --config DIR/config.
                """)
    }

    @Argument(
        help: ArgumentHelp(
            "'latest' (the default) or a name from 'martlet backup list', a file, or the newest in a "
                + "directory or at an s3:// address."))
    package var backup: String?
    @Argument(help: ArgumentHelp("New machines to restore it on.", valueName: "[user@]host"))
    package var hosts: [String] = []
    @OptionGroup package var flags: RecoveryFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = try RestoreRequest((backup.map { [$0] } ?? []) + hosts)
        if !flags.overwrite { try RestoreRequest.refuseRunningCluster(session) }
        guard let folder = OperatorFolder.find(session) else {
            throw .usage(
                "restoring a whole cluster needs the directory from 'martlet cluster init': add "
                    + "--config DIR/config. \(RestoreRequest.volumeAdvice())")
        }
        try flags.recover(folder.path, from: request.backup, on: request.hosts, session)
    }
}
