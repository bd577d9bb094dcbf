package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct ScrubVerb: Verb {
    package static let examples = [
        Example("Show the result of the last scrub", "martlet store scrub"),
        Example("Start a scrub and wait for it", "martlet store scrub --now --timeout 10m"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "scrub", "Show or start the scrub that checks members' disks for corruption.",
            more: """
                Every member rereads and verifies all of its data in the background, once a day by \
                default. Corrupt state is repaired from another member, and a corrupt log by \
                writing a checkpoint. Exits with 1 if a member is unreachable or unhealthy, or if \
                its last scrub found corruption.
                """)
    }

    @Flag(help: "Start a scrub on every member now and wait for it to finish.")
    package var now = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let endpoints = try session.everyMember()
        var answers = ask(session, endpoints, ScrubRequest(now: now))
        if now { answers = wait(session, endpoints, since: answers) }
        let rows = zip(endpoints, answers).map { ScrubRow(name: $0.name, answer: $1) }
        session.print(Rendering.json(rows), or: Rendering.plainText(rows))
        let sound = rows.allSatisfy { row in
            guard case .success(let answer) = row.answer else { return false }
            return answer.damaged == 0 && answer.health == .sound
        }
        guard sound else { throw CommandError(.silent, "") }
    }

    private func ask(
        _ session: CommandContext, _ endpoints: [MemberEndpoint], _ request: ScrubRequest
    ) -> [Result<ScrubResponse, ClientFailure>] {
        session.askEach(endpoints) { client, address, then in
            client.scrub(request, of: address, session.retryPolicy, then: then)
        }
    }

    /// Waits until every pass that was started has ended, or until the timeout.
    private func wait(
        _ session: CommandContext, _ endpoints: [MemberEndpoint],
        since first: [Result<ScrubResponse, ClientFailure>]
    ) -> [Result<ScrubResponse, ClientFailure>] {
        let deadline = session.loop.now + (globalOptions.timeout?.span ?? Limits.scrub)
        var answers = first
        while session.loop.now < deadline {
            let isRunning = zip(first, answers).contains { before, after in
                guard let before = try? before.get(), let after = try? after.get() else {
                    return false
                }
                return before.running && after.passes == before.passes
            }
            guard isRunning else { break }
            _ = session.loop.run(for: CommandBase.Limits.pollInterval) { false }
            answers = ask(session, endpoints, ScrubRequest())
        }
        return answers
    }
}

struct ScrubRow {
    var name: String
    var answer: Result<ScrubResponse, ClientFailure>
}

extension Rendering {
    static func json(_ rows: [ScrubRow]) -> JSON {
        object([("members", .array(rows.map(json)))])
    }

    private static func json(_ row: ScrubRow) -> JSON {
        switch row.answer {
        case .failure(let failure):
            json(failure, ofMember: row.name)
        case .success(let answer):
            object([
                ("name", .string(row.name)), ("health", .string(word(answer.health))),
                ("state", .string(label(answer.health))), ("running", .bool(answer.running)),
                ("bytes_done", .integer(Int64(clamping: answer.bytesDone))),
                ("passes", .integer(Int64(clamping: answer.passes))),
                ("seconds_ago", .integer(Int64(clamping: answer.secondsAgo))),
                ("bytes", .integer(Int64(clamping: answer.bytes))),
                ("checked", .integer(Int64(clamping: answer.checked))),
                ("damaged", .integer(Int64(clamping: answer.damaged))),
                ("rate", .integer(Int64(clamping: answer.rate))),
                ("damage", .array(answer.damage.map { .string($0) })),
            ])
        }
    }

    private static func label(_ health: Health) -> String {
        health == .sound ? "healthy" : word(health)
    }

    private static func word(_ health: Health) -> String {
        switch health {
        case .sound: "sound"
        case .recovering: "recovering"
        case .suspect: "suspect"
        case .unrecognized(let number): "health \(number)"
        }
    }

    static func plainText(_ rows: [ScrubRow]) -> String {
        var table = Table(
            ["MEMBER", "HEALTH", "LAST SCRUB", "READ", "CHECKED", "CORRUPT"], right: [3, 4, 5])
        for row in rows {
            switch row.answer {
            case .failure(let failure): table.add([row.name, "error: \(failure.message)"])
            case .success(let answer): table.add(cells(row.name, answer))
            }
        }
        let damage = rows.flatMap { row in
            ((try? row.answer.get())?.damage ?? []).map { "\(row.name): \($0)" }
        }
        return ([table.text] + damage).joined(separator: "\n")
    }

    private static func cells(_ name: String, _ answer: ScrubResponse) -> [String] {
        let ago = "\(Formatting.time(seconds: Int64(clamping: answer.secondsAgo))) ago"
        let when =
            answer.running ? "in progress" : answer.passes == 0 ? "none since startup" : ago
        return [
            name, label(answer.health), when,
            Formatting.size(Int64(clamping: answer.bytes)),
            Formatting.count(Int64(clamping: answer.checked)),
            Formatting.count(Int64(clamping: answer.damaged)),
        ]
    }
}
