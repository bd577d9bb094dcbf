package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct SlowVerb: Verb {
    package static let examples = [
        Example("Show recent slow operations", "martlet store slow"),
        Example("Print them as JSON", "martlet store slow --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "slow", "Show a member's recent slow operations and their causes.",
            more: """
                Shows the operations of the contacted member; select one with --host. The \
                threshold is that member's --slow-operation setting. The cause is the stage that \
                took longest: waiting for a leader, queueing, syncing the local disk, waiting for \
                quorum (with the last member needed), applying the operation, or a client that was \
                slow to read the response.
                """)
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: SlowOperationsResponse = try session.call("list slow operations") {
            $0.slowOperations(of: nil, session.retryPolicy, then: $1)
        }
        session.print(SlowVerb.json(answer), or: SlowVerb.words(answer))
    }

    static func words(_ answer: SlowOperationsResponse) -> String {
        guard answer.limitUs > 0 else {
            return "slow operation tracking is disabled on this member"
        }
        guard !answer.operations.isEmpty else {
            return
                "no operation took \(answer.limitUs / 1000) ms or longer since the member started"
        }
        return answer.operations.map { info in
            let ago = Formatting.time(seconds: Int64(clamping: info.agoUs / 1_000_000))
            return "\(ago) ago: \(info.words)"
        }.joined(separator: "\n")
    }

    static func json(_ answer: SlowOperationsResponse) -> JSON {
        Rendering.object([
            ("limit_ms", .integer(Int64(clamping: answer.limitUs / 1000))),
            ("operations", .array(answer.operations.map { json($0) })),
        ])
    }

    static func json(_ info: SlowOperationInfo, of member: String? = nil) -> JSON {
        var members: [(String, JSON)] = [("number", .integer(Int64(clamping: info.number)))]
        if let member { members.append(("member", .string(member))) }
        members += [
            ("ago_us", .integer(Int64(clamping: info.agoUs))),
            ("method", .string("\(Method(rawValue: Int32(truncatingIfNeeded: info.method)))")),
            ("operations", .integer(Int64(info.operations))), Rendering.bytes("key", info.key),
            ("total_us", .integer(Int64(clamping: info.totalUs))),
            ("cause", .string(cause(info.cause))),
            ("waited_us", .integer(Int64(clamping: info.waitedUs))),
        ]
        if info.memberID != 0 { members.append(("waited_for", .string(Hex.id(info.memberID)))) }
        return Rendering.object(
            members + [("words", .string(info.words)), ("message", .string(info.words))])
    }

    private static func cause(_ cause: SlowCause) -> String {
        switch cause {
        case .none: "unknown"
        case .slowNoLeader: "no_leader"
        case .slowQueue: "queue"
        case .slowSync: "sync"
        case .slowQuorum: "quorum"
        case .slowWork: "work"
        case .slowCredit: "credit"
        case .unrecognized(let number): "cause \(number)"
        }
    }
}
