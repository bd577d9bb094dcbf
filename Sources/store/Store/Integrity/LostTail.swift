internal import Base
internal import MVCC
package import Raft
package import WAL
internal import Wire

/// Entries that may be missing from the end of the WAL at startup, and may have been acknowledged.
///
/// There are two sources: an unreadable last group, and a high-water mark beyond the end of the log.
/// The shell must make `mark` durable before it erases the group or appends to the log, so that the
/// next start reaches the same conclusion. Raft's `LostTail.swift` has the rules for elections.
package struct LostTail: Equatable, Sendable {
    /// The last index that is readable.
    package let readableIndex: UInt64
    /// The furthest that the log may have reached.
    package let mark: WAL.HighWaterMark
    /// The entries are known to have been synced, so this is corruption and not a torn write.
    package let isCorruption: Bool

    /// The entries in question, for messages.
    package var entries: String {
        let first = readableIndex + 1
        if mark.index == .max || mark.index < first { return "the entries from index \(first) on" }
        return mark.index == first ? "entry \(first)" : "entries \(first) to \(mark.index)"
    }
}

extension Recovered {
    /// Sets `lostTail` if the log may have reached further than it does now.
    package mutating func findLostTail(cut: WAL.TornTail?, mark: WAL.HighWaterMark) {
        precondition(lostTail == nil, "the log is examined once")
        let end = readableEnd
        var furthest = mark
        // A member acknowledges entries only after their term is durable in its hard state.
        if let index = cut?.lastIndex {
            let term = newestHardState.term.rawValue
            let torn = WAL.HighWaterMark(term: term, index: index, isSynced: false)
            if torn.isBeyond(mark) { furthest = torn }
        }
        // A salvaged log is recovered as a whole; see `ElectionEligibility`.
        guard wal.abandoned.isEmpty, furthest.isBeyond(end) else { return }
        precondition(!mark.isBeyond(furthest), "the high-water mark never falls")
        precondition(
            cut != nil || !furthest.isBeyond(mark), "only an unreadable group raises the mark")
        lostTail = LostTail(
            readableIndex: end.index, mark: furthest,
            isCorruption: mark.isSynced && mark.isBeyond(end))
    }

    /// The last entry of the log, or of the checkpoint if that is later.
    private var readableEnd: WAL.HighWaterMark {
        let checkpoint = MVCC(tables: tables).mark
        let saved = WAL.HighWaterMark(term: checkpoint.term, index: checkpoint.index)
        guard let last = records.last, last.index > checkpoint.index else { return saved }
        return WAL.HighWaterMark(term: last.term, index: last.index)
    }

    /// What Raft must assume about the end of the log.
    var lostTailEnd: LogEnd? {
        lostTail.map {
            LogEnd(term: Term(rawValue: $0.mark.term), index: LogIndex(rawValue: $0.mark.index))
        }
    }

    /// Whether the cluster has no other member, not even a learner.
    package func isOnlyMember(_ member: MemberID) -> Bool {
        membership.members.allSatisfy { $0.id == member }
    }
}
