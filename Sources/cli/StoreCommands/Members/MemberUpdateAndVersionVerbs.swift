package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct MemberUpdateVerb: Verb {
    package static let examples = [
        Example("Change the peer address", "martlet store member update b --peer 10.0.0.9:2380"),
        Example("Rename a member", "martlet store member update b --name berlin"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "update", "Update a member's name or addresses.",
            more: """
                Settings that are not specified stay unchanged. A member that restarts with new \
                addresses updates them automatically; use this command for a member that cannot.
                """)
    }

    @Argument(help: "The member name or ID.") package var member: String
    @Option(name: .customLong("name"), help: "The new name.")
    package var newName: String?
    @Option(
        help: ArgumentHelp(
            "The peer address, which other members connect to.", valueName: "address"))
    package var peer: String?
    @Option(help: ArgumentHelp("A client address. Can be repeated.", valueName: "address"))
    package var client: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard newName != nil || peer != nil || !client.isEmpty else {
            throw .usage("nothing to update: specify --name, --peer or --client")
        }
        try check(addresses: [peer].compactMap(\.self) + client)
        let found = try session.member(member)
        let request = MemberUpdateRequest(
            id: found.id, name: newName ?? "", peerAddress: peer ?? "", clientAddresses: client)
        let answer: MemberListResponse = try session.call("update member '\(member)'") {
            $0.updateMember(request, session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.json(answer),
            or: "member \(Rendering.name(found)) updated\n" + Rendering.plainText(answer))
    }
}

package struct MemberReplaceVerb: Verb {
    package static let examples = [
        Example(
            "Replace a failed member with a new machine",
            "martlet store member replace c d --peer 10.0.0.4:2380 --yes"),
        Example(
            "Replace a member that lost its data, on the same machine",
            "martlet store member replace c c --peer 10.0.0.3:2380 --yes"),
        Example(
            "Cancel the replacement in progress", "martlet store member replace --cancel --yes"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "replace", "Replace a failed member with a new one.",
            more: """
                The new member joins as a learner; start it with --join and an empty data \
                directory. When it has caught up, it replaces the old member in a single \
                membership change that preserves quorum. The replacement continues automatically, \
                even across leader changes; 'martlet store member list' shows its progress.
                """)
    }

    @Argument(help: "The name or ID of the member to replace.") package var member: String?
    @Argument(help: "The name of the new member, which may equal the old name.") package
        var newName: String?
    @Option(
        help: ArgumentHelp(
            "The peer address, which other members connect to.", valueName: "address"))
    package var peer: String?
    @Option(help: ArgumentHelp("A client address. Can be repeated.", valueName: "address"))
    package var client: [String] = []
    @Flag(help: "Cancel the replacement in progress.") package var cancel = false
    /// A hidden alias of `--cancel`.
    @Flag(help: .hidden) package var giveUp = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if cancel || giveUp { return try withdraw(session) }
        guard let member, let newName, let peer else {
            throw .usage(
                "missing arguments: expected 'martlet store member replace OLD NEW --peer ADDRESS'")
        }
        try check(addresses: [peer] + client)
        let found = try session.member(member)
        try session.confirm(yes, "replace member \(Rendering.name(found)) with '\(newName)'")
        let request = MemberReplaceRequest(
            oldID: found.id, name: newName, peerAddress: peer, clientAddresses: client)
        let answer: MemberListResponse = try session.call("replace member '\(member)'") {
            $0.replaceMember(request, session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.json(answer),
            or: "member \(Rendering.name(found)) is being replaced by '\(newName)' "
                + "(\(Hex.id(answer.addedID))); start the new member with --join")
    }

    private func withdraw(_ session: CommandContext) throws(CommandError) {
        guard member == nil else {
            throw .usage("--cancel takes no member name: only one replacement can be in progress")
        }
        try session.confirm(yes, "cancel the replacement in progress")
        let answer: MemberListResponse = try session.call("cancel the replacement") {
            $0.replaceMember(MemberReplaceRequest(giveUp: true), session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: "replacement cancelled")
    }
}

/// Complains of the first that is no address.
func check(addresses: [String]) throws(CommandError) {
    for address in addresses {
        do throws(Address.Fault) { _ = try Address(address) } catch {
            throw .usage("invalid address '\(address)': \(error)")
        }
    }
}

package struct VersionVerb: Verb {
    package static let examples = [
        Example("Show the versions", "martlet store version"),
        Example(
            "Check whether a downgrade to 0.1 is possible", "martlet store version --downgrade-to 1"
        ),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "version", "Show the cluster version and each member's version.",
            more: """
                To upgrade, stop one member at a time, install the new release and start it again. \
                Old and new members work together; requests for new features are rejected in the \
                meantime. When all members support the next cluster version, the leader raises it \
                automatically. After that, older releases can no longer join or read the data.

                To keep a downgrade possible, start the new release with --highest-version N (1 \
                for 0.1). While at least one member has this flag, you can return to the old \
                release one member at a time, each with an empty data directory ('martlet store \
                member replace'). Remove the flag to complete the upgrade.

                To downgrade after that, export the keys ('martlet store export --all'), create a \
                new cluster with the old release, and import them there.
                """)
    }

    @Option(
        help: ArgumentHelp(
            "Check whether a downgrade to cluster version 0.N is possible, and exit with "
                + "1 if not. Changes nothing.",
            valueName: "n"))
    package var downgradeTo: UInt32?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = ClusterVersionRequest(downgradeTo: downgradeTo ?? 0)
        let answer: ClusterVersionResponse = try session.call("get the cluster version") {
            $0.clusterVersion(request, session.retryPolicy, then: $1)
        }
        let programs = try programs(session)
        session.print(
            Rendering.json(answer, programs, asked: downgradeTo),
            or: Rendering.plainText(answer, programs, asked: downgradeTo))
        guard answer.objection.isEmpty else { throw CommandError(.silent, "") }
    }

    /// What each member's program calls itself; those that do not answer are left out.
    private func programs(_ session: CommandContext) throws(CommandError) -> [UInt64: String] {
        var programs: [UInt64: String] = [:]
        let client = try session.client()
        let quick = CallPolicy(timeout: CommandBase.Limits.memberTimeout, rounds: 1)
        for member in try session.members().members {
            for text in member.clientAddresses where programs[member.id] == nil {
                guard let address = try? Address(text) else { continue }
                let status = client.wait { client.status(of: address, quick, then: $0) }
                if case .success(let status) = status, status.header?.memberID == member.id {
                    programs[member.id] = status.version
                }
            }
        }
        let own: StatusResponse = try session.call("get the member status") {
            $0.status(of: nil, session.retryPolicy, then: $1)
        }
        programs[own.header?.memberID ?? 0] = own.version
        return programs
    }
}

