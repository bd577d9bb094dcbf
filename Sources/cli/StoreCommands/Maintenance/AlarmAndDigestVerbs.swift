package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
package import CommandBase
internal import EventLoop
internal import Wire

package struct AlarmNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "alarm", "List or clear alarms.",
            [AlarmListVerb.self, AlarmClearVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct AlarmListVerb: Verb {
    package static let examples = [Example("List all active alarms", "martlet store alarm list")]
    package static var configuration: CommandConfiguration {
        entry(
            "list", "List active alarms.",
            more: "An alarm clears automatically when its cause is resolved.")
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: AlarmsResponse = try session.call("list alarms") {
            $0.alarms(session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

package struct AlarmClearVerb: Verb {
    package static let examples = [
        Example(
            "Clear the corruption alarm of a repaired member",
            "martlet store alarm clear corrupt b --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "clear", "Clear an alarm.",
            more: "The alarm is raised again if its cause persists. Clearing it repairs nothing.",
            aliases: removalAliases)
    }

    @Argument(help: "The alarm type: quota, disk, corrupt or digest-unchecked.")
    package var kind: String
    @Argument(
        help: "The name or ID of the affected member. Omit it for an alarm that names no member.")
    package var member: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let wanted = AlarmKind(word: kind) else {
            let near = Suggestion.nearest(to: kind, among: AlarmKind.words.map(\.word))
            throw .usage(
                "unknown alarm type '\(kind)'. "
                    + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet store alarm list'"))
        }
        try session.confirm(yes, "clear the alarm '\(kind)'")
        var id: UInt64 = 0
        if let member { id = try session.member(member).id }
        let answer: AlarmsResponse = try session.call("clear the alarm") {
            $0.clearAlarm(wanted, id, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

package struct DigestVerb: Verb {
    package static let examples = [
        Example("Check that all members have the same data", "martlet store digest"),
        Example("Compare at an earlier revision", "martlet store digest --revision 1200"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "digest", "Compare the key-value hashes of all members.",
            more: """
                Every member hashes all keys and values at the same revision, like 'etcdctl \
                endpoint hashkv'. Exits with 1 if the hashes differ or a member does not return \
                one.
                """)
    }

    @Option(help: "The revision to compare. Default: the latest that every member has applied.")
    package var revision: Int64?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let revision, revision < 1 { throw .usage("--revision must be greater than 0") }
        let endpoints = try session.everyMember()
        var wanted = revision ?? 0
        if revision == nil {
            let now = session.askEach(endpoints) { client, address, then in
                client.digest(DigestRequest(), of: address, session.retryPolicy, then: then)
            }
            wanted = now.compactMap { try? $0.get().header?.revision }.min() ?? 0
        }
        let request = DigestRequest(keys: true, revision: wanted)
        let answers = session.askEach(endpoints) { client, address, then in
            client.digest(request, of: address, session.retryPolicy, then: then)
        }
        let rows = zip(endpoints, answers).map { DigestRow(name: $0.name, answer: $1) }
        session.print(Rendering.json(rows, wanted), or: Rendering.plainText(rows, wanted))
        let digests = rows.compactMap { try? $0.answer.get().keysDigest }
        guard digests.count == rows.count, digests.allSatisfy({ $0 == digests[0] }) else {
            throw CommandError(.silent, "")
        }
    }
}

struct DigestRow {
    var name: String
    var answer: Result<DigestResponse, ClientFailure>
}

/// A member's name and the address to query it at.
struct MemberEndpoint {
    var name: String
    var address: Address?
}

extension CommandContext {
    /// Every member, by name, with its first client address.
    func everyMember() throws(CommandError) -> [MemberEndpoint] {
        try members().members.sorted { ($0.name, $0.id) < ($1.name, $1.id) }.map { member in
            MemberEndpoint(
                name: member.name.isEmpty ? Hex.id(member.id) : member.name,
                address: member.clientAddresses.lazy.compactMap { try? Address($0) }.first)
        }
    }

    /// Asks all at once; the answers in the same order.
    func askEach<Answer>(
        _ endpoints: [MemberEndpoint],
        _ begin: (Client, Address, @escaping Client.Then<Answer>) -> Void
    ) -> [Result<Answer, ClientFailure>] {
        guard let client = try? client() else { return [] }
        var answers: [Result<Answer, ClientFailure>?] = endpoints.map { _ in nil }
        for (index, endpoint) in endpoints.enumerated() {
            guard let address = endpoint.address else {
                answers[index] = .failure(.unreachable([]))
                continue
            }
            begin(client, address) { answers[index] = $0 }
        }
        while answers.contains(where: { $0 == nil }) {
            let ended = loop.run(for: .seconds(3600)) { answers.allSatisfy { $0 != nil } }
            if !ended, loop.isStopping { break }
        }
        return answers.map { $0 ?? .failure(.cancelled) }
    }
}

extension Rendering {
    static func json(_ answer: AlarmsResponse) -> JSON {
        object([("alarms", .array(answer.alarms.map { json($0, at: answer.clusterTime) }))])
    }

    static func json(_ alarm: Alarm, at time: UInt64) -> JSON {
        object([
            ("kind", .string(alarm.kind.word)),
            ("member", alarm.member == 0 ? .null : .string(Hex.id(alarm.member))),
            ("words", .string(alarm.words)), ("message", .string(alarm.words)),
            ("seconds_ago", .integer(seconds(alarm, at: time))),
            ("index", .integer(Int64(clamping: alarm.index))),
            ("used_bytes", .integer(alarm.usedBytes)),
            ("limit_bytes", .integer(alarm.limitBytes)),
        ])
    }

    private static func seconds(_ alarm: Alarm, at time: UInt64) -> Int64 {
        Int64((time - min(alarm.since, time)) / 1_000_000_000)
    }

    static func plainText(_ answer: AlarmsResponse) -> String {
        guard !answer.alarms.isEmpty else { return "no alarms" }
        return answer.alarms.map { plainText($0, at: answer.clusterTime) }.joined(separator: "\n")
    }

    static func plainText(_ alarm: Alarm, at time: UInt64) -> String {
        let share =
            alarm.limitBytes > 0
            ? "; \(Formatting.count(alarm.usedBytes)) of \(Formatting.count(alarm.limitBytes)) bytes"
            : ""
        let age = Formatting.time(seconds: seconds(alarm, at: time))
        return "\(alarm.kind.word): \(alarm.words)\(share) (active for \(age))"
    }

    static func json(_ rows: [DigestRow], _ revision: Int64) -> JSON {
        object([
            ("revision", .integer(revision)), ("members", .array(rows.map(json))),
        ])
    }

    /// The row of a member that could not be asked.
    static func json(_ failure: ClientFailure, ofMember name: String) -> JSON {
        let message = JSON.string(failure.message)
        return object([("name", .string(name)), ("why", message), ("error", message)])
    }

    private static func json(_ row: DigestRow) -> JSON {
        switch row.answer {
        case .failure(let failure):
            json(failure, ofMember: row.name)
        case .success(let answer):
            object([
                ("name", .string(row.name)), ("digest", .string(Hex.id(answer.keysDigest))),
                ("keys", .integer(answer.keys)),
                ("applied_index", .integer(Int64(clamping: answer.appliedIndex))),
                ("state_digest", .string(Hex.id(answer.digest))),
                ("compacted_revision", .integer(answer.compactedRevision)),
            ])
        }
    }

    static func plainText(_ rows: [DigestRow], _ revision: Int64) -> String {
        var table = Table(
            ["MEMBER", "DIGEST", "KEYS", "APPLIED INDEX", "COMPACTED REVISION"], right: [2, 3, 4])
        for row in rows {
            switch row.answer {
            case .failure(let failure): table.add([row.name, "error: \(failure.message)"])
            case .success(let answer):
                table.add([
                    row.name, Hex.id(answer.keysDigest), Formatting.count(answer.keys),
                    String(answer.appliedIndex),
                    String(answer.compactedRevision),
                ])
            }
        }
        let digests = Set(rows.compactMap { try? $0.answer.get().keysDigest })
        let verdict =
            digests.count > 1
            ? "the digests differ"
            : digests.isEmpty ? "no member returned a digest" : "all returned digests match"
        return table.text + "\n\(verdict) at revision \(revision)"
    }
}
