internal import Base
internal import MVCC
internal import Raft
internal import WAL
package import Wire

/// Room for more, before there is none.
///
/// Each member watches its own quota and disk, and raises or takes back its own alarms through the log.
/// Writes that add data are refused while a voter is over its quota, or while the voters without a disk
/// alarm are no quorum (`FullDisks.swift`); what frees space, or moves none, is always taken. The
/// alarm comes while there is still room for all that: log segments are filled ahead, the shell keeps a
/// reserve for checkpoints, and the threshold (`DiskHeadroom`) lies above both.
struct Space {
    var due = Instant.zero
    /// What this member has asked the log for, and when; nil: to be looked at anew.
    var asked: (kind: AlarmKind, isOn: Bool, at: Instant)?
    var stall = DiskStall()
    /// The cluster time since which writes of the WAL, and checkpoints, have found no space.
    var logFailedSince: Instant?
    var checkpointFailedSince: Instant?

    enum Write { case log, checkpoint }

    @inline(__always)
    var hasFailedWrite: Bool { logFailedSince != nil || checkpointFailedSince != nil }

    mutating func failed(_ write: Write, at now: Instant, clusterTime: Instant) {
        if !hasFailedWrite { due = min(due, now) }
        switch write {
        case .log: logFailedSince = logFailedSince ?? clusterTime
        case .checkpoint: checkpointFailedSince = checkpointFailedSince ?? clusterTime
        }
        precondition(hasFailedWrite, "a failure is remembered")
        precondition(write != .log || logFailedSince != nil, "a full WAL is told apart")
    }

    var failureWords: String {
        "it cannot write \(logFailedSince == nil ? "a checkpoint" : "its WAL")"
    }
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

    /// Nil when the free space is not known.
    var diskHeadroom: DiskHeadroom? {
        guard let available = availableBytes else { return nil }
        // A snapshot that is coming in uses the space that was kept for it.
        let receives = hasPeers && (transfers.incoming == nil || hasAlarm(.disk))
        return DiskHeadroom(
            used: spaceBytes, available: available, keys: mvcc.keyCount, floor: settings.spaceFloor,
            receivesSnapshots: receives)
    }

    /// This member's alarm about a failed write, while the log does not have it. A member that
    /// cannot write its WAL may never learn that it was committed.
    var localAlarm: Alarm? {
        guard let since = space.logFailedSince ?? space.checkpointFailedSince, !hasAlarm(.disk)
        else { return nil }
        return Alarm(
            kind: .disk, member: identity.member.rawValue, since: since.nanoseconds,
            words: Alarm.noSpace(on: plainName(of: identity.member)) + space.failureWords,
            usedBytes: Int64(clamping: spaceBytes), limitBytes: Int64(clamping: spaceBytes))
    }

    /// The alarms that clients and health checks are told of.
    package var activeAlarms: [Alarm] { alarms + (localAlarm.map { [$0] } ?? []) }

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
        precondition(localAlarm == nil || space.hasFailedWrite, "a local alarm has its cause")
        let headroom = diskHeadroom
        precondition(headroom?.isShort != true || headroom?.isAmple != true, "alarms do not flap")
        if hasAlarm(.disk) {
            // The deletion of many keys lowers the need for space only once it is written.
            let isWritten = mvcc.overlayBytes + mvcc.frozenBytes < settings.checkpointBytes
            if isWritten, !space.hasFailedWrite, headroom?.isAmple ?? true { askOff(.disk) }
        } else if let headroom, headroom.isShort {
            ask(.disk, headroom.words, headroom.used, headroom.limit)
        } else if space.hasFailedWrite {
            ask(.disk, space.failureWords, spaceBytes, spaceBytes)
        }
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
        let message = Alarm.noSpace(on: plainName(of: identity.member)) + words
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
            now.since(asked.at) < Limits.alarmTimeout
        {
            return false
        }
        precondition(raft.leader != nil, "somebody takes it to the log")
        space.asked = (kind, isOn, now)
        return true
    }

    /// Why nothing that adds to the state is taken now.
    var shortage: Alarm? {
        guard !shortages.isEmpty || space.hasFailedWrite else { return nil }
        let ofVoters = (shortages + (localAlarm.map { [$0] } ?? [])).filter {
            raft.membership.isVoter(MemberID(rawValue: $0.member))
        }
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
        guard let alarm = shortage else { return }
        precondition(alarm.kind.isAboutSpace, "this is about space")
        let name = plainName(of: MemberID(rawValue: alarm.member))
        if space.logFailedSince != nil, !hasPeers, Growth.freesSpace(method) {
            throw RequestError(
                .noSpace, Alarm.noSpace(on: name) + space.failureWords + ". Free disk space")
        }
        guard try Growth.comes(of: method, body) else { return }
        CoverageMark.writeWithoutSpace.mark()
        throw RequestError(.noSpace, alarm.refusal(on: name, hasPeers: hasPeers))
    }
}

extension Alarm {
    /// How the message of a space alarm begins.
    fileprivate static func noSpace(on name: String) -> String { "no space on member '\(name)': " }

    fileprivate func refusal(on name: String, hasPeers: Bool) -> String {
        precondition(kind.isAboutSpace, "this is about space")
        // The alarms of older releases do not name their member.
        let start = Alarm.noSpace(on: name)
        let cause = words.hasPrefix(start) ? words : start + words
        let quorum = kind == .disk && hasPeers ? "; no quorum has space" : ""
        // Deleting keys cannot help if all of them are a small part of what is missing.
        let advice =
            kind == .disk && usedBytes > 0 && usedBytes < 1 << 20
            ? "Free disk space" : "Delete keys and compact, or free disk space"
        return
            "\(cause)\(quorum). \(advice); writes resume automatically when usage drops below 90%"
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

    static func freesSpace(_ method: UInt32) -> Bool {
        method == Method.deleteRange.number || method == Method.compact.number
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