extension Rendering {
    fileprivate static func json(
        _ answer: ClusterVersionResponse, _ programs: [UInt64: String], asked: UInt32?
    ) -> JSON {
        var fields: [(String, JSON)] = [
            ("cluster_version", .integer(Int64(answer.clusterVersion))),
            (
                "members",
                .array(
                    answer.members.map {
                        object([
                            ("id", .string(Hex.id($0.memberID))), ("name", .string($0.name)),
                            ("program", programs[$0.memberID].map { .string($0) } ?? .null),
                            ("supported", .integer(Int64($0.supported))),
                        ])
                    })
            ),
        ]
        if asked != nil {
            fields.append(("downgrade_possible", .bool(answer.objection.isEmpty)))
            fields.append(("objection", .string(answer.objection)))
            fields.append(("reason", .string(answer.objection)))
        }
        return object(fields)
    }

    fileprivate static func plainText(
        _ answer: ClusterVersionResponse, _ programs: [UInt64: String], asked: UInt32?
    ) -> String {
        var table = Table(["MEMBER", "VERSION", "MAX CLUSTER VERSION"])
        for member in answer.members.sorted(by: { ($0.name, $0.memberID) < ($1.name, $1.memberID) })
        {
            table.add([
                member.name.isEmpty ? Hex.id(member.memberID) : member.name,
                programs[member.memberID] ?? "unreachable",
                member.supported == 0 ? "unknown" : "0.\(member.supported)",
            ])
        }
        let head = "cluster version: 0.\(answer.clusterVersion)\n\n\(table.text)"
        guard let asked else { return head }
        let verdict =
            answer.objection.isEmpty
            ? "a downgrade to 0.\(asked) is possible"
            : "cannot downgrade to 0.\(asked): \(answer.objection)"
        return "\(head)\n\n\(verdict)"
    }
}
