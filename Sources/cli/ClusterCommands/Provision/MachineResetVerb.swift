package import ArgumentParser
internal import Base
internal import CloudConfig
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Join
internal import Provisioner
internal import Records
internal import Wire

package struct MachineResetVerb: Verb {
    package static let examples = [
        Example(
            "Take a machine out of the cluster and provision it again", "martlet machine reset w1"),
        Example("Reset this machine, as root", "martlet machine reset --local --yes"),
        Example(
            "Make a machine that booted from a copied disk a new one",
            "martlet machine reset --local --new-name w2"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "reset", "Return a machine to its state before provisioning, and reboot it.",
            more: """
                Deletes the machine's store data, certificates and provisioning history, and the files and \
                units that its cloud-config wrote. Users, SSH keys, container images and the data of \
                applications stay. The next boot provisions it from its boot source as a new machine. \
                It joins the cluster that it has left, or waits for it. It founds or joins another only \
                with --new-cluster, or with a cloud-config from another 'martlet cluster init'.

                A named machine is also removed from the cluster; drain it first. With --local the \
                cluster is not contacted: run 'martlet machine remove' afterwards.

                --new-name is for a machine whose disk is a copy of another's. It keeps its \
                cloud-config, and joins with the new name and its own machine ID and keys. The copied \
                volumes are moved to /var/lib/copied-from-NAME. Remove nothing from the cluster.
                """)
    }
    @Argument(help: "The name of the machine.") package var machine: String?
    @Flag(help: "Reset the machine that runs this command.") package var local = false
    @Flag(help: "With --local, do not reboot.") package var noReboot = false
    @Option(
        help: ArgumentHelp(
            "With --local, make a copy of another machine a new one with this name.",
            valueName: "name"))
    package var newName: String?
    @Flag(help: "With --local, forget the cluster, so that an empty one can be founded.")
    package var newCluster = false
    @Flag(help: "Go on even if it has the only copy of a volume.") package var force = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !newCluster || local && newName == nil else {
            throw .usage("--new-cluster needs --local, and does not go with --new-name")
        }
        if let machine, !local, !noReboot, newName == nil { return try reset(machine, session) }
        guard machine == nil, local else {
            throw .usage(
                "specify either a machine, or --local with an optional --no-reboot or --new-name")
        }
        let question = newName.map {
            "delete this machine's store data and keys, set its volumes aside and name it '\($0.printable)'"
        }
        try session.confirm(
            yes, question ?? "delete this machine's store data, certificates and configuration")
        let provisioner = try withCommandError { () throws(Diagnostic) in
            try Provisioner(root: nil, on: session.loop)
        }
        let outcome = provisioner.reset(
            reboots: !noReboot, newName: newName, forgetsCluster: newCluster)
        if let error = outcome.diagnostics.first(where: { $0.kind == .error }) {
            throw .failed("cannot reset this machine: \(error.message)")
        }
        let done = newName.map { "this machine is now '\($0)'" } ?? "this machine was reset"
        session.print(outcome.json, or: noReboot ? done : done + ", and reboots")
    }

    private func reset(_ name: String, _ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(of: nil, with: [.volumes])
        let machine = try session.resolveMachine(name, view)
        guard view.machines[machine] != nil else {
            throw .failed(
                "cannot reset '\(machine)': it is offline. Try 'martlet machine remove \(machine)'")
        }
        let members = try session.members().members
        let member = members.first { $0.name == machine }
        guard member == nil || members.count > 1 else {
            throw .failed(
                "cannot reset '\(machine)': it is the only member, and all data would be lost. Run this on it with --local"
            )
        }
        if !force { try view.refuseToDropVolumes(of: machine, "reset") }
        try session.confirm(
            yes,
            "remove '\(machine.printable)' from the cluster, delete its store data and reboot it")
        let channel = try ChangeChannel(session, locks: true)
        defer { channel.close() }
        var request = ChangeRequest(id: "", action: .reset)
        (request.source, request.jobSeconds, request.confirmationSeconds) = (
            "martlet machine reset", 1, 60
        )
        // The store refuses a removal that would cost its quorum; the machine is then not told to go on.
        let report = try channel.send(request, text: nil, to: machine) { () throws(CommandError) in
            if let member { try session.remove(member) }
        }
        guard report?.state == .done else {
            throw .failed(
                "'\(machine)' has not confirmed the reset. On it, run 'martlet machine reset --local'"
            )
        }
        channel.close()
        _ = try session.deleteRecords(of: machine, view, onlyIfOffline: false)
        try deleteLateRecords(of: machine, view, session)
        session.print(
            .array([.string(machine)]),
            or: Rendering.escapedLines([
                "'\(machine)' was removed from the cluster, and resets and reboots"
            ]))
    }

    /// Its daemons write some records again before they stop, which would keep it in the list.
    private func deleteLateRecords(
        of machine: String, _ view: ClusterView, _ session: CommandContext
    )
        throws(CommandError)
    {
        let (what, deadline) = ("look up '\(machine)'", session.loop.now + Limits.changePickup)
        // A machine that is joining again has a new identity.
        while session.loop.now < deadline,
            (try? session.readKey(Identity.key(of: machine), what)) == nil
        {
            if try session.readKey(SystemKeys.machines + machine.utf8, what) == nil {
                _ = try session.deleteRecords(
                    of: machine, view, onlyIfOffline: true, keepsIdentity: true)
                return
            }
            _ = session.loop.run(for: .milliseconds(250)) { false }
        }
    }
}
