package import ArgumentParser
internal import Base
internal import Client
internal import Wire

package struct MemberWatchVerb: Verb {
    package static let examples = [
        Example("Who comes, who goes, who leads", "martlet store member watch"),
        Example("Wait until another leads", "martlet store member watch --limit 1 --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "watch", "Print what changes among the members, until Ctrl-C.",
            more: """
                Each line has what happened, to whom, and more of it, with tabs between: 'joined', \
                'left', 'promoted' (it has a vote now), 'demoted', 'renamed', 'moved' (it is reached \
                elsewhere) or 'leads'. It goes on over lost connections and asks other members; what \
                changed meanwhile is printed then, but not what came and went. With --json the first \
                line has the type 'present' and all members as they are.
                """)
    }

    @Option(help: ArgumentHelp("End after so many changes.", valueName: "count"))
    package var limit: Int?
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        guard limit ?? 1 > 0 else { throw .misused("--limit must be above 0") }
        let listening = Listening(session)
        var roster: Roster?
        var rest = limit ?? .max
        try listening.run("follow the members") { client, then in
            client.watchMembers(
                session.patience,
                onAnswer: { answer in
                    if roster == nil { present(answer, session) }
                    var known = roster ?? Roster()
                    for change in known.take(answer) where rest > 0 {
                        listening.show(Rendering.json(change), or: Rendering.words(change))
                        rest -= 1
                    }
                    roster = known
                    listening.hasEnough = rest == 0
                }, then: then)
        }
    }

    private func present(_ answer: MemberListResponse, _ session: Session) {
        let leader = answer.members.first { $0.id == answer.leaderID }
        session.note(
            "following \(Spelling.count(answer.members.count, "member")), of which "
                + "\(leader.map(Rendering.name) ?? Hex.id(answer.leaderID)) leads")
        guard session.isJSON else { return }
        session.print(Rendering.present(answer))
        session.terminal.flush()
    }
}
