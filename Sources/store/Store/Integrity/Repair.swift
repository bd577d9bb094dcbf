internal import Base
internal import MVCC
internal import Raft
internal import WAL
package import Wire

/// A member whose state is doubted: by the others, since its digest differs, or by itself, since a
/// record failed its checksum.
///
/// It applies nothing further, serves nobody, does not lead, votes as one that recovers, and asks the
/// leader for a fresh state. Its log is whole, so it goes on to copy and acknowledge it, and keeps its term and vote.
/// When the new state is in place it goes on from there.
///
/// The alarm about it stands until digests were compared again. A state that knows of the alarm is a fresh
/// one, since the old one was never saved again: a member that starts with it does not doubt it.
struct Repair {
    enum State: Equatable {
        /// → `doubted` by a verdict of the others or by its own scrub.
        case sound
        /// → `sound` when a state that stands at or above `since` is in place.
        case doubted(since: UInt64)
    }

    var state = State.sound
    /// When the leader was last asked for a fresh state.
    var asked = Instant.zero

    var isSound: Bool { state == .sound }
}

extension Store {
    /// What this member thinks of itself.
    package var health: Wire::Health {
        if !repair.isSound { return .suspect }
        return raft.isRecovering ? .recovering : .sound
    }

    /// There is somebody else to get a state from.
    var hasPeers: Bool { raft.membership.voters.contains { $0 != identity.member } }

    /// The state is no longer believed.
    mutating func markStateCorrupt(since index: UInt64) {
        precondition(!performing, "doubts come between steps")
        guard hasPeers else { return }
        if repair.isSound { effects.healthChanged = true }
        repair.state = .doubted(since: index)
        CoverageMark.stateDoubted.mark()
        repair.asked = .zero
        raftStep(.suspend(true))
        precondition(!repair.isSound && raft.role != .leader, "who is doubted does not lead")
        precondition(repair.asked == .zero, "a fresh state is asked for at once")
    }

    /// When to ask again. While nobody leads there is nobody to ask, and no time for it.
    @inline(__always)
    var repairDeadline: Instant {
        guard !repair.isSound, raft.leader != nil else { return .never }
        return repair.asked + Limits.repairInterval
    }

    /// Asks the leader for a fresh state, again and again.
    mutating func tendRepair() {
        precondition(!performing, "time passes between steps")
        guard now >= repairDeadline, let leader = raft.leader, leader != identity.member else {
            return
        }
        precondition(raft.role != .leader, "who is doubted does not lead")
        repair.asked = now
        guard !transfers.isInstalling else { return }
        send(
            .repairRequest(RepairRequest(applied: mvcc.mark.index)), to: leader, term: raft.term)
    }

    /// A member wants a state that is newer than its own. It asks again until there is one.
    mutating func repairAsked(_ request: RepairRequest, by member: MemberID) {
        precondition(!performing, "members speak between steps")
        precondition(member != identity.member, "nobody mends themselves")
        guard raft.role == .leader, repair.isSound, raft.membership[member] != nil else { return }
        guard let alarm = alarm(.corrupt, member.rawValue) else {
            return raise(
                .corrupt, member.rawValue,
                "\(name(of: member)) detected corruption in its database; it stops serving "
                    + "requests until it is repaired from a snapshot")
        }
        guard checkpointing.durable > request.applied, checkpointing.durable >= alarm.index else {
            if appliedIndex.rawValue <= request.applied { digests.isWanted = true }
            checkpointing.isDue = true
            return
        }
        precondition(
            checkpointing.durable <= mvcc.mark.index, "a checkpoint holds what was carried out")
        beginTransfer(to: member)
    }

    /// A state came in that stands at `index`.
    mutating func markStateRepaired(stateAt index: UInt64) {
        precondition(mvcc.mark.index == index, "the state is in place")
        guard case .doubted(let since) = repair.state, index >= since else { return }
        precondition(!transfers.isInstalling, "the state is in place")
        repair.state = .sound
        CoverageMark.stateMended.mark()
        effects.healthChanged = true
        raftStep(.suspend(false))
        precondition(!performing, "states are believed between steps")
    }

    /// What may be asked of a member whose state is doubted: nothing that is answered from it.
    @inline(__always)
    func checkHealth(_ method: UInt32) throws(RequestError) {
        guard !repair.isSound else { return }
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .status, .memberList, .alarms, .digest, .scrub, .metrics, .slowOperations,
            .recording:
            return
        default:
            throw RequestError(
                .noLeader,
                "\(name(of: identity.member)) has corrupt data and is being repaired from the "
                    + "leader; try another member")
        }
    }
}
