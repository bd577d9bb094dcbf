internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Detects that a member with a full disk has stopped applying entries.
struct DiskStall {
    /// The applied index, and since when it has not moved although work was waiting.
    private var waiting: (applied: LogIndex, since: Instant)?
    private(set) var isStalled = false

    mutating func observe(applied: LogIndex, isFull: Bool, hasWork: Bool, at now: Instant) {
        precondition(waiting != nil || !isStalled, "a stall has a beginning")
        precondition(waiting?.applied ?? applied <= applied, "the applied index never falls")
        guard isFull, let waiting, waiting.applied == applied, hasWork || isStalled else {
            waiting = isFull && hasWork ? (applied, now) : nil
            isStalled = false
            return
        }
        precondition(waiting.since <= now, "time never goes back")
        isStalled = now.since(waiting.since) >= Limits.spaceInterval
    }
}

/// How a cluster goes on while the disks of a minority are full.
///
/// A member with a disk alarm follows the log for as long as its remaining space lasts, and then falls
/// behind like a slow one. The shell retries its writes, so it catches up when there is space again.
/// It gives up leadership, and sends clients elsewhere once it has stalled. None of this changes how
/// entries are applied.
extension Store {
    func hasDiskAlarm(_ member: MemberID) -> Bool {
        (member == identity.member && space.hasFailedWrite)
            || shortages.contains { $0.member == member.rawValue && $0.kind == .disk }
    }

    /// Whether an alarm is about another member's disk, and a quorum goes on without that member.
    func isTolerated(_ alarm: Alarm) -> Bool {
        alarm.kind == .disk && alarm.member != identity.member.rawValue && shortage == nil
    }

    mutating func handOverIfDiskIsFull() {
        precondition(raft.role == .leader, "only leaders hand over")
        guard hasDiskAlarm(identity.member) else { return }
        let successor = raft.progress.first {
            $0.reachable && $0.match >= raft.commitIndex && !hasDiskAlarm($0.id)
                && raft.membership.voters.contains($0.id)
        }
        guard let successor else { return }
        precondition(successor.id != identity.member, "the lead goes to somebody else")
        raftStep(.transfer(to: successor.id))
    }

    /// An unreachable voter does not count towards a quorum with space. Only the leader knows who is
    /// reachable, so it raises a disk alarm for such a voter while that decides the quorum. It clears
    /// the other space alarms of unreachable members, who raise them again when they return.
    mutating func tendAlarmsOfUnreachableMembers() {
        precondition(!performing, "time passes between steps")
        precondition(raft.role == .leader, "only leaders speak for others")
        let reachable = raft.progress.filter(\.reachable).map(\.id)
        let lacksQuorum =
            raft.membership.hasMajority(reachable.contains)
            && !raft.membership.hasMajority { reachable.contains($0) && !hasDiskAlarm($0) }
        for alarm in shortages where !reachable.contains(MemberID(rawValue: alarm.member)) {
            guard alarm.kind != .disk || !lacksQuorum, mayAsk(alarm.kind, false) else { continue }
            CoverageMark.alarmOfTheGone.mark()
            clear(alarm.kind, alarm.member)
        }
        guard lacksQuorum else { return }
        for voter in raft.membership.voters where !reachable.contains(voter) {
            guard !hasDiskAlarm(voter), mayAsk(.disk, true) else { continue }
            raise(
                .disk, voter.rawValue,
                "\(name(of: voter)) is unreachable, and the other members have no quorum with "
                    + "disk space")
        }
    }

    mutating func watchDiskStall() {
        precondition(appliedIndex <= raft.commitIndex, "only committed entries are applied")
        space.stall.observe(
            applied: appliedIndex,
            isFull: space.hasFailedWrite || availableBytes ?? .max < settings.spaceFloor,
            hasWork: persistence.inFlight != nil || isOverfull || proposals.underWay > 0, at: now)
    }

    /// Refuses a request that would wait for a stalled disk, so that the client tries another member.
    @inline(__always)
    func checkDiskStall() throws(RequestError) {
        guard space.stall.isStalled, raft.role != .leader, hasPeers, shortage == nil else { return }
        throw RequestError(
            .noLeader,
            "\(name(of: identity.member)) has a full disk and has fallen behind; free disk space "
                + "there, or try another member")
    }

    /// The same if the request is a write.
    func checkDiskStall(write method: UInt32, _ body: Bytes) throws(RequestError) {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .deleteRange, .compact, .leaseRevoke, .leaseKeepAlive, .leaseKeepAliveMany, .once,
            .sessionClose, .unlock, .resign:
            try checkDiskStall()
        default: if try Growth.comes(of: method, body) { try checkDiskStall() }
        }
    }
}
