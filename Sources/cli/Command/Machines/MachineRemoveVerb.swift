package import ArgumentParser
internal import Base
internal import Client
internal import EventLoop
internal import Fleet
internal import Join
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
                and removes its store member unless that still answers. Its certificate then gives no \
                access, and its name is free. For a machine that is running, use 'martlet machine reset'.
                """)
    }
    @Argument(help: "The name of the machine.") package var machine: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let book = try session.clusterSnapshot(allNamespaces: true)
        let identity = try? session.readKey(Identity.key(of: machine), "look up '\(machine)'")
        let machine = identity == nil ? try session.resolveMachineOrRecord(machine, book) : machine
        let online = CommandError.failed(
            "cannot remove '\(machine)': it is online. Drain it and shut it down, or use 'martlet machine reset'"
        )
        guard book.machines[machine] == nil else { throw online }
        let member = (try? session.members())?.members.first { $0.name == machine }
        let isServing = member.map(session.answers) ?? false
        let more = member == nil || isServing ? "" : " and its store member"
        try session.confirm(yes, "remove the machine '\(TerminalText.escape(machine))'\(more)")
        if let member, !isServing { try session.remove(member) }
        guard
            try session.deleteRecords(
                of: machine, book, onlyIfOffline: true, keepsIdentity: isServing)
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
                    $0.status(of: address, CallPolicy(timeout: Limits.releaseTimeout), then: $1)
                }
                return status?.header?.memberID == member.id
            }
    }

    /// A leader hands over before it is removed, and its successor is busy until its first commit.
    @discardableResult
    func remove(_ member: MemberInfo) throws(CommandError) -> MemberListResponse {
        let deadline = Loop.clock + (retryPolicy.timeout ?? Limits.timeout)
        while true {
            let answer: MemberListResponse? = try call("remove member '\(member.name)'") {
                client, then in
                client.removeMember(MemberRemoveRequest(id: member.id), retryPolicy) { result in
                    if case .failure(let failure) = result, failure.code == .membershipBusy,
                        Loop.clock < deadline
                    {
                        return then(.success(nil))
                    }
                    then(result.map { $0 })
                }
            }
            if let answer { return answer }
            _ = loop.run(for: .milliseconds(100)) { false }
        }
    }

    /// False if the machine is online although it must not be.
    func deleteRecords(
        of machine: String, _ book: SchedulerState, onlyIfOffline: Bool, keepsIdentity: Bool = false
    ) throws(CommandError) -> Bool {
        let name = Array(machine.utf8)
        let assignments = book.locations.keys.sorted().filter { unit in
            book.locations[unit]?.contains { $0.machine == machine } == true
        }.map { SystemKeys.assignments + name + Array("/\($0)".utf8) }
        var folders = [SystemKeys.machineMarks, SystemKeys.reboots, SystemKeys.updateRecords]
        // A role that may manage machines need not have access to these.
        let identity = try? readKey(Identity.key(of: machine), "look up '\(machine)'")
        if try mayRead(SystemKeys.provisioning + name, "look up '\(machine)'") {
            folders += [SystemKeys.provisioning, SystemKeys.changeReports]
        }
        if identity != nil, !keepsIdentity { folders.append(SystemKeys.identities) }
        let guards =
            onlyIfOffline ? [GuardedWrite(key: SystemKeys.machines + name, revision: 0)] : []
        let deletions = (assignments + folders.map { $0 + name }).map {
            GuardedWrite(key: $0, operation: .delete($0))
        }
        guard try commit("remove '\(machine)'", guards + deletions) else { return false }
        // The members delete a worker's user themselves.
        if !keepsIdentity, identity.flatMap({ Identity(decoding: $0.value) })?.role == .member {
            let user = UserDeleteRequest(name: MachineRole.member.user(machine))
            _ = try call("delete the user '\(user.name)'") {
                $0.deleteUser(user, retryPolicy, then: $1)
            }
        }
        return true
    }
}
