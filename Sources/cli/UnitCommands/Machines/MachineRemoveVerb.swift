package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Join
internal import Placement
internal import Records
internal import Wire

package struct MachineRemoveVerb: Verb {
    package static let examples = [
        Example(
            "Remove a machine that has failed or was retired", "martlet machine remove m4 --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Remove an offline machine from the cluster.",
            more: """
                Deletes the machine's labels, cordon, reboot lock, version, unit assignments and identity, \
                and removes its store member unless that still answers. Its certificate is revoked on all \
                machines, and its name is free. For a machine that is running, use 'martlet machine retire'.
                """, aliases: ["rm"])
    }
    @Argument(help: "The name of the machine.") package var machine: String
    @Flag(help: "Go on even if it has the only copy of a volume.") package var force = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(of: nil, with: [.volumes])
        let identity = try? session.readKey(Identity.key(of: machine), "look up '\(machine)'")
        let machine = identity == nil ? try session.resolveMachineOrRecord(machine, view) : machine
        let online = CommandError.failed(
            "cannot remove '\(machine)': it is online. Use 'martlet machine retire', or 'martlet machine reset'"
        )
        guard view.machines[machine] == nil else { throw online }
        if !force { try view.refuseToDropVolumes(of: machine, "remove") }
        let member = (try? session.members())?.members.first { $0.name == machine }
        let isServing = member.map(session.answers) ?? false
        let more = member == nil || isServing ? "" : " and its store member"
        for record in view.volumes ?? [] where record.machine == machine && !record.abandoned {
            guard let binding = VolumeBinding(record) else { continue }
            session.note(
                ("warning: '\(record.unit)' has its data on '\(machine)', and cannot start until you "
                    + "promote a standby copy, restore a backup, or run '\(binding.abandonCommand)'")
                    .printable)
        }
        try session.confirm(yes, "remove the machine '\(TerminalText.escape(machine))'\(more)")
        if let member, !isServing { try session.remove(member) }
        guard
            try session.deleteRecords(
                of: machine, view, onlyIfOffline: true, keepsIdentity: isServing, leavesKeys: true)
        else { throw online }
        if isServing {
            session.note(
                "its store member still answers and stays. Try 'martlet store member remove \(machine)'"
            )
        }
        session.print(
            .array([.string(machine)]), or: Rendering.escapedLines(["'\(machine)' removed"]))
    }
}

extension CommandContext {
    fileprivate func answers(_ member: MemberInfo) -> Bool {
        member.reachable
            || member.clientAddresses.compactMap { try? Address($0) }.contains { address in
                let status: StatusResponse? = try? call("ask '\(member.name)'") {
                    $0.status(
                        of: address, CallPolicy(timeout: CommandBase.Limits.releaseTimeout),
                        then: $1)
                }
                return status?.header?.memberID == member.id
            }
    }
}
