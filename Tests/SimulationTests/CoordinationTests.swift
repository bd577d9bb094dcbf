import Base
import Raft
import Testing
import Wire

@testable import Simulation

private func at(_ milliseconds: UInt64) -> Moment {
    Moment(nanoseconds: milliseconds * 1_000_000)
}

/// A scripted log and client history, for testing the checkers.
struct ScriptedLog {
    var ledger = Ledger()
    var history = History()

    mutating func begin(_ request: Request, user: String? = nil, at now: Moment = .zero) -> Int {
        history.begin(request, client: 0, user: user, entries: ledger.count, at: now)
    }

    /// Applies one entry with these commands.
    mutating func apply(
        _ commands: [(method: UInt32, body: [UInt8])], time: UInt64 = 0, at now: Moment = .zero
    ) throws {
        var payload = [UInt8](repeating: 0, count: 16)
        payload.append(little: time)
        payload.append(little: UInt32(commands.count))
        payload.append(little: UInt32(0))
        for (method, body) in commands {
            payload.append(little: UInt32(body.count))
            payload.append(little: method)
            payload += body
        }
        let index = LogIndex(UInt64(ledger.count + 1))
        try ledger.applied(
            Entry(term: Term(1), index: index, body: .commands(payload)), by: "m1", &history,
            at: now)
    }

    /// Starts an operation and applies it.
    @discardableResult
    mutating func execute(_ request: Request, at now: Moment = .zero) throws -> Int {
        let id = begin(request, at: now)
        try apply([(UInt32(request.method.rawValue), request.tagged(id))], at: now)
        return id
    }

    mutating func answer(_ id: Int, _ reply: Reply, at now: Moment = at(1)) throws {
        history.answer(id, reply, at: now)
        try history.check(id, ledger)
        try ledger.told(history[id])
    }

    mutating func refuse(_ id: Int, _ code: ErrorCode) throws {
        try history.refuse(id, code, at: at(1))
        try history.checkRefusal(id, code, ledger)
    }
}

private func header(_ revision: Int64) -> ResponseHeader { ResponseHeader(revision: revision) }

@Suite struct OnceTests {
    private var scriptedLog = ScriptedLog()

    init() throws {
        try scriptedLog.execute(.openSession(SessionOpenRequest(ttl: 5, id: 9)))
    }

    private func put(_ sequence: Int64, below: Int64 = 0) -> Request {
        .once(
            Once(
                session: 9, sequence: sequence, acknowledgedBelow: below,
                request: .put(PutRequest(key: [1], value: [2]))))
    }

    private func told(_ revision: Int64, now: Int64, repeated: Bool) -> Reply {
        .once(
            Reply.OnceResult(
                header: header(now), answer: .put(PutResponse(header: header(revision))),
                repeated: repeated))
    }

    @Test mutating func askedTwiceItIsDoneOnce() throws {
        let first = try scriptedLog.execute(put(1))
        let second = try scriptedLog.execute(put(1))
        #expect(scriptedLog.ledger.model.revision == 2)
        try scriptedLog.answer(second, told(2, now: 2, repeated: true))
        try scriptedLog.answer(first, told(2, now: 2, repeated: false))
    }

    @Test mutating func aSecondEffectIsFound() throws {
        try scriptedLog.execute(put(1))
        let second = try scriptedLog.execute(put(1))
        #expect(throws: Violation.self) {
            try scriptedLog.answer(second, told(3, now: 3, repeated: false))
        }
        #expect(throws: Violation.self) {
            try scriptedLog.answer(second, told(2, now: 2, repeated: false))
        }
    }

    @Test mutating func whatWasAcknowledgedIsForgotten() throws {
        try scriptedLog.execute(put(1))
        try scriptedLog.execute(put(2, below: 2))
        let late = try scriptedLog.execute(put(1))
        #expect(throws: Violation.self) {
            try scriptedLog.answer(late, told(2, now: 3, repeated: true))
        }
        try scriptedLog.refuse(late, .sequencePassed)
    }

    @Test mutating func aSessionThatEndsTooSoonIsFound() throws {
        var body: [UInt8] = []
        body.append(little: Int64(9))
        // A quarter longer than five seconds, by the time of the log.
        try scriptedLog.apply([(0x1003, body)], time: 6_249_999_999, at: at(4_000))
        try scriptedLog.refuse(
            try scriptedLog.execute(.closeSession(SessionCloseRequest(id: 8))), .sessionNotFound)
        #expect(throws: Violation.self) {
            try scriptedLog.apply([(0x1003, body)], time: 6_250_000_000, at: at(4_980))
        }
    }
}

@Suite struct LockCheckerTests {
    private var scriptedLog = ScriptedLog()
    private let name: [UInt8] = [108]

    init() throws {
        for lease: Int64 in [1, 2] {
            try scriptedLog.execute(.grant(LeaseGrantRequest(ttl: 5, id: lease)))
        }
    }

    private mutating func lock(_ lease: Int64) throws -> Int {
        try scriptedLog.execute(.lock(LockRequest(name: name, lease: lease)))
    }

    private func held(_ lease: Int64, _ token: Int64, now: Int64) -> Reply {
        .lock(LockResponse(header: header(now), key: Model.key(name, lease), token: token))
    }

    @Test mutating func oneAfterTheOtherIsRight() throws {
        let (first, second) = (try lock(1), try lock(2))
        try scriptedLog.answer(first, held(1, 2, now: 3))
        try scriptedLog.execute(.unlock(UnlockRequest(key: Model.key(name, 1), token: 2)))
        try scriptedLog.answer(second, held(2, 3, now: 4))
        try scriptedLog.ledger.locks.check(scriptedLog.ledger.model)
    }

