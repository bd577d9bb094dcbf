package import Base
package import Wire

/// Formats responses as text and as JSON.
package enum Rendering {
    package static func object(_ members: [(String, JSON)]) -> JSON {
        .object(members.map { JSON.Member($0.0, $0.1) })
    }

    /// Under `name` when the bytes are text, else as base64 under `name` and "64".
    package static func bytes(_ name: String, _ bytes: [UInt8]) -> (String, JSON) {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            return (name + "64", .string(Base64.encode(bytes)))
        }
        return (name, .string(text))
    }

    /// Joins lines that contain text from users or machines.
    package static func escapedLines(_ lines: [String]) -> String {
        lines.map { TerminalText.escape($0) }.joined(separator: "\n")
    }

    // MARK: Pairs

    package static func json(_ pair: KeyValue, keysOnly: Bool) -> JSON {
        object(members(pair, keysOnly: keysOnly))
    }

    static func members(_ pair: KeyValue, keysOnly: Bool) -> [(String, JSON)] {
        var members = [bytes("key", pair.key)]
        if !keysOnly { members.append(bytes("value", pair.value)) }
        members.append(("create_revision", .integer(pair.createRevision)))
        members.append(("mod_revision", .integer(pair.modRevision)))
        members.append(("version", .integer(pair.version)))
        if pair.lease != 0 { members.append(("lease", .string(Hex.id(pair.lease)))) }
        return members
    }

    package static func plainText(_ pair: KeyValue, keysOnly: Bool) -> String {
        let key = Formatting.line(pair.key)
        return keysOnly ? key : key + "\t" + Formatting.line(pair.value)
    }

    // MARK: Writes

    package static func json(_ answer: PutResponse) -> JSON {
        var members: [(String, JSON)] = [revision(answer.header)]
        if let previous = answer.previous {
            members.append(("previous", json(previous, keysOnly: false)))
        }
        return object(members)
    }

    package static func plainText(_ answer: PutResponse) -> String {
        let done = "written at revision \(answer.header?.revision ?? 0)"
        guard let previous = answer.previous else { return done }
        return done + "; previous: \(plainText(previous, keysOnly: false))"
    }

    package static func json(_ answer: DeleteRangeResponse) -> JSON {
        var members = [("deleted", JSON.integer(answer.deleted)), revision(answer.header)]
        if !answer.previous.isEmpty {
            members.append(
                ("previous", .array(answer.previous.map { json($0, keysOnly: false) })))
        }
        return object(members)
    }

    package static func plainText(_ answer: DeleteRangeResponse) -> String {
        guard answer.deleted > 0 else { return "deleted 0 keys: no matching key" }
        let count = Formatting.count(answer.deleted, "key")
        let revision = answer.header?.revision ?? 0
        let pairs = answer.previous.map { "\n" + plainText($0, keysOnly: false) }.joined()
        return "deleted \(count) at revision \(revision)" + pairs
    }

    private static func revision(_ header: ResponseHeader?) -> (String, JSON) {
        ("revision", .integer(header?.revision ?? 0))
    }

    // MARK: Transactions

    package static func json(_ answer: TxnResponse) -> JSON {
        object([
            ("succeeded", .bool(answer.succeeded)), revision(answer.header),
            ("responses", .array(answer.responses.map(json))),
        ])
    }

    private static func json(_ answer: OperationResponse) -> JSON {
        switch answer.response {
        case nil: .null
        case .put(let put): object([("put", json(put))])
        case .deleteRange(let delete): object([("delete", json(delete))])
        case .range(let range): object([("range", json(range))])
        case .txn(let nested): object([("txn", json(nested))])
        }
    }

    private static func json(_ answer: RangeResponse) -> JSON {
        object([
            ("pairs", .array(answer.kvs.map { json($0, keysOnly: false) })),
            ("count", .integer(answer.count)), ("more", .bool(answer.more)),
        ])
    }

    package static func plainText(_ answer: TxnResponse) -> String {
        let first =
            answer.succeeded
            ? "comparisons succeeded; ran the success operations at revision "
                + "\(answer.header?.revision ?? 0)"
            : "comparisons failed; ran the failure operations"
        return ([first] + answer.responses.map(plainText)).joined(separator: "\n")
    }

    private static func plainText(_ answer: OperationResponse) -> String {
        switch answer.response {
        case nil: "unknown response type"
        case .put: "written"
        case .deleteRange(let delete): "deleted \(Formatting.count(delete.deleted, "key"))"
        case .range(let range):
            range.kvs.isEmpty
                ? Formatting.count(range.count, "key")
                : range.kvs.map { plainText($0, keysOnly: false) }.joined(separator: "\n")
        case .txn(let nested): plainText(nested)
        }
    }

    // MARK: Leases

    package static func json(_ answer: LeaseTimeToLiveResponse, keys: Bool) -> JSON {
        var members: [(String, JSON)] = [
            ("lease", .string(Hex.id(answer.id))), ("ttl", .integer(answer.ttl)),
            ("granted_ttl", .integer(answer.grantedTtl)),
        ]
        if keys {
            members.append(("keys", .array(answer.keys.map { object([bytes("key", $0)]) })))
        }
        return object(members)
    }

    package static func plainText(_ answer: LeaseTimeToLiveResponse, keys: Bool) -> String {
        let first =
            "lease \(Hex.id(answer.id)) granted with TTL \(answer.grantedTtl)s, "
            + "\(answer.ttl)s remaining"
        guard keys else { return first }
        return ([first] + answer.keys.map(Formatting.line)).joined(separator: "\n")
    }

    // MARK: Members

    package static func name(_ member: MemberInfo) -> String {
        member.name.isEmpty ? Hex.id(member.id) : "'\(member.name)'"
    }

    package static func json(_ answer: MemberListResponse) -> JSON {
        object(fields(of: answer))
    }

    /// The first line of those who follow the members.
    package static func present(_ answer: MemberListResponse) -> JSON {
        object([("type", "present"), ("event", "snapshot")] + fields(of: answer))
    }

    private static func fields(of answer: MemberListResponse) -> [(String, JSON)] {
        var all: [(String, JSON)] = [
            ("leader", answer.leaderID == 0 ? .null : .string(Hex.id(answer.leaderID))),
            ("members", .array(answer.members.map { object(fields(of: $0)) })),
        ]
        if let plan = answer.replacement {
            all.append(
                (
                    "replacement",
                    object([
                        ("old", .string(Hex.id(plan.oldID))), ("new", .string(Hex.id(plan.newID))),
                        ("name", .string(plan.name)), ("given_up", .bool(plan.givenUp)),
                        ("aborted", .bool(plan.givenUp)),
                    ])
                ))
        }
        return all
    }

    private static func plainText(_ plan: Replacement, _ members: [MemberInfo]) -> String {
        let newcomer = members.first { $0.id == plan.newID }
        let step =
            switch newcomer?.learner {
            case nil: "is waiting to be added"
            case true?: "is catching up"
            case false?: "is now a voting member"
            }
        let name = plan.oldName.isEmpty ? Hex.id(plan.oldID) : "'\(plan.oldName)'"
        return "\(name) is being replaced by '\(plan.name)' (\(Hex.id(plan.newID))), which "
            + (plan.givenUp ? "is being cancelled" : step)
    }

    package static func fields(of member: MemberInfo) -> [(String, JSON)] {
        [
            ("id", .string(Hex.id(member.id))), ("name", .string(member.name)),
            ("learner", .bool(member.learner)), ("standing", .bool(member.standing)),
            ("permanent_learner", .bool(member.standing)),
            ("peer_address", .string(member.peerAddress)),
            ("client_addresses", .array(member.clientAddresses.map { .string($0) })),
        ]
    }

    package static func plainText(_ answer: MemberListResponse) -> String {
        var table = Table(["MEMBER", "ID", "ROLE", "PEER ADDRESS", "CLIENT ADDRESSES"])
        for member in answer.members.sorted(by: { ($0.name, $0.id) < ($1.name, $1.id) }) {
            let learner = member.standing ? "permanent learner" : "learner"
            let role = member.learner ? learner : "voter"
            table.add([
                member.name, Hex.id(member.id),
                member.id == answer.leaderID ? "leader" : role, member.peerAddress,
                member.clientAddresses.joined(separator: ", "),
            ])
        }
        guard let plan = answer.replacement else { return table.text }
        return table.text + "\n\n" + plainText(plan, answer.members)
    }
}

/// Columns as wide as what is in them.
package struct Table {
    private var rows: [[String]]
    private let right: Set<Int>

    package init(_ head: [String], right: Set<Int> = []) {
        rows = [head]
        self.right = right
    }

    /// A row may be shorter than the head; its last cell then runs on.
    package mutating func add(_ row: [String]) { rows.append(row.map { TerminalText.escape($0) }) }

    package var text: String {
        let widths = rows[0].indices.map { column in
            rows.filter { $0.count == rows[0].count }.map { $0[column].count }.max() ?? 0
        }
        return rows.map { line($0, widths) }.joined(separator: "\n")
    }

    private func line(_ row: [String], _ widths: [Int]) -> String {
        var line = ""
        for (column, cell) in row.enumerated() {
            let space = String(repeating: " ", count: max(0, widths[column] - cell.count))
            line +=
                right.contains(column) && row.count == widths.count ? space + cell : cell + space
            line += "  "
        }
        while line.last == " " { line.removeLast() }
        return line
    }
}
