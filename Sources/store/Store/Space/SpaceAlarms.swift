internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Room for more, before there is none.
///
/// Each member watches its own quota and disk, and raises or takes back its own alarms through the log.
/// Writes that add data are refused while a voter is over its quota, or while the voters without a disk
/// alarm are no quorum (`FullDisks.swift`); what frees space, or moves none, is always taken. The
/// alarm comes while there is still room for all that: log segments are filled ahead, the shell keeps a
/// reserve for checkpoints, and the threshold lies above both.
struct Space {
    var due = Instant.zero
    /// What this member has asked the log for, and when; nil: to be looked at anew.
    var asked: (kind: AlarmKind, isOn: Bool, at: Instant)?
    var stall = DiskStall()
}

extension Store {
    /// Bytes of state: what is on disk and in use, and what the next checkpoints will write.
    package var spaceBytes: UInt64 {
        UInt64(max(0, process.stateBytes) + Int64(mvcc.overlayBytes + mvcc.frozenBytes))
    }

    /// Bytes that the disk still takes, and that are free in the state's file; nil when that is not known.
    @inline(__always)
    var availableBytes: UInt64? {
        guard process.freeBytes >= 0 else { return nil }
        return UInt64(process.freeBytes) + UInt64(max(0, process.fileBytes - process.stateBytes))
    }

    /// Once a second: raises and takes back alarms.
    mutating func watchSpace() {
        precondition(!performing, "time passes between steps")
        guard now >= space.due else { return }
        space.due = now + Limits.spaceInterval
        watchDiskStall()
        guard versions.cluster >= .second, raft.leader != nil,
            raft.membership[identity.member] != nil
        else { return }
        precondition(space.due > now, "the next look is to come")
        watchQuota()
        watchDisk()
        guard raft.role == .leader else { return }
        tendAlarmsOfUnreachableMembers()
        handOverIfDiskIsFull()
    }

    private mutating func watchQuota() {
        precondition(raft.leader != nil, "somebody takes alarms to the log")
        let (used, limit) = (spaceBytes, settings.quotaBytes)
        let isOn = hasAlarm(.quota)
        precondition(!isOn || shortages.count > 0, "an alarm that stands is known")
        if limit > 0, used >= limit, !isOn {
            ask(
                .quota, "its database uses \(used >> 10) KiB, and its quota is \(limit >> 10) KiB",
                used, limit)
        }
        // Without a quota there is nothing to be over.
        precondition(shortages.count <= Limits.alarms, "alarms have their bound")
        if isOn, used < limit / 10 * 9 || limit == 0 { askOff(.quota) }
    }

    private mutating func watchDisk() {
        precondition(raft.leader != nil, "somebody takes alarms to the log")
        guard let available = availableBytes else { return }
        let used = spaceBytes
        let floor = settings.spaceFloor
        let limit = used + available - min(floor, used + available)
        precondition(limit <= used + available, "the limit lies within the disk")
        if available < floor, !hasAlarm(.disk) {
            ask(
                .disk,
                "its disk has \(available >> 10) KiB free, but \(floor >> 10) KiB are required; "
                    + "its database uses \(used >> 10) KiB", used, limit)
        }
        guard hasAlarm(.disk), available >= floor + floor / 10, used < limit / 10 * 9 else {
            return
        }
        precondition(available >= floor, "there is room again")
        askOff(.disk)
    }

    @inline(__always)
    func hasAlarm(_ kind: AlarmKind) -> Bool {
        shortages.contains { $0.member == identity.member.rawValue && $0.kind == kind }
    }

    private mutating func ask(
        _ kind: AlarmKind, _ words: String, _ used: UInt64, _ limit: UInt64
    ) {
        precondition(limit <= used || kind == .disk, "a quota is reached before it is told of")
        precondition(raft.membership[identity.member] != nil, "only members raise alarms")
        precondition(kind.isAboutSpace && !hasAlarm(kind), "an alarm is raised once")
        guard mayAsk(kind, true) else { return }
        let message = noSpace(on: identity.member) + words
        raise(kind, identity.member.rawValue, message, used: used, limit: limit)
    }

