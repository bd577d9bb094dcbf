package import ArgumentParser
internal import BackupCommands
internal import Base
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Join
internal import Membership
internal import Takeover

package struct ClusterRecoverVerb: Verb {
    package static let examples = [
        Example("Recover from the loss of a majority of the members", "martlet cluster recover"),
        Example(
            "Recover from the loss of all members",
            "martlet cluster recover ./cluster --backup latest"),
        Example(
            "Do so on three new machines",
            "martlet cluster recover --backup latest root@203.0.113.4 root@203.0.113.5 root@203.0.113.6"
        ),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "recover", "Recover a cluster that has lost its quorum or all of its members.",
            more: """
                Makes the surviving member with the longest log the first member of a new cluster. \
                If none has survived, pass --backup, and name new machines or boot blank ones with \
                member.yaml at the members' addresses. The command says what will be lost, and asks. It then \
                waits until all members that respond have joined, for up to --timeout (10m by \
                default). With --backup, it goes on as 'martlet volume restore --lost' does, and \
                brings back the pushed images and the volumes of lost machines.

                New machines are checked and installed as by 'martlet machine add'.

                The members do the work themselves. If the command is interrupted, run it again to \
                see the end. No data directory is deleted, and workers and their units keep \
                running. A rollout that was under way is paused.
                """)
    }

    @Argument(
        help: ArgumentHelp(
            "The directory from 'martlet cluster init', and any new machines. The default directory is "
                + "the one that your credentials came from. Without --backup and machines, a config file is enough.",
            valueName: "dir|[user@]host"))
    package var arguments: [String] = []
    @Option(
        help: ArgumentHelp(
            "Restore this backup: a file, the newest in a directory or at an s3:// address, or "
                + "'latest' for the newest in the cluster's backup target.", valueName: "backup"))
    package var backup: String?
    @OptionGroup package var flags: RecoveryFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let own = OperatorFolder.find(session)?.path
        // Without a folder to go by, the first argument can only be one.
        let named = arguments.first.flatMap {
            own == nil || $0.contains("/") && !$0.contains("://") || Descriptor.exists($0)
                ? $0 : nil
        }
        let hosts = Array(arguments.dropFirst(named == nil ? 0 : 1))
        let dir = named ?? (backup == nil && hosts.isEmpty ? nil : own)
        try flags.recover(dir, from: backup, on: hosts, session)
    }
}

/// The flags and the work that `cluster recover` and `backup restore` share.
package struct RecoveryFlags: ParsableArguments {
    @Option(help: ArgumentHelp("Begin the new cluster on this member.", valueName: "member"))
    package var from: String?
    @Flag(help: "Let the backup replace data that members still have.")
    package var overwrite = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    package init() {}

    func recover(
        _ dir: String?, from backup: String?, on hosts: [String], _ session: CommandContext
    )
        throws(CommandError)
    {
        var recovery = ClusterRecovery(
            dir: dir, backup: backup, from: from, overwrite: overwrite, yes: yes)
        guard let dir, !hosts.isEmpty else { return try recovery.perform(session) }
        recovery.hasNewMachines = true
        let (folder, survey) = (try OperatorFolder(dir), try HostSurvey(session))
        let cluster = CommandContext(
            nestedIn: session, config: session.globalOptions.config ?? folder.config)
        defer { cluster.close() }
        try recovery.perform(session) { () throws(CommandError) in
            let known = try KnownMachines(in: dir)
            let checked = try survey.check(hosts, authorities: folder.authorities, known: known)
            guard backup != nil, !overwrite else { return }
            try found(
                on: Array(checked.prefix(Membership.wanted(among: checked.count))), known, folder,
                survey, cluster)
        }
        let growth = try Growth(hosts, folder, survey, cluster)
        try growth.plan(isAgreed: yes)
        // What the lost machines leave behind shows only when their leases have ended, so it is not judged.
        try growth.install(earlier: nil)
        for line in growth.machines.arrivals + growth.machines.dnsRecords {
            cluster.terminal.printError(line)
        }
        session.note("'martlet machine retire NAME' removes a machine that is lost")
    }

    /// Makes the machines the blank members that a backup is restored on.
    private func found(
        on hosts: [CheckedHost], _ known: KnownMachines, _ folder: OperatorFolder,
        _ survey: HostSurvey,
        _ session: CommandContext
    ) throws(CommandError) {
        let isBegun =
            hosts.contains(where: \.state.isAssigned)
            && hosts.allSatisfy { known[host: $0.remote.host] != nil }
        if !isBegun {
            let listed = try session.hosts().compactMap { Join.host(of: $0.description) }
            let answers = session.loop.gather(listed) { session.loop.connects(to: $0, then: $1) }
            // A new machine at an old address listens there while it is checked.
            let taken = session.loop.gather(hosts) { $0.remote.findAddress(then: $1) }
            if let (alive, _) = zip(listed, answers).first(where: { $1 && !taken.contains($0) }) {
                throw .failed(
                    "a member still answers at \(alive). Recover from it without --backup, or shut it down. "
                        + "Nothing was changed")
            }
        }
        let machines = try Founding(hosts, survey, earlier: isBegun ? known : nil).machines
        let run = InstallationRun(
            hosts, as: machines, survey, authorities: folder.authorities, isForRecovery: true,
            session)
        try run.confirm(yes)
        try run.run(in: folder.path, members: machines.members) { folder }
        try MemberFollowing(session, folder).replace(
            with: machines.members, reachedAt: machines.outsideHosts)
    }
}
