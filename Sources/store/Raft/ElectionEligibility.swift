internal import Base

/// Whether a member may take part in elections after losing log entries or suspecting its data.
///
/// A member whose WAL was damaged may have lost entries that it acknowledged. Until it has caught
/// up with the leader's commit index it must not lead, and its vote does not prove that a
/// candidate's log is complete: both could lack an entry that was committed on the strength of the
/// lost acknowledgement.
///
/// An election must guarantee two things. First, one leader per term: any majority guarantees that,
/// and a recovering member's vote counts, because votes are stored outside the WAL and are intact.
/// Second, that the leader has every committed entry: that holds if its healthy voters intersect
/// every majority. With an odd number of voters this takes a majority; with an even number it takes
/// half, so one recovering member's vote can complete the majority. Of two voters, the recovering
/// one can elect the healthy one. Of three, with one down and one recovering, no leader is elected
/// until a second healthy voter is back. A candidate running an older version cannot distinguish
/// such votes and is granted none.
///
/// The rule comes from "Protocol-Aware Recovery for Consensus-Based Storage" (CTRL). The member
/// obtains the commit index with a ReadIndex request (section 6.4), so the index is newer than the
/// request and comes from a leader that has committed in its own term. The request also tells the
/// leader to discard what this member acknowledged in an earlier `life` of its log.
struct ElectionEligibility: Equatable {
    enum LogState: Equatable {
        case complete
        /// Entries may be missing from the end. → `catchingUp` when the leader reports its commit
        /// index.
        case incomplete
        /// → `complete` when this index is committed and durable on this member.
        case catchingUp(to: LogIndex)
    }

    var log = LogState.complete
    /// The applied state is suspected to be corrupt.
    var isSuspended = false

    /// The member may campaign and lead, and its vote vouches for the committed entries.
    var isEligible: Bool { log == .complete && !isSuspended }

    /// The read id reserved for the request for the commit index.
    static let recoveryReadID = UInt64.max
}

extension Raft {
    /// Whether the log may lack entries that this member acknowledged.
    package var isRecovering: Bool { eligibility.log != .complete || lostTail != nil }

    /// Requests the leader's commit index, unless it is already known or requested.
    mutating func requestRecoveryIndex(into effects: inout [Effect]) {
        guard eligibility.log == .incomplete, role == .follower, leader != nil else { return }
        guard !reads.queued.contains(ElectionEligibility.recoveryReadID),
            reads.attempt.map({ !$0.ids.contains(ElectionEligibility.recoveryReadID) }) ?? true
        else { return }
        precondition(leader != settings.id, "only others are asked")
        reads.queued.append(ElectionEligibility.recoveryReadID)
        startAttempt(into: &effects)
    }

    mutating func receivedRecoveryIndex(_ index: LogIndex) {
        precondition(role != .leader, "a leader has lost nothing")
        guard eligibility.log == .incomplete else { return }
        CoverageMark.recoveryBegins.mark()
        eligibility.log = .catchingUp(to: index)
    }

    mutating func endRecoveryIfReached() {
        guard case .catchingUp(let index) = eligibility.log else { return }
        guard commitIndex >= index, durability.index >= index else { return }
        precondition(role != .leader, "who recovers does not lead")
        CoverageMark.recoveryEnds.mark()
        eligibility.log = .complete
    }

    /// Limits the leader's commit index during recovery. The leader derives it from our
    /// acknowledgements, and only those sent since the loss are reliable.
    func trustedCommitIndex(_ commit: LogIndex) -> LogIndex {
        isRecovering ? min(commit, acknowledgement.target) : commit
    }

    mutating func suspend(_ isSuspended: Bool, into effects: inout [Effect]) {
        eligibility.isSuspended = isSuspended
        guard isSuspended else { return }
        if role == .leader { CoverageMark.leaderSuspended.mark() }
        switch role {
        case .leader: leave(into: &effects)
        case .candidate, .preCandidate: follow(nil, into: &effects)
        case .follower: break
        }
        precondition(role == .follower, "who is suspended neither leads nor stands")
        precondition(!isSuspended || !eligibility.isEligible, "who is suspended is not sound")
    }

    /// Whether a message is from the latest known `life` of the member's log. A later one resets
    /// the member's progress.
    mutating func isCurrent(
        _ life: UInt64, of place: Int, into effects: inout [Effect]
    ) -> Bool {
        precondition(role == .leader, "only leaders keep track")
        guard let isReborn = leadership.progress[place].lives(life) else { return false }
        if isReborn { replicate(to: place, evenNothing: true, into: &effects) }
        return true
    }
}
