internal import Base
internal import Client
package import CommandBase
internal import EventLoop
package import Join
internal import Membership
internal import Takeover
package import Wire

/// Keeps `store` in the operator's config files, and `members` in the folder's cloud-configs, current.
package struct MemberFollowing {
    private let session: CommandContext
    private let folder: OperatorFolder?

    /// Without a `folder`, it is the one that belongs to the command's config file.
    package init(_ session: CommandContext, _ folder: OperatorFolder? = nil) {
        (self.session, self.folder) = (session, folder ?? OperatorFolder.find(session))
    }

    /// Call it before a member is removed, and after one has joined.
    package func follow(leaving: MemberInfo? = nil) throws(CommandError) {
        guard session.usesConfiguredHosts, let config = try ClientConfig.find(session),
            config.isUsersFile || config.path == PackedCredential.variable,
            try session.keyring() != nil
        else { return }
        let all = try session.members().members
        let staying = all.filter { $0.id != leaving?.id }
        guard !staying.isEmpty else { return }
        let own = try endpoints(in: config, all, leaving)
        if let leaving,
            !own.list.isUsable || !own.isCurrent && !config.isUsersFile && !own.wasUsable
        {
            throw .failed(
                "cannot remove the member '\(leaving.name)': '\(config.path)' would lead to no other. Add "
                    + "one that this workstation reaches to its 'store'")
        }
        if config.isUsersFile, !own.isCurrent {
            do throws(CommandError) {
                try MemberFollowing.write(own.list.entries, to: config.path)
            } catch {
                guard own.wasUsable else { throw error }
                session.note("warning: \(error.message)")
            }
            session.close()
        }
        do throws(CommandError) { try followElsewhere(than: config.path, all, leaving) } catch {
            session.note("warning: the members have changed, but \(error.message)")
        }
    }

    private func followElsewhere(than own: String, _ all: [MemberInfo], _ leaving: MemberInfo?)
        throws(CommandError)
    {
        guard let folder else { return }
        for path in try otherConfigs(of: folder) where path != own {
            let found = try endpoints(in: ClientConfig(path: path), all, leaving)
            if found.list.isUsable, !found.isCurrent {
                try MemberFollowing.write(found.list.entries, to: path)
            }
        }
        try folder.list(all.filter { $0.id != leaving?.id }.compactMap(ClusterMember.init))
    }

    private func otherConfigs(of folder: OperatorFolder) throws(CommandError) -> [String] {
        try [folder.config] + UserContext(session).allPaths.filter(folder.isCluster)
    }

    /// After a recovery on other machines, no earlier address is left.
    package func replace(with members: [ClusterMember], reachedAt hosts: [String])
        throws(CommandError)
    {
        guard let folder else { return }
        try folder.list(members)
        for path in try otherConfigs(of: folder) {
            try MemberFollowing.write(
                hosts.map { Join.endpoint($0, Join.storeClientPort) }, to: path)
        }
    }

    /// `wasUsable` says whether the file works as it is once the member has left.
    private func endpoints(in config: ClientConfig, _ all: [MemberInfo], _ leaving: MemberInfo?)
        throws(CommandError) -> (list: EndpointList, isCurrent: Bool, wasUsable: Bool)
    {
        let known = folder.flatMap { try? KnownMachines(in: $0.path) }
        let members = all.map { member in
            let outside = known?[name: member.name]?.outside
            return EndpointList.Member(
                member, outside: outside.map { Join.endpoint($0, Join.storeClientPort) })
        }
        let listed = (config.store ?? "").split { $0 == "," || $0 == " " }.map(String.init)
        let asked = (listed + members.flatMap(\.endpoints)).withoutRepeats.compactMap { text in
            (try? Address(text)).map { (text: text, address: $0) }
        }
        let greetings = ClusterAccess(asked.map(\.address), try session.keyring(), isDirect: true)
            .greet(
                on: session.loop, within: CommandBase.Limits.timeout,
                othersWithin: CommandBase.Limits.memberTimeout)
        var answers: [String: UInt64] = [:]
        for (text, address) in asked {
            answers[text] = greetings.first { $0.host == address }?.hello.memberID
        }
        let former = (known?.machines ?? []).filter { machine in
            !all.contains { $0.name == machine.name }
        }
        .flatMap { [$0.outside, $0.address] }.compactMap { $0 }.map {
            Join.endpoint($0, Join.storeClientPort)
        }
        let list = EndpointList(
            listed, members: members, leaving: leaving?.id, former: former, answers: answers)
        return (
            list, list.entries == listed,
            listed.contains { ![nil, leaving?.id].contains(answers[$0]) }
        )
    }

    private static func write(_ entries: [String], to path: String) throws(CommandError) {
        let lines = try Descriptor.readText(path: path).split(
            separator: 0x0A, omittingEmptySubsequences: false)
        let changed = lines.map { line in
            line.filter { $0 > 0x20 }.starts(with: "store=".utf8)
                ? Array("store = \(entries.joined(separator: ","))".utf8) : Array(line)
        }
        try Descriptor.replace(path, Array(changed.joined(separator: [0x0A])), mode: 0o644)
    }
}

extension ClusterMember {
    package init?(_ member: MemberInfo) {
        guard let address = Join.host(of: member.peerAddress).flatMap(Join.unicastAddress) else {
            return nil
        }
        self.init(
            name: Join.fault(inName: member.name) == nil ? member.name : nil, address: address)
    }
}
