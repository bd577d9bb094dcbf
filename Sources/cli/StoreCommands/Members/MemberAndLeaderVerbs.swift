package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import Wire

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

package struct MemberListVerb: Verb {
    package static let examples = [Example("List all members", "martlet store member list")]
    package static var configuration: CommandConfiguration {
        entry("list", "List members.")
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer = try session.members()
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

package struct MemberAddVerb: Verb {
    package static let examples = [
        Example(
            "Add a fourth member",
            "martlet store member add d --peer 10.0.0.4:2380 --client 10.0.0.4:2390")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "add", "Add a member to the cluster as a learner.",
            more:
                "The learner is promoted to a voting member automatically when it has "
                + "caught up, unless --learner is given."
        )
    }

    @Argument(help: "The member name.") package var name: String
    @Option(
        help: ArgumentHelp(
            "The peer address, which other members connect to.", valueName: "address"))
    package var peer: String
    @Option(help: ArgumentHelp("A client address. Can be repeated.", valueName: "address"))
    package var client: [String] = []
    @Flag(help: "Keep the member a learner until it is promoted manually.") package var learner =
        false
    @Option(help: "The member ID, in hexadecimal. Default: chosen by the store.") package var id:
        IDArgument?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try check(addresses: [peer] + client)
        let request = MemberAddRequest(
            name: name, peerAddress: peer, clientAddresses: client, id: id?.number ?? 0,
            standing: learner)
        let answer: MemberListResponse = try session.call("add member '\(name)'") {
            $0.addMember(request, session.retryPolicy, then: $1)
        }
        let added = answer.members.last { $0.name == name }
        let words = added.map {
            "member '\(name)' (\(Hex.id($0.id))) added as a learner; "
                + (learner
                    ? "promote it with 'martlet store member promote \(name)'"
                    : "it will be promoted automatically when it has caught up")
        }
        session.print(Rendering.json(answer), or: words ?? Rendering.plainText(answer))
    }
}

package struct MemberPromoteVerb: Verb {
    package static let examples = [
        Example("Promote the learner 'd'", "martlet store member promote d")
    ]
    package static var configuration: CommandConfiguration {
        entry("promote", "Promote a learner to a voting member.")
    }

    @Argument(help: "The member name or ID.") package var member: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let found = try session.member(member)
        let request = MemberPromoteRequest(id: found.id)
        let answer: MemberListResponse = try session.call("promote member '\(member)'") {
            $0.promoteMember(request, session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.json(answer), or: "member \(Rendering.name(found)) promoted to voting member")
    }
}

package struct MemberRemoveVerb: Verb {
    package static let examples = [
        Example("Remove a member without confirmation", "martlet store member remove d --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Remove a member from the cluster permanently.",
            more:
                "A removed member cannot rejoin with its old data, but it can be added "
                + "again with an empty data directory.", aliases: ["rm"])
    }

    @Argument(help: "The member name or ID.") package var member: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if !yes, !session.terminal.canAsk {
            try session.confirm(false, "remove member '\(member)'")
        }
        let found = try session.member(member)
        try session.confirm(yes, "permanently remove member \(Rendering.name(found))")
        let answer = try session.remove(found)
        let left = Formatting.count(answer.members.count, "member")
        session.print(
            Rendering.json(answer),
            or: "member \(Rendering.name(found)) removed; \(left) remaining")
    }
}

package struct LeaderShowVerb: Verb {
    package static let examples = [Example("Show the leader", "martlet store leader show")]
    package static var configuration: CommandConfiguration {
        entry("show", "Show the current leader.")
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer = try session.members()
        guard let leader = answer.members.first(where: { $0.id == answer.leaderID }) else {
            throw .failed("the cluster has no leader. Try 'martlet status'")
        }
        let words =
            "\(Rendering.name(leader)) is the leader in term \(answer.header?.raftTerm ?? 0)"
        session.print(
            Rendering.object([
                ("leader", .string(Hex.id(leader.id))), ("name", .string(leader.name)),
                ("term", .integer(Int64(clamping: answer.header?.raftTerm ?? 0))),
            ]), or: words)
    }
}

package struct LeaderMoveVerb: Verb {
    package static let examples = [
        Example("Let the leader choose its successor", "martlet store leader move"),
        Example("Transfer leadership to 'b'", "martlet store leader move b"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "move", "Transfer leadership to another member.",
            more: "No data is lost, and the cluster stays available.")
    }

    @Argument(help: "The name or ID of the new leader. Default: chosen by the current leader.")
    package var member: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var target: UInt64 = 0
        if let member { target = try session.member(member).id }
        let request = MoveLeaderRequest(targetID: target)
        let answer: MoveLeaderResponse = try session.call("transfer leadership") {
            $0.moveLeader(request, session.retryPolicy, then: $1)
        }
        let id = Hex.id(answer.leaderID)
        session.print(
            Rendering.object([("leader", .string(id))]),
            or: "leadership transferred to member \(id)")
    }
}

extension CommandContext {
    /// The member of this name, or of this id. Names go first.
    func member(_ word: String) throws(CommandError) -> MemberInfo {
        let members = try members().members
        let named = members.filter { $0.name == word }
        if named.count == 1 { return named[0] }
        if let id = Hex.number(word), let found = members.first(where: { $0.id == id }) {
            return found
        }
        guard named.isEmpty else {
            throw .failed("several members are named '\(word)': use the member ID instead")
        }
        let near = Suggestion.nearest(to: word, among: members.map(\.name))
        throw .failed(
            "member '\(word)' not found. "
                + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet store member list'"))
    }
}
