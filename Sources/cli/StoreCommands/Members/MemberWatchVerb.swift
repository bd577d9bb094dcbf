package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import Wire

package struct MemberWatchVerb: Verb {
    package static let examples = [
        Example("Watch membership and leader changes", "martlet store member watch"),
        Example("Wait for the next change", "martlet store member watch --limit 1 --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "watch", "Watch membership and leader changes until interrupted.",
            more: """
                Prints one tab-separated line per change: the event, the member and details. The \
                events are 'joined', 'left', 'promoted' (to voting member), 'demoted', 'renamed', \
                'moved' (new addresses) and 'leads' (became the leader). If the connection is \
                lost, the watch reconnects to any member and prints the net changes since then. \
                With --json, the field 'event' has these names, but 'elected' for 'leads'; the \
                first line has the event 'snapshot' and lists the current members.
                """)
    }

    @Option(help: ArgumentHelp("Exit after this many changes.", valueName: "count"))
    package var limit: Int?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard limit ?? 1 > 0 else { throw .usage("--limit must be greater than 0") }
        let printer = StreamPrinter(session)
        var tracker: MembershipTracker?
        var rest = limit ?? .max
        try printer.run("watch members") { client, then in
            client.watchMembers(
                session.retryPolicy,
                onAnswer: { answer in
                    if tracker == nil { present(answer, session) }
                    var known = tracker ?? MembershipTracker()
                    for change in known.update(answer) where rest > 0 {
                        printer.show(Rendering.json(change), or: Rendering.plainText(change))
                        rest -= 1
                    }
                    tracker = known
                    printer.hasReachedLimit = rest == 0
                }, then: then)
        }
    }

    private func present(_ answer: MemberListResponse, _ session: CommandContext) {
        let leader = answer.members.first { $0.id == answer.leaderID }
        session.note(
            "watching \(Formatting.count(answer.members.count, "member")); the leader is "
                + "\(leader.map(Rendering.name) ?? Hex.id(answer.leaderID))"
        )
        guard session.isJSON else { return }
        session.print(Rendering.present(answer))
        session.terminal.flush()
    }
}