    @Test mutating func whoIsSecondInLineHoldsNothing() throws {
        _ = try lock(1)
        let second = try lock(2)
        #expect(throws: Violation.self) { try scriptedLog.answer(second, held(2, 3, now: 3)) }
        #expect(throws: Violation.self) { try scriptedLog.refuse(second, .notHeld) }
    }

    @Test mutating func aWrongTokenIsFound() throws {
        let first = try lock(1)
        #expect(throws: Violation.self) { try scriptedLog.answer(first, held(1, 3, now: 3)) }
    }

    @Test func tokensThatFallAreFound() throws {
        func pair(_ token: String?) -> KeyValue? {
            token.map { KeyValue(key: [1], value: Array($0.utf8)) }
        }
        try LockChecker.checkFenced([pair("4"), nil, pair("4"), pair("12")])
        #expect(throws: Violation.self) { try LockChecker.checkFenced([pair("12"), pair("4")]) }
    }

    @Test mutating func anObserverMustHearOfEveryLeader() throws {
        var record = ElectionRecord(name: name)
        _ = try lock(1)
        let model = scriptedLog.ledger.model
        #expect(throws: Violation.self) { try record.checkComplete(model) }
        #expect(throws: Violation.self) {
            try record.receive(ElectionLeaderResponse(header: header(2)), model)
        }
        let leader = model.leader(name, at: 2)
        try record.receive(ElectionLeaderResponse(header: header(2), leader: leader), model)
        try record.checkComplete(model)
        #expect(throws: Violation.self) {
            try record.receive(ElectionLeaderResponse(header: header(2), leader: leader), model)
        }
    }
}

@Suite struct LeasePromiseTests {
    private var checker = LeaseChecker()

    init() { checker.granted(1, ttl: 10, asked: at(0), at: at(5)) }

    @Test mutating func lostTimeIsFound() throws {
        checker.keptAlive(1, asked: at(3_000), at: at(3_100))
        try checker.checkRemaining(1, 9, invoked: at(4_000), at: at(4_000), "look")
        #expect(throws: Violation.self) {
            try checker.checkRemaining(1, 8, invoked: at(4_000), at: at(4_000), "look")
        }
        // Asked before it was known that the lease was kept alive.
        try checker.checkRemaining(1, 6, invoked: at(3_050), at: at(4_000), "look")
    }

    @Test mutating func aLeaseThatStaysTooLongIsFound() throws {
        checker.renewed(1, at: at(2_000))
        try checker.checkTimelyExpiry(since: .zero, at: at(13_000), allowing: .seconds(1))
        #expect(throws: Violation.self) {
            try checker.checkTimelyExpiry(since: .zero, at: at(13_001), allowing: .seconds(1))
        }
        try checker.checkTimelyExpiry(since: at(9_000), at: at(13_001), allowing: .seconds(1))
        checker.revoked(1, at: at(13_500))
        try checker.checkTimelyExpiry(since: .zero, at: at(99_000), allowing: .seconds(1))
    }

    @Test mutating func manyAtOnceAreRenewedOrNot() throws {
        var scriptedLog = ScriptedLog()
        try scriptedLog.execute(.grant(LeaseGrantRequest(ttl: 3, id: 1)))
        let id = try scriptedLog.execute(.keepAliveMany(LeaseKeepAliveManyRequest(ids: [1, 7, 1])))
        let right = LeaseKeepAliveManyResponse(header: header(1), ttls: [3, 0, 3])
        try scriptedLog.answer(id, .keepAliveMany(right))
        #expect(throws: Violation.self) {
            try scriptedLog.answer(
                id, .keepAliveMany(LeaseKeepAliveManyResponse(header: header(1), ttls: [3, 3, 3])))
        }
    }
}

@Suite struct PatternTests {
    @Test(arguments: [
        ("", "a/b", true), ("a*", "ab", true), ("a*", "a/b", false), ("a**", "a/b", true),
        ("?b", "ab", true), ("?b", "/b", false), ("[a-c]", "b", true), ("[a-c]", "d", false),
        ("[!a]", "b", true), ("[!a]", "a", false), ("\\*", "*", true), ("\\*", "a", false),
        ("*1*", "a12", true), ("*1", "a12", false), ("a", "ab", false),
    ]) func matches(pattern: String, key: String, isMatch: Bool) {
        #expect(Pattern.matches(Array(pattern.utf8), Array(key.utf8)) == isMatch)
    }

    @Test func aMarkThatNeverComesIsFound() throws {
        var model = Model()
        _ = model.put(PutRequest(key: [1], value: [5]))
        var watch = WatchRecord(WatchRequest(key: [1], startRevision: 3))
        try watch.checkComplete(through: 2, model)
        watch.isOwedMark = true
        #expect(throws: Violation.self) { try watch.checkComplete(through: 2, model) }
        try watch.receive(WatchResponse(header: header(2)), model)
        try watch.checkComplete(through: 2, model)
    }

    @Test func valuesThatNobodyWantedAreFound() throws {
        var model = Model()
        _ = model.put(PutRequest(key: [1], value: [5]))
        var event = model.events(at: 2)[0]
        let request = WatchRequest(key: [1], startRevision: 2, keysOnly: true)
        var watch = WatchRecord(request)
        #expect(throws: Violation.self) {
            try watch.receive(WatchResponse(header: header(2), events: [event]), model)
        }
        watch = WatchRecord(request)
        event.kv?.value = []
        try watch.receive(WatchResponse(header: header(2), events: [event]), model)
    }
}
