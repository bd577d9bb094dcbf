internal import Base
internal import MVCC
internal import Raft
internal import WAL

/// The log that a leader keeps for members that it gives a snapshot.
///
/// A snapshot takes time, and writes go on. Were the entries after it forgotten meanwhile, its receiver
/// would need another one, and so on for as long as somebody writes.
struct CatchUp {
    /// Who has its snapshot, and gets the entries after it.
    struct Straggler {
        let member: MemberID
        /// What it is known to have, and since when.
        var index: UInt64
        var since: Instant
    }

    var stragglers: [Straggler] = []
    /// The newest checkpoint, while the log below it is kept for somebody.
    var held: SnapshotMark?

    mutating func delivered(_ index: LogIndex, to member: MemberID, at now: Instant) {
        precondition(member != .none, "a member has a name")
        stragglers.removeAll { $0.member == member }
        stragglers.append(Straggler(member: member, index: index.rawValue, since: now))
        precondition(stragglers.count { $0.member == member } == 1, "a member is noted once")
    }
}

extension Store {
    /// Forgets the log that this checkpoint holds, but for what trails it and what is needed after snapshots.
    mutating func trimLog(below mark: SnapshotMark) {
        let end = mark.index.rawValue
        precondition(end == checkpointing.durable, "it is the newest checkpoint")
        let before = needs
        let isShort = availableBytes ?? .max < 2 * settings.spaceFloor
        let room = max(settings.trailingLogBytes, isShort ? 0 : settings.catchUpBytes)
        let beyond = checkpointing.trim(through: end, keeping: room)
        for need in before where need.index < beyond ?? 0 {
            CoverageMark.catchUpOutrun.mark()
            effects.notices.append(
                "\(name(of: need.member)) needs another snapshot: writes since the last one "
                    + "exceed the \(room >> 10) KiB of log that can be "
                    + "retained\(isShort ? " on this nearly full disk" : ""). It will catch up "
                    + "with a lower write rate, or a faster disk or network"
            )
        }
        let needed = needs.reduce(end) { min($0, $1.index) }
        catchUp.held = needed < end ? mark : nil
        if needed < end { CoverageMark.logHeld.mark() }
        let released = checkpointing.trim(through: needed, keeping: settings.trailingLogBytes)
        guard let released = released ?? beyond else { return CoverageMark.logKept.mark() }
        raftStep(.compacted(upTo: LogIndex(rawValue: released), mark: mark))
        releaseLog(through: released)
        checkpointing.checkInvariants()
    }

    /// After which entry a member will go on.
    private typealias Need = (member: MemberID, index: UInt64)

    /// Those that the log can still meet.
    private var needs: [Need] {
        let sent = transfers.outgoing.compactMap { transfer in
            transfer.head.map { (member: transfer.to, index: $0.mark.index) }
        }
        precondition(sent.allSatisfy { $0.member != identity.member }, "only others are sent to")
        return (sent + catchUp.stragglers.map { ($0.member, $0.index) })
            .filter { checkpointing.reaches(back: $0.index) }
    }

    /// Follows how far stragglers have come, and lets the log go behind them. Who stands still is not
    /// waited for.
    mutating func tendCatchUp() {
        precondition(!performing, "time passes between steps")
        catchUp.stragglers = catchUp.stragglers.compactMap { straggler in
            precondition(straggler.since <= now, "time never goes back")
            guard let match = raft.progress.first(where: { $0.id == straggler.member })?.match
            else { return nil }
            guard match.rawValue <= straggler.index else {
                return .init(member: straggler.member, index: match.rawValue, since: now)
            }
            return now.since(straggler.since) < Limits.transferTimeout ? straggler : nil
        }
        guard let mark = catchUp.held.take() else { return }
        // The state may be another's by now, or doubted.
        guard mark.index.rawValue == checkpointing.durable, repair.isSound else { return }
        trimLog(below: mark)
    }
}
