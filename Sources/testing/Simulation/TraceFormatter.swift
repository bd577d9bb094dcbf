import Base
import Raft
import Store
import Wire

/// Formats peer messages for traces, as in the Raft transcripts: `1 → 2: matched 4 term 1`.
enum TraceFormatter {
    static func mail(_ bytes: [UInt8]) -> String {
        guard let message = try? PeerMessage(decoding: bytes.span), let body = message.body else {
            return "no message"
        }
        return "\(message.from) → \(message.to): \(words(body, "term \(message.term)"))"
    }

    static func entry(_ entry: Entry) -> String {
        let place = "\(entry.index.rawValue)@\(entry.term.rawValue)"
        switch entry.body {
        case .empty: return "\(place) empty"
        case .commands(let payload): return "\(place) \(payload.count) bytes"
        case .membership(let membership): return "\(place) members \(self.membership(membership))"
        }
    }

    /// `1 2 3 learner 4`, or while joint `1 2 3 → 1 2 4 learner 3`.
    private static func membership(_ membership: Membership) -> String {
        let learners = names(membership.members.filter { $0.suffrage == .learner })
        let coming =
            names(membership.members.filter { $0.suffrage == .voter })
            + (learners.isEmpty ? "" : " learner \(learners)")
        let outgoing = names(membership.members.filter(\.outgoing))
        return membership.isJoint ? "\(outgoing) → \(coming)" : coming
    }

    private static func names(_ members: [Membership.Member]) -> String {
        members.map { "\($0.id.rawValue)" }.joined(separator: " ")
    }

    private static func words(_ body: PeerMessage.Choice, _ term: String) -> String {
        switch body {
        case .voteRequest(let body):
            "\(body.preVote ? "pre-vote" : "vote")? \(term) last \(body.lastIndex)@\(body.lastTerm)"
                + (body.transfer ? " transfer" : "")
        case .voteResponse(let body):
            "\(body.preVote ? "pre-vote" : "vote") \(body.granted ? "granted" : "refused") \(term)"
                + (body.granted && body.recovering ? " by one that recovers" : "")
        case .appendRequest(let body): append(body, term)
        case .appendResponse(let body):
            body.matched
                ? "matched \(body.index) \(term)"
                : "no match at \(body.index) \(term) try \(body.hintIndex)@\(body.hintTerm)"
        case .heartbeat(let body): "heartbeat \(term) commit \(body.commit)\(round(body.readRound))"
        case .heartbeatResponse(let body): "alive \(term)\(round(body.readRound))"
        case .timeoutNow: "stand now \(term)"
        case .readIndexRequest: "read index? \(term)"
        case .readIndexResponse(let body):
            body.refused ? "read index refused \(term)" : "read index \(body.index) \(term)"
        case .snapshotChunk(let body):
            "chunk \(body.sequence) of the snapshot at \(body.lastIndex)@\(body.lastTerm), "
                + "\(body.records.count) bytes\(body.last ? ", the last," : "") \(term)"
        case .forwardRequest(let body): "forward \(body.payload.count) bytes \(term)"
        default: String("\(body)".prefix(200)) + " \(term)"
        }
    }

    private static func round(_ number: UInt64) -> String { number == 0 ? "" : " round \(number)" }

    private static func append(_ body: Wire::AppendRequest, _ term: String) -> String {
        let count = body.entries.count
        let what =
            count == 0
            ? "nothing"
            : (0..<count).map { "\(body.previousIndex + UInt64($0) + 1)@\(body.entries[$0].term)" }
                .joined(separator: " ")
        return "append \(term) after \(body.previousIndex)@\(body.previousTerm): \(what), "
            + "commit \(body.commit)"
    }
}
