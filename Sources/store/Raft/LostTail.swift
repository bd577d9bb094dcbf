internal import Base

/// The term and index of a log's last entry, ordered as voters compare logs (section 3.6.1).
package struct LogEnd: Comparable, Sendable {
    package var term: Term
    package var index: LogIndex

    package init(term: Term, index: LogIndex) {
        self.term = term
        self.index = index
    }

    package static func < (left: LogEnd, right: LogEnd) -> Bool {
        (left.term, left.index) < (right.term, right.index)
    }
}

/// Elections after a member found the last write to its log unreadable.
///
/// A power cut may have interrupted that write, or the disk may have damaged it after the member
/// acknowledged it. The member cannot always tell which (Alagappan et al., "Protocol-Aware Recovery
/// for Consensus-Based Storage", FAST 2018), so it assumes that the entries were acknowledged.
/// `lostTail` is the furthest that its log may have reached.
///
/// - Its vote counts in full for a candidate whose log reaches that far.
/// - For any other candidate, itself included, its vote counts like that of a recovering member
///   (`ElectionEligibility`). If the other votes intersect every majority, the entries were not
///   committed.
/// - If every voter grants its vote, no member has the entries and waiting cannot bring them back,
///   so the vote counts in full. This is how a cluster recovers when a power cut tears the same
///   write on a majority.
///
/// The member starts in a new term. The next leader therefore counts none of its earlier
/// acknowledgements, and that leader's first entry takes its log beyond `lostTail`.
extension Raft {
    var logEnd: LogEnd { LogEnd(term: log.lastTerm, index: log.lastIndex) }

    /// Whether a log that ends at `end` may lack entries that this member acknowledged and lost.
    func mayLackLostTail(_ end: LogEnd) -> Bool { lostTail.map { end < $0 } ?? false }

    /// At startup: the log may have reached `end`.
    mutating func assumeLostTail(upTo end: LogEnd) {
        precondition(role == .follower && leader == nil, "the member has just started")
        guard logEnd < end else { return }
        precondition(lostTail == nil, "the log is examined once")
        precondition(acknowledgement.target == .zero, "nothing was acknowledged since the start")
        CoverageMark.tailLost.mark()
        lostTail = end
        adopt(max(term, end.term).next)
        precondition(term > end.term, "the next leader's entries lie beyond the lost ones")
        precondition(vote == nil, "a later term starts without a vote")
    }

    mutating func forgetLostTailIfReplaced() {
        guard lostTail != nil, let term = log.term(at: durability.index) else { return }
        precondition(durability.index <= log.lastIndex, "what is durable is in the log")
        guard !mayLackLostTail(LogEnd(term: term, index: durability.index)) else { return }
        precondition(!mayLackLostTail(logEnd), "the log reaches as far as its durable part")
        lostTail = nil
    }
}
