internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Learners on their way to a vote.
struct Promotion {
    /// Who has caught up, and since when without a gap.
    private var caughtUp: [Entry] = []
    /// Not before this does the leader change members by itself.
    var due = Instant.zero

    private struct Entry {
        var id: MemberID
        var since: Instant
    }

    mutating func note(_ id: MemberID, _ hasCaughtUp: Bool, at now: Instant) {
        precondition(id != .none, "a member has a name")
        let place = caughtUp.firstIndex { $0.id == id }
        switch (hasCaughtUp, place) {
        case (true, nil): caughtUp.append(Entry(id: id, since: now))
        case (false, let place?): caughtUp.remove(at: place)
        case (true, _?), (false, nil): break
        }
        precondition(
            caughtUp.count { $0.id == id } == (hasCaughtUp ? 1 : 0),
            "who has caught up is noted once")
    }

    func isRipe(_ id: MemberID, at now: Instant) -> Bool {
        guard let entry = caughtUp.first(where: { $0.id == id }) else { return false }
        precondition(entry.since <= now, "time does not go back")
        precondition(id != .none, "a member has a name")
        return now.since(entry.since) >= Limits.promotionDelay
    }

    mutating func forget() { caughtUp.removeAll() }
}

/// What a leader does about members without being asked, one change at a time.
extension Store {
    mutating func tendMembership() {
        precondition(!performing, "members change between steps")
        settleAddresses()
        guard raft.role == .leader else { return promotion.forget() }
        precondition(raft.leader == identity.member, "a leader knows that it leads")
        noteOwnBirth()
        for member in raft.membership.members {
            let isLearner = raft.membership.isLearner(member.id)
            promotion.note(member.id, isLearner && raft.hasCaughtUp(member.id), at: now)
        }
        guard now >= promotion.due, administration.pending == nil, !raft.membership.isJoint else {
            return
        }
        if advanceReplacement() || adoptAddress() || promoteLearner() {
            promotion.due = now + Limits.tendingInterval
        }
    }

    /// Gives the next learner that is ripe its vote.
    private mutating func promoteLearner() -> Bool {
        precondition(
            administration.pending == nil && !raft.membership.isJoint, "one change at a time")
        precondition(raft.role == .leader, "only leaders promote")
        let next = raft.membership.members.first {
            raft.membership.isLearner($0.id) && promotion.isRipe($0.id, at: now)
                && !MemberMessage(member: $0).standing
                && $0.id.rawValue != replacement?.newID
        }
        guard let next else { return false }
        precondition(next.id != identity.member, "a leader has a vote already")
        precondition(raft.membership.isLearner(next.id), "who is promoted learns")
        CoverageMark.learnerPromoted.mark()
        precondition(
            promotion.isRipe(next.id, at: now), "who is promoted has caught up for a while")
        raftStep(.change(.promote(next.id)))
        return true
    }
}
