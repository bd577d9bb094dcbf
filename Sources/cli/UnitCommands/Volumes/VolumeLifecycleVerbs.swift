package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Records
internal import VolumeControl
internal import Wire

package struct VolumeCreateVerb: Verb {
    package static let examples = [
        Example("Make the external volume of a Compose file", "martlet volume create uploads"),
        Example("Choose its machine", "martlet volume create pgdata --machine m2"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "create", "Make an empty podman volume before any unit has it.",
            more: """
                The units that name it then start on its machine. Without a namespace, it joins that \
                of the first such unit. A volume that exists is left as it is. To fill a new volume, \
                use 'martlet volume import'. Needs the permission for 'martlet machine shell'.
                """)
    }

    @Argument(help: "The name of the volume.") package var name: String
    @Option(
        help:
            "The machine to make it on. Default: that of other unused volumes, or the one with the fewest."
    )
    package var machine: String?
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = try VolumeClient(session, for: name)
        let address = VolumeAddress(name, namespace: session.namespace)
        let report = { (machine: String, isNew: Bool) in
            session.print(
                JSON([
                    "name": .string(address.name), "machine": .string(machine),
                    "created": .bool(isNew),
                ]),
                or: (isNew
                    ? "created the podman volume '\(address)' on '\(machine)'"
                    : "'\(address)' exists on '\(machine)' already").printable)
        }
        if let home = address.home(in: client.view) { return report(home, false) }
        let creation = try VolumeCreation(address, on: machine, client.view, session)
        try client.create(creation)
        report(creation.machine, true)
    }
}

extension VolumeCreation {
    /// `machine` is as the operator has written it.
    init(
        _ address: VolumeAddress, on machine: String?, _ view: ClusterView,
        _ session: CommandContext
    )
        throws(CommandError)
    {
        var target: String?
        if let machine { target = try session.resolveMachine(machine, view) }
        self = try CommandError.mapping(
            VolumeCreation(
                [VolumeName(name: address.name)], namespace: address.namespace, machine: target,
                in: view))
    }
}

package struct VolumeRemoveVerb: Verb {
    package static let examples = [
        Example("Delete a volume with all its copies", "martlet volume remove pgdata"),
        Example("Delete only what m3 has of it", "martlet volume remove pgdata --machine m3"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Delete a volume that no unit names.",
            more: """
                Its standby, diverged and abandoned copies are deleted too, and its backups stay. A \
                machine that is offline deletes its copies when it returns.
                """, aliases: ["rm"])
    }

    @Argument(help: VolumeChoice.nameHelp) package var name: String
    @Option(help: "Only the copies on this machine. Units may go on using another.")
    package var machine: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let shown = try plan(session).machines
        let what = "'\(name)' on \(Formatting.names(shown))".printable
        try session.confirm(yes, "delete all data of \(what)")
        // The answer may have taken long, and it covers only what was shown.
        let (removal, time) = (try plan(session), Loop.wallClock)
        let writes = removal.writes(
            at: time.nanoseconds, cluster: try session.client().clusterID ?? 0)
        guard removal.machines == shown, try session.commit("remove \(what)", writes) else {
            throw .failed("the volume's records have just changed, and nothing was done. Try again")
        }
        session.recordRequest("remove the volume \(what)", machine: "", units: [], at: time)
        let view = try wait(for: removal, session)
        for machine in shown where view.machines[machine] == nil {
            session.note("'\(machine)' is offline, and deletes its copy when it returns".printable)
        }
        session.print(.strings(shown), or: "removed \(what)")
    }

    private func plan(_ session: CommandContext) throws(CommandError) -> VolumeRemoval {
        let view = try VolumeClient(session, for: name).view
        return try CommandError.mapping(
            VolumeRemoval(VolumeAddress(name, namespace: session.namespace), on: machine, in: view))
    }

    private func wait(for removal: VolumeRemoval, _ session: CommandContext) throws(CommandError)
        -> ClusterView
    {
        let deadline = session.loop.now + (globalOptions.timeout?.span ?? CommandBase.Limits.wait)
        while true {
            let view = try VolumeClient(session, for: name).view
            guard let remainder = removal.remainder(in: view) else { return view }
            guard !remainder.hasFailed, session.loop.now < deadline else {
                throw .failed("\(remainder.text). It keeps trying".printable)
            }
            _ = session.loop.run(for: Limits.volumeRemovalInterval) { false }
        }
    }
}
