internal import Base
internal import MVCC
internal import Raft
internal import WAL
package import Wire

/// What an operator should know and every member agrees on. An alarm is a record of the state: kind
/// and member name it, and it stands until it is cleared. The leader notices, the log decides.
///
/// The command (`InternalMethod.alarm`): 1 byte 1 to raise or 0 to clear, 1 byte kind, 8 bytes member,
/// 8 bytes used and 8 bytes limit (of space; 0 otherwise), then the words. The record: 8 bytes cluster
/// time since when, 8 bytes index of the entry that raised it last, 8 bytes used and 8 bytes limit, then
/// the words. All little endian.
enum AlarmRecord {
    /// Bytes of a command before used and limit, and before the words; of a record before the words.
    static let head = 10
    static let commandHead = head + 16
    private static let recordHead = 32

    static let prefix = Array("alarm/".utf8)
    private static let end = Array("alarm0".utf8)

    static var range: (from: [UInt8], to: [UInt8]) { (prefix, end) }

    static func key(_ kind: UInt8, _ member: UInt64) -> [UInt8] {
        var key = prefix
        key.append(kind)
        key.append(little: member.byteSwapped)
        precondition(key.count == prefix.count + 9, "an alarm is named by its kind and member")
        return key
    }

    static func command(
        raise: Bool, _ kind: AlarmKind, _ member: UInt64, _ words: String, used: UInt64 = 0,
        limit: UInt64 = 0
    ) -> [UInt8] {
        var body: [UInt8] = [raise ? 1 : 0, UInt8(truncatingIfNeeded: kind.rawValue)]
        for number in [member, used, limit] { body.append(little: number) }
        body.append(contentsOf: words.utf8.prefix(Limits.alarmWords))
        precondition(body.count >= commandHead, "an alarm tells its numbers before its words")
        precondition(body.count <= commandHead + Limits.alarmWords, "words keep to their limit")
        return body
    }

    static func alarm(_ key: Bytes, _ record: Bytes) -> Alarm? {
        guard key.count == prefix.count + 9, record.count >= recordHead else { return nil }
        let member = key.little(UInt64.self, at: prefix.count + 1).byteSwapped
        return Alarm(
            kind: AlarmKind(rawValue: Int32(key[prefix.count])), member: member,
            since: record.little(at: 0),
            words: String(decoding: record.extracting(recordHead...).array, as: UTF8.self),
            index: record.little(at: 8), usedBytes: record.little(at: 16),
            limitBytes: record.little(at: 24))
    }
}

extension Store {
    /// All that stand, by kind, then by member.
    package var alarms: [Alarm] {
        var alarms: [Alarm] = []
        let range = AlarmRecord.range
        mvcc.scanRecords(.facts, from: range.from.span, to: range.to.span) { key, record in
            if let alarm = AlarmRecord.alarm(key, record) { alarms.append(alarm) }
            return true
        }
        return alarms
    }

    func alarm(_ kind: AlarmKind, _ member: UInt64) -> Alarm? {
        precondition((0...255).contains(kind.rawValue), "a kind takes one byte")
        let key = AlarmRecord.key(UInt8(truncatingIfNeeded: kind.rawValue), member)
        guard let record = mvcc.record(.facts, key.span) else { return nil }
        return AlarmRecord.alarm(key.span, record.span)
    }

    /// The leader: has an alarm raised, or its words changed, unless it stands like that already.
    mutating func raise(
        _ kind: AlarmKind, _ member: UInt64, _ words: String, used: UInt64 = 0, limit: UInt64 = 0
    ) {
        precondition((0...255).contains(kind.rawValue), "a kind takes one byte")
        let words = String(decoding: words.utf8.prefix(Limits.alarmWords), as: UTF8.self)
        guard alarm(kind, member)?.words != words else { return }
        guard alarm(kind, member) != nil || alarms.count < Limits.alarms else { return }
        proposeInternally(
            InternalMethod.alarm,
            AlarmRecord.command(raise: true, kind, member, words, used: used, limit: limit))
        checkStateInvariants()
        checkQueueInvariants()
    }

    /// The leader: has an alarm cleared, if it stands.
    mutating func clear(_ kind: AlarmKind, _ member: UInt64) {
        precondition((0...255).contains(kind.rawValue), "a kind takes one byte")
        guard alarm(kind, member) != nil else { return }
        proposeInternally(
            InternalMethod.alarm, AlarmRecord.command(raise: false, kind, member, ""))
        checkQueueInvariants()
    }

    /// At apply.
    mutating func changeAlarm(_ body: Bytes) {
        checkStateInvariants()
        guard body.count >= AlarmRecord.commandHead else { return }
        let key = AlarmRecord.key(body[1], body.little(at: 2))
        let old = mvcc.record(.facts, key.span)
        guard body[0] == 1 else {
            guard let old else { return }
            mvcc.setRecord(.facts, key.span, nil)
            return alarmChanged(AlarmRecord.alarm(key.span, old.span), stands: false)
        }
        var record: [UInt8] = []
        record.append(little: old.map { $0.span.little(at: 0) } ?? mvcc.clusterTime.nanoseconds)
        record.append(little: mvcc.mark.index + 1)
        record.append(body.extracting(AlarmRecord.head...))
        precondition(record.count >= 32, "an alarm's numbers come before its words")
        mvcc.setRecord(.facts, key.span, record)
        alarmChanged(AlarmRecord.alarm(key.span, record.span), stands: true)
        checkStateInvariants()
    }

    private mutating func alarmChanged(_ alarm: Alarm?, stands: Bool) {
        guard let alarm else { return }
        precondition(
            !stands || alarm.index == mvcc.mark.index + 1,
            "an alarm is raised by the entry that is applied")
        effects.alarms.append((alarm, stands))
        if alarm.kind.isAboutSpace {
            shortages = alarms.filter(\.kind.isAboutSpace)
            space.asked = nil
        }
        if stands, alarm.kind == .corrupt, alarm.member == identity.member.rawValue {
            markStateCorrupt(since: alarm.index)
        }
    }

    // MARK: Clients

    /// Lists at once; clearing goes through the log.
    mutating func alarms(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try AlarmsRequest(request: body)
        switch request.action {
        case .list: answerAlarms(call)
        case .clear:
            guard (1...255).contains(request.kind.rawValue) else {
                throw .invalid("specify the type and member of the alarm to clear")
            }
            propose(call, body)
        case .unrecognized(let number): throw .invalid("unknown alarm action \(number)")
        }
        effects.checkInvariants()
    }

    private mutating func answerAlarms(_ call: Call) {
        answer(
            call,
            AlarmsResponse(
                header: header, alarms: activeAlarms, clusterTime: shownTime.nanoseconds))
    }

    /// At apply.
    mutating func clearAlarm(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkStateInvariants()
        let request = try AlarmsRequest(request: body)
        guard request.action == .clear else {
            throw .invalid("invalid alarm command: only 'clear' can be proposed")
        }
        let command = AlarmRecord.command(raise: false, request.kind, request.member, "")
        precondition(command.count == AlarmRecord.commandHead, "to clear takes no words")
        changeAlarm(command.span)
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        AlarmsResponse(
            header: header, alarms: alarms, clusterTime: mvcc.clusterTime.nanoseconds
        ).encode(into: &effects.bytes)
        effects.checkInvariants()
    }
}