    private mutating func askOff(_ kind: AlarmKind) {
        precondition(raft.membership[identity.member] != nil, "only members take alarms back")
        precondition(hasAlarm(kind), "only what stands is taken back")
        guard mayAsk(kind, false) else { return }
        clear(kind, identity.member.rawValue)
    }

    /// What was asked for may be lost on its way; but asking each second would fill the queue.
    mutating func mayAsk(_ kind: AlarmKind, _ isOn: Bool) -> Bool {
        precondition(kind.isAboutSpace, "this is about space")
        if let asked = space.asked, asked.kind == kind, asked.isOn == isOn,
            now.since(asked.at) < Limits.alarmPatience
        {
            return false
        }
        precondition(raft.leader != nil, "somebody takes it to the log")
        space.asked = (kind, isOn, now)
        return true
    }

    /// Why nothing that adds to the state is taken now.
    var shortage: Alarm? {
        guard !shortages.isEmpty else { return nil }
        let ofVoters = shortages.filter { raft.membership.isVoter(MemberID(rawValue: $0.member)) }
        if let quota = ofVoters.first(where: { $0.kind == .quota }) { return quota }
        guard !raft.membership.hasMajority({ !hasDiskAlarm($0) }) else { return nil }
        precondition(!ofVoters.isEmpty, "all voters together are a quorum")
        precondition(ofVoters.allSatisfy { $0.kind == .disk }, "the other alarms are about disks")
        // The alarm about an unreachable member has no figures, and tells less.
        return ofVoters.first { $0.usedBytes > 0 } ?? ofVoters.first
    }

    /// Before an entry is spent: what adds to the state is refused while there is no space.
    @inline(__always)
    func checkSpace(_ method: UInt32, _ body: Bytes) throws(RequestError) {
        if space.stall.isStalled { try checkDiskStall(write: method, body) }
        guard let alarm = shortage, try Growth.comes(of: method, body) else { return }
        precondition(alarm.kind.isAboutSpace, "this is about space")
        CoverageMark.writeWithoutSpace.mark()
        throw RequestError(.noSpace, words(of: alarm))
    }

    /// How the message of a space alarm begins.
    private func noSpace(on member: MemberID) -> String {
        "no space on member '\(plainName(of: member))': "
    }

    private func words(of alarm: Alarm) -> String {
        // The alarms of older releases do not name their member.
        let start = noSpace(on: MemberID(rawValue: alarm.member))
        let cause = alarm.words.hasPrefix(start) ? alarm.words : start + alarm.words
        let quorum = alarm.kind == .disk && hasPeers ? "; no quorum has space" : ""
        return "\(cause)\(quorum). Delete keys and compact, or free disk space; writes resume "
            + "automatically when usage drops below 90%"
    }
}

extension AlarmKind {
    var isAboutSpace: Bool { self == .quota || self == .disk }
}

/// Whether there is more to keep after an operation than before it: the one place where that is said.
/// The whole tree of an operation is opened, on the path that will be taken and on the other.
enum Growth {
    static func comes(of method: UInt32, _ body: Bytes) throws(RequestError) -> Bool {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .put, .leaseGrant, .sessionOpen, .lock, .campaign, .proclaim, .userAdd, .roleAdd,
            .roleGrant, .userGrantRole, .quotaSet:
            return true
        case .txn: return try comes(of: TxnRequest(request: body))
        case .once:
            guard let inner = try Store.wrapped(body) else { return false }
            let bytes = inner.body
            return try comes(of: inner.method, bytes.span)
        case .tree: return comes(of: try TreeRequest(request: body))
        default: return false
        }
    }

    /// Whether it may write a value, whichever way it goes.
    private static func comes(of request: TxnRequest) -> Bool {
        (request.success + request.failure).contains { operation in
            switch operation.operation {
            case .put: true
            case .txn(let nested): comes(of: nested)
            case .range, .deleteRange, nil: false
            }
        }
    }

    private static func comes(of request: TreeRequest) -> Bool {
        switch request.action {
        case .set, .update, .compareAndSwap: !request.refresh
        case .create, .createInOrder: true
        case .get, .delete, .compareAndDelete, .expire, .unrecognized: false
        }
    }
}
