internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Speeds up the first election after startup.
///
/// When a whole cluster starts there is no leader, so waiting a full election timeout is wasted. A
/// member that has not heard from a leader campaigns early, a few times. If a leader exists, the
/// other members reject the pre-vote and nothing is disrupted (Raft dissertation, section 9.6). A
/// sole voter never waits.
struct EarlyElection: Equatable {
    private(set) var due: Instant
    private var remaining = Limits.earlyCampaigns

    init(at now: Instant, _ generator: inout SeededGenerator) {
        due = now + EarlyElection.randomDelay(&generator)
    }

    private static func randomDelay(_ generator: inout SeededGenerator) -> Instant.Span {
        let longest = Limits.earlyCampaign.nanoseconds
        return Instant.Span(nanoseconds: longest / 4 + generator.below(longest * 3 / 4))
    }

    /// Returns true once for each early campaign that is due.
    mutating func shouldCampaign(at now: Instant, _ generator: inout SeededGenerator) -> Bool {
        guard now >= due else { return false }
        precondition(remaining > 0, "who has asked often enough asks no more")
        remaining -= 1
        due = remaining > 0 ? now + EarlyElection.randomDelay(&generator) : .never
        precondition(due > now, "a member waits before it asks again")
        return true
    }

    /// Stops campaigning because a leader is known.
    mutating func stop() { due = .never }
}

extension Store {
    mutating func campaignEarly() {
        guard earlyElection.shouldCampaign(at: now, &generator), raft.leader == nil,
            raft.role != .candidate
        else {
            return
        }
        precondition(raft.role != .leader, "who knows of no leader does not lead")
        raftStep(.campaign)
        checkLeaderInvariants()
        CoverageMark.standsEarly.mark()
    }
}
