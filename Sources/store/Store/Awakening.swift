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
struct Awakening: Equatable {
    private(set) var due: Instant
    private var left = Limits.earlyCampaigns

    init(at now: Instant, _ chance: inout Chance) { due = now + Awakening.pause(&chance) }

    private static func pause(_ chance: inout Chance) -> Instant.Span {
        let longest = Limits.earlyCampaign.nanoseconds
        return Instant.Span(nanoseconds: longest / 4 + chance.below(longest * 3 / 4))
    }

    /// Returns true once for each early campaign that is due.
    mutating func comes(at now: Instant, _ chance: inout Chance) -> Bool {
        guard now >= due else { return false }
        precondition(left > 0, "who has asked often enough asks no more")
        left -= 1
        due = left > 0 ? now + Awakening.pause(&chance) : .never
        precondition(due > now, "a member waits before it asks again")
        return true
    }

    /// Stops campaigning because a leader is known.
    mutating func end() { due = .never }
}

extension Store {
    mutating func standEarly() {
        guard awakening.comes(at: now, &chance), raft.leader == nil, raft.role != .candidate else {
            return
        }
        precondition(raft.role != .leader, "who knows of no leader does not lead")
        raftStep(.campaign)
        checkReignInvariants()
        Rare.standsEarly.mark()
    }
}
