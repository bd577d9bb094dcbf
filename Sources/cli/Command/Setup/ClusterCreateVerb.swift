package import ArgumentParser
internal import Base
internal import ClusterCommands
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Daemon
internal import EventLoop
internal import Join
internal import NetworkModel
internal import Patches
internal import Provisioner
internal import TLS
internal import Takeover
internal import UpdateCommands
internal import Wire

package struct ClusterCreateVerb: Verb {
    package static let examples = [
        Example(
            "Turn three rented machines into a cluster",
            "martlet cluster create root@203.0.113.1 root@203.0.113.2 root@203.0.113.3"),
        Example(
            "Create a second cluster of one machine",
            "martlet cluster create ubuntu@test.example.org --context test"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "create", "Turn running Debian or Ubuntu machines into a cluster, over SSH.",
            more: """
                Checks all machines, shows the disks that it will erase, and asks. It then installs \
                Martlet on each, and keeps its addresses, host name, SSH host key and your keys. A machine \
                that runs the image only joins. It logs in with your ssh and its configuration, as root \
                or with sudo, without a password.

                Until a disk is written, a reboot returns to the old system. If the command is \
                interrupted, run it again. --timeout is the time for one step of a machine (default: 15m).
                """)
    }

    @Argument(help: ArgumentHelp("The machines.", valueName: "[user@]host")) package var hosts:
        [String]
    @Option(
        help: ArgumentHelp(
            "Where to keep the cluster's keys. Default: ~/martlet-cluster, or ~/martlet-cluster-CONTEXT.",
            valueName: "directory"))
    package var dir: String?
    @Option(
        help: ArgumentHelp(
            "A setting of martlet-store(8) for all members. May be repeated.",
            valueName: "key=value"))
    package var storeOption: [String] = []
    @Flag(help: "Do not let the cluster install Debian's updates by itself.")
    package var noPatches = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    /// etcd's timing, for members that talk over the internet.
    private static let spreadOptions = ["election-ms=1000", "heartbeat-ms=100"]

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let config = try UserContext(session).path else { throw .usage("HOME is not set") }
        let path = try OperatorFolder.place(dir, session)
        _ = try options(adding: [], session)
        let known = try KnownMachines(in: path)
        var folder = try existingFolder(at: path, known)
        try refuseOtherCluster(in: config, than: folder)
        let survey = try HostSurvey(session)
        let checked = try survey.check(hosts, authorities: folder?.authorities ?? [], known: known)
        if folder != nil { try refuseStrangers(among: checked, known, path) }
        let founding = try Founding(checked, survey, earlier: folder == nil ? nil : known)
        let run = InstallationRun(
            checked, as: founding.machines, survey, authorities: folder?.authorities ?? [], session)
        try run.confirm(yes)
        try Descriptor.makeFolder(path)
        if folder == nil { try KnownMachines.update(in: path) { $0.machines = [] } }
        let members = (folder == nil ? founding.machines : known.machines).members
        try run.run(in: path, members: members) { () throws(CommandError) in
            if folder == nil { folder = try writeFolder(at: path, founding, session) }
            return folder!
        }
        if !Descriptor.exists(config) {
            try ClusterFiles.install(from: OperatorFolder(path), as: config)
        }
        let cluster = CommandContext(nestedIn: session, config: config)
        defer { cluster.close() }
        try ClusterWait(cluster).settle(
            founding.machines, earlier: [], done: "all machines have joined")
        let machines = try KnownMachines(in: path).machines.filter { !$0.isPending }
        report(machines, path, config, patches: turnPatchesOn(cluster), session)
    }

    /// The cluster works without them, so a failure is only reported. A repeated command leaves an
    /// operator's choice alone.
    private func turnPatchesOn(_ cluster: CommandContext) -> (window: String?, notice: String) {
        var change = PatchChange()
        (change.isOn, change.isDefault) = (!noPatches, !noPatches)
        do throws(CommandError) {
            var patches = try cluster.updateCluster().patches
            if noPatches {
                patches = try PatchSetup(cluster).commit(change, "turn patches off").patches
            } else if patches.settings.since == 0 {
                patches = try PatchSetup(cluster).turnOn(change, builder: nil).patches
            }
            guard patches.settings.on else {
                return (
                    nil,
                    "Debian's updates are not installed until you run 'martlet update patches on'."
                )
            }
            let advice = " To change that, see 'martlet update patches --help'."
            return (patches.windowText, PatchSetup.notice(patches) + advice)
        } catch {
            return (nil, "Debian's updates are not installed: \(error.message).")
        }
    }

    /// Before its keys are written, the folder has only the record of the machines.
    private func existingFolder(at path: String, _ known: KnownMachines) throws(CommandError)
        -> OperatorFolder?
    {
        if Descriptor.exists(path + "/config") { return try OperatorFolder(path) }
        let isUnfinished = !known.machines.isEmpty && known.machines.allSatisfy(\.isPending)
        let names = ((try? SmallFile.names(in: path)) ?? []).filter {
            !$0.hasPrefix(KnownMachines.fileName)
        }
        guard isUnfinished || names.isEmpty else {
            throw .failed("'\(path)' holds other files. Choose another directory with --dir")
        }
        return nil
    }

    /// The next command would go to that cluster.
    private func refuseOtherCluster(in config: String, than folder: OperatorFolder?)
        throws(CommandError)
    {
        guard Descriptor.exists(config), folder?.isCluster(ofConfig: config) != true else { return }
        throw .failed(
            "'\(config)' has the credentials of another cluster. Give the new one a name with --context NAME"
        )
    }

    private func refuseStrangers(among hosts: [CheckedHost], _ known: KnownMachines, _ path: String)
        throws(CommandError)
    {
        for host in hosts {
            if let planned = known[host: host.remote.host],
                planned.isPending || host.state.isAssigned
            {
                continue
            }
            throw .failed(
                "'\(path)' has the keys of a cluster that '\(host.remote.host)' is no part of. Use 'martlet "
                    + "machine add' for that cluster, or --context NAME for a new one. Nothing was changed"
            )
        }
    }

    private func options(adding defaults: [String], _ session: CommandContext) throws(CommandError)
        -> [StoreOption]
    {
        let isTimed = storeOption.contains {
            $0.hasPrefix("election-ms") || $0.hasPrefix("heartbeat-ms")
        }
        let options: [StoreOption]
        do { options = try StoreOption.list(storeOption + (isTimed ? [] : defaults)) } catch {
            throw .usage(error.description)
        }
        if let error = session.daemonParsers.errors(in: options).first {
            throw .usage(error.message)
        }
        return options
    }

    private func writeFolder(at path: String, _ founding: Founding, _ session: CommandContext)
        throws(CommandError) -> OperatorFolder
    {
        let defaults = founding.layout?.isSpread == true ? ClusterCreateVerb.spreadOptions : []
        var files = ClusterFiles(
            members: founding.machines.members, sshKeys: [],
            storeOptions: try options(adding: defaults, session),
            hasFirewall: true, issuer: .makeClusterCA(at: Validity.now))
        (files.range, files.outsideHosts) = (
            founding.layout?.range?.description, founding.machines.outsideHosts
        )

        files.removeRemains(in: path)
        try files.write(into: path)
        return try OperatorFolder(path)
    }

    private func report(
        _ machines: [PlannedMachine], _ path: String, _ config: String,
        patches: (window: String?, notice: String), _ session: CommandContext
    ) {
        let context = ((try? UserContext(session))?.name).map { " --context \($0)" } ?? ""
        let lines =
            [
                "The cluster is healthy, with \(Formatting.count(machines.count, "machine")). Your credentials are in \(config).",
                "",
                "Keep \(path) secret, and keep a copy of it elsewhere. It has the cluster's keys:",
                "without it, you cannot add a machine, read a backup, or recover from the loss of the members.",
                "", patches.notice,
            ] + machines.dnsRecords + ["", "Next: martlet compose up\(context)"]
        session.print(
            Rendering.object([
                ("machines", machines.json), ("directory", .string(path)),
                ("config", .string(config)),
                ("patch_window", patches.window.map(JSON.string) ?? .null),
            ]),
            or: lines.joined(separator: "\n"))
    }
}
