import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

extension TestMember {
    func openSession(_ id: Int64 = 77, ttl: Int64 = 60) throws {
        let opened: SessionOpenResponse = try answer(
            .sessionOpen, SessionOpenRequest(ttl: ttl, id: id).encoded)
        #expect(opened.id == id && opened.ttl == ttl)
    }

    static func once(
        _ sequence: Int64, _ method: Wire::Method, _ body: some WireMessage, below: Int64 = 0,
        session: Int64 = 77
    ) -> [UInt8] {
        OnceRequest(
            session: session, sequence: sequence, acknowledgedBelow: below,
            method: UInt32(bitPattern: method.rawValue), body: body.encoded
        ).encoded
    }

    @discardableResult
    func once(_ sequence: Int64, put key: String, _ value: String, below: Int64 = 0) -> UInt32 {
        let put = PutRequest(key: Array(key.utf8), value: Array(value.utf8))
        let stream = sendRequest(.once, TestMember.once(sequence, .put, put, below: below))
        finishAll()
        return stream
    }

    var sessionRecords: Int {
        var count = 0
        let end: [UInt8] = [255]
        store.mvcc.scanRecords(.sessions, from: Bytes(), to: end.span) { _, _ in
            count += 1
            return true
        }
        return count
    }
}

@Suite struct OnceTests {
    private func node(ttl: Int64 = 60) throws -> TestMember {
        let node = TestMember()
        node.becomeLeader()
        try node.openSession(ttl: ttl)
        return node
    }

    @Test func isCarriedOutOnceAndAnsweredAlike() throws {
        let node = try node()
        let first: OnceResponse = try node.last(node.once(1, put: "a", "1"))
        #expect(!first.repeated)
        let put = try PutResponse(decoding: first.answer.span)
        #expect(put.header?.revision == 2 && put.header?.memberID == 0)
        node.put("b", "1")
        node.finishAll()
        let again: OnceResponse = try node.last(node.once(1, put: "a", "1"))
        #expect(again.repeated && again.answer == first.answer)
        #expect(again.header?.revision == 3)
        #expect(node.store.revision == Revision(rawValue: 3))
        let next: OnceResponse = try node.last(node.once(2, put: "a", "2"))
        #expect(try PutResponse(decoding: next.answer.span).header?.revision == 4)
    }

    /// The answer becomes part of the state: nothing may be in it that differs among members.
    @Test func whatIsKeptOfTheTreeIsTheSameEverywhere() throws {
        let node = try node()
        let set = TreeRequest(action: .set, path: Array("/a".utf8), value: [1])
        let stream = node.sendRequest(.once, TestMember.once(1, .tree, set))
        node.finishAll()
        let once: OnceResponse = try node.last(stream)
        let answer = try TreeResponse(decoding: once.answer.span)
        #expect(answer.action == .set && answer.memberID == 0)
        #expect(answer.raftIndex == node.store.appliedIndex.rawValue)
    }

    @Test func aRefusalIsRepeatedToo() throws {
        let node = try node()
        let put = PutRequest(key: [97], value: [1], lease: 9)
        for turn in 0..<2 {
            let stream = node.sendRequest(.once, TestMember.once(1, .put, put))
            node.finishAll()
            #expect(try node.code(stream) == .leaseNotFound)
            if turn == 0 { try node.grant(9) }
        }
        #expect(try node.get("a") == nil)
    }

    /// Saved errors are part of the digest, so their text must be the same in every release.
    @Test func savedErrorsKeepTheirText() throws {
        let node = try node()
        try node.grant(1)
        try node.grant(2)
        node.lock("l", 1)
        let (held, missing) = (Array("l/1".utf8), Array("l/2".utf8))
        let writes: [(request: [UInt8], message: String)] = [
            (
                TestMember.once(1, .lock, LockRequest(name: [108], lease: 2, noWait: true)),
                "another holds 'l'"
            ),
            (
                TestMember.once(2, .unlock, UnlockRequest(key: missing, token: 0)),
                "the key 'l/2' is not there: it was given back, or ended"
            ),
            (
                TestMember.once(3, .unlock, UnlockRequest(key: held, token: 9)),
                "the key 'l/1' has the token 2 now, not 9"
            ),
            (
                TestMember.once(4, .put, PutRequest(key: [97], value: [1], lease: 9)),
                "lease 0000000000000009 does not exist; grant it first"
            ),
        ]
        for write in writes {
            let stream = node.sendRequest(.once, write.request)
            node.finishAll()
            #expect(try node.errorMessage(stream) == write.message)
        }
    }

    @Test func whatWasAcknowledgedIsForgotten() throws {
        let node = try node()
        for sequence in 1...5 as ClosedRange<Int64> { node.once(sequence, put: "a", "1") }
        let all = node.sessionRecords
        node.once(6, put: "a", "1", below: 5)
        #expect(node.sessionRecords == all - 4 + 1)
        #expect(try node.code(node.once(4, put: "a", "1")) == .sequencePassed)
        let kept: OnceResponse = try node.last(node.once(5, put: "a", "1"))
        #expect(kept.repeated)
        #expect(node.store.revision == Revision(rawValue: 7))
    }

    @Test func anEndedSessionIsNotFound() throws {
        let node = try node()
        node.once(1, put: "a", "1")
        let _: SessionCloseResponse = try node.answer(
            .sessionClose, SessionCloseRequest(id: 77).encoded)
        #expect(try node.code(node.once(1, put: "a", "1")) == .sessionNotFound)
        let closed = node.sendRequest(.sessionClose, SessionCloseRequest(id: 77).encoded)
        node.finishAll()
        #expect(try node.code(closed) == .sessionNotFound)
        #expect(node.store.revision == Revision(rawValue: 2))
        #expect(node.store.sessionCount == 0 && node.sessionRecords == 1)
    }

    @Test func endsWhenNobodyUsesIt() throws {
        let node = try node(ttl: 4)
        for step in 1...6 as ClosedRange<Int64> {
            node.advance(3_000)
            node.finishAll()
            let stream = node.once(step, put: "a", "\(step)")
            #expect(node.types(stream) == [.response])
        }
        let idle = OnceRequest(session: 77, acknowledgedBelow: 7).encoded
        node.advance(3_000)
        let _: OnceResponse = try node.answer(.once, idle)
        #expect(node.sessionRecords == 3)
        node.advance(5_100)
        node.finishAll()
        let late = node.sendRequest(.once, idle)
        node.finishAll()
        #expect(try node.code(late) == .sessionNotFound)
        #expect(node.store.sessionCount == 0)
    }

    @Test func openingTwiceIsOpeningOnce() throws {
        let node = try node()
        node.once(1, put: "a", "1")
        try node.openSession()
        #expect(node.store.sessionCount == 1)
        let again: OnceResponse = try node.last(node.once(1, put: "a", "1"))
        #expect(again.repeated)
    }

    @Test func keepsNoMoreThanItMay() throws {
        let node = try node()
        for sequence in 1...Store::Limits.sessionAnswers {
            let put = PutRequest(key: [97], value: [1])
            node.enqueueRequest(
                UInt32(100_000 + sequence), .once, TestMember.once(sequence, .put, put))
        }
        node.turn()
        node.finishAll()
        let next = Store::Limits.sessionAnswers + 1
        #expect(try node.code(node.once(next, put: "a", "1")) == .overloaded)
        // The number is still free.
        let stream = node.once(next, put: "a", "1", below: 10)
        let done: OnceResponse = try node.last(stream)
        #expect(!done.repeated)
    }

    @Test func keepsNoMoreBytesThanItMay() throws {
        let node = try node()
        node.put("big", String(repeating: "x", count: 200_000))
        node.finishAll()
        let put = PutRequest(key: Array("big".utf8), previous: true, ignoreValue: true)
        var refused: Int64 = 0
        for sequence in 1...30 as ClosedRange<Int64> {
            let stream = node.sendRequest(.once, TestMember.once(sequence, .put, put))
            node.finishAll()
            guard node.types(stream) == [.error] else { continue }
            #expect(try node.code(stream) == .overloaded)
            refused = sequence
            break
        }
        #expect(refused == Store::Limits.sessionBytes / 200_000 + 2)
    }

    @Test func aLongAnswerIsToldOnce() throws {
        let node = try node()
        node.put("big", String(repeating: "x", count: 300_000))
        node.finishAll()
        let put = PutRequest(key: Array("big".utf8), previous: true, ignoreValue: true)
        let first = node.sendRequest(.once, TestMember.once(1, .put, put))
        node.finishAll()
        let told: OnceResponse = try node.last(first)
        #expect(told.answer.count > 300_000)
        let second = node.sendRequest(.once, TestMember.once(1, .put, put))
        node.finishAll()
        #expect(try node.code(second) == .frameTooLarge)
        #expect(node.store.revision == Revision(rawValue: 3))
    }

    @Test func thereAreOnlySoManySessions() throws {
        let node = try node()
        var count: [UInt8] = []
        count.append(little: Store::Limits.clientSessions)
        let key: [UInt8] = [4]
        node.store.mvcc.setRecord(.sessions, key.span, count)
        let stream = node.sendRequest(.sessionOpen, SessionOpenRequest(ttl: 60, id: 78).encoded)
        node.finishAll()
        #expect(try node.code(stream) == .overloaded)
    }

    @Test func wrapsEveryWrite() throws {
        let node = try node()
        var sequence: Int64 = 0
        func once<Answer: WireMessage>(
            _ method: Wire::Method, _ body: some WireMessage, as: Answer.Type
        ) throws -> Answer {
            sequence += 1
            let told: OnceResponse = try node.answer(
                .once, TestMember.once(sequence, method, body))
            let again: OnceResponse = try node.answer(
                .once, TestMember.once(sequence, method, body))
            #expect(again.repeated && again.answer == told.answer)
            return try Answer(decoding: told.answer.span)
        }
        let granted = try once(.leaseGrant, LeaseGrantRequest(ttl: 60), as: LeaseGrantResponse.self)
        #expect(granted.id > 0)
        #expect(try node.leases() == [granted.id])
        for key in ["a", "b"] { node.put(key, "1", lease: granted.id) }
        node.finishAll()
        let deleted = try once(
            .deleteRange, DeleteRangeRequest(key: [97]), as: DeleteRangeResponse.self)
        #expect(deleted.deleted == 1)
        let watch = node.sendRequest(.watch, WatchRequest(key: [0], rangeEnd: [0]).encoded)
        let txn = TxnRequest(success: [
            Operation(operation: .put(PutRequest(key: [99], value: [1])))
        ])
        #expect(try once(.txn, txn, as: TxnResponse.self).succeeded)
        _ = try once(
            .compact, CompactRequest(revision: node.store.revision.rawValue),
            as: CompactResponse.self)
        _ = try once(
            .leaseRevoke, LeaseRevokeRequest(id: granted.id), as: LeaseRevokeResponse.self)
        #expect(try node.leases() == [])
        #expect(node.types(watch).count >= 2)
    }

    /// A late double of a LOCK that was given back takes nothing.
    @Test func aLockIsTakenOnce() throws {
        let node = try node()
        for id in [10, 11] as [Int64] { try node.grant(id) }
        let lock = TestMember.once(1, .lock, LockRequest(name: Array("door".utf8), lease: 10))
        let first: OnceResponse = try node.answer(.once, lock)
        let held = try LockResponse(decoding: first.answer.span)
        #expect(String(decoding: held.key, as: UTF8.self) == "door/a" && held.token == 2)
        #expect(!first.repeated && held.header?.memberID == 0)
        let again: OnceResponse = try node.answer(.once, lock)
        #expect(again.repeated && again.answer == first.answer)
        node.unlock(held.key, held.token)
        let late = node.sendRequest(.once, lock)
        node.finishAll()
        #expect(try node.code(late) == .notHeld)
        #expect(try node.keys("door/") == [])
        // The same lease may take it again, by another number.
        let other: OnceResponse = try node.answer(
            .once, TestMember.once(2, .lock, LockRequest(name: Array("door".utf8), lease: 10)))
        #expect(try LockResponse(decoding: other.answer.span).token == 4)
        #expect(node.store.lockQueues.proposedRequests.isEmpty && node.store.lockQueues.isIdle)
    }

    @Test func whoWaitsByASessionIsAnsweredInTurn() throws {
        let node = try node()
        for id in [10, 11] as [Int64] { try node.grant(id) }
        let held: LockResponse = try node.last(node.lock("door", 10))
        let campaign = TestMember.once(
            1, .campaign, CampaignRequest(name: Array("door".utf8), lease: 11, value: [7]))
        let waiting = node.sendRequest(.once, campaign)
        node.finishAll()
        // The connection is lost; the place is not.
        node.open(2)
        let again = node.sendRequest(.once, campaign, session: 2)
        node.finishAll()
        #expect(node.frames(waiting).isEmpty && node.frames(again).isEmpty)
        #expect(try node.keys("door/") == ["door/a", "door/b"])
        node.unlock(held.key)
        let (one, two): (OnceResponse, OnceResponse) = (
            try node.last(waiting), try node.last(again)
        )
        #expect(!one.repeated && two.repeated && one.answer == two.answer)
        let won = try CampaignResponse(decoding: one.answer.span)
        #expect(String(decoding: won.key, as: UTF8.self) == "door/b" && won.token == 3)
    }

    @Test func aLockThatIsHeldIsRefusedOnce() throws {
        let node = try node()
        for id in [10, 11] as [Int64] { try node.grant(id) }
        let held: LockResponse = try node.last(node.lock("door", 10))
        let lock = TestMember.once(
            1, .lock, LockRequest(name: Array("door".utf8), lease: 11, noWait: true))
        for _ in 0..<2 {
            let stream = node.sendRequest(.once, lock)
            node.finishAll()
            #expect(try node.code(stream) == .notHeld)
            node.unlock(held.key)
        }
        #expect(try node.keys("door/") == [])
    }

    @Test func whoCancelsALockOfASessionLeavesTheLine() throws {
        let node = try node()
        for id in [10, 11] as [Int64] { try node.grant(id) }
        node.lock("door", 10)
        let lock = TestMember.once(1, .lock, LockRequest(name: Array("door".utf8), lease: 11))
        let early = node.sendRequest(.once, lock)
        node.cancel(early)
        #expect(try node.code(early) == .cancelled)
        #expect(try node.keys("door/") == ["door/a"])
        let waiting = node.sendRequest(
            .once, TestMember.once(2, .lock, LockRequest(name: Array("door".utf8), lease: 11)))
        node.finishAll()
        #expect(try node.keys("door/").count == 2)
        node.cancel(waiting)
        #expect(try node.code(waiting) == .cancelled)
        #expect(try node.keys("door/") == ["door/a"])
    }

    /// What it would have been carried out as, without a right to it.
    @Test func aLockNeedsItsRightsInASessionToo() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "a/", to: "a0")])
        try guarded.node.grant(10)
        let open = SessionOpenRequest(ttl: 60, id: 77)
        #expect(try guarded.outcome("bob", .sessionOpen, open) == .none)
        for (name, code) in [("a", ErrorCode.none), ("b", .notPermitted)] {
            let lock = LockRequest(name: Array(name.utf8), lease: 10)
            let once = OnceRequest(
                session: 77, sequence: 1, method: Wire::Method.lock.number, body: lock.encoded)
            #expect(try guarded.outcome("bob", .once, once) == code)
        }
    }

    @Test func whatNeedsNoSessionIsToldWhy() throws {
        let node = try node()
        for (method, words) in [
            (Wire::Method.userAdd, "user and role changes"), (.memberAdd, "check the member list"),
            (.range, "read-only"), (.leaseKeepAlive, "idempotent"),
        ] {
            let stream = node.sendRequest(
                .once, OnceRequest(session: 77, sequence: 1, method: method.number).encoded)
            #expect(try node.code(stream) == .invalidArgument)
            #expect(try node.errorMessage(stream).contains(words))
        }
    }

    @Test func saysWhatIsInIt() throws {
        let body = TestMember.once(1, .put, PutRequest(key: [97], value: [1]))
        let inner = try #require(try Store.wrapped(body.span))
        #expect(inner.method == 1)
        #expect(try PutRequest(decoding: inner.body.span).key == [97])
        #expect(try Store.wrapped(OnceRequest(session: 7).encoded.span) == nil)
    }

    private static let wrong: [OnceRequest] = [
        OnceRequest(session: 77, sequence: 1), OnceRequest(session: 77, method: 1),
        OnceRequest(session: 77, body: [1]), OnceRequest(session: 77, sequence: -1, method: 1),
        OnceRequest(session: 77, sequence: 1, acknowledgedBelow: 2, method: 1),
        OnceRequest(session: 77, sequence: 1, acknowledgedBelow: -2, method: 1),
        OnceRequest(session: 77, sequence: 1, method: 2),
        OnceRequest(session: 77, sequence: 1, method: 26),
        OnceRequest(session: 77, sequence: 1, method: 100),
        OnceRequest(session: 77, sequence: 1, method: 0x1000),
    ]

    @Test(arguments: 0..<10) func refusesWhatIsWrong(place: Int) throws {
        let node = try node()
        let stream = node.sendRequest(.once, OnceTests.wrong[place].encoded)
        #expect(try node.code(stream) == .invalidArgument)
    }

    @Test func refusesWrongSessions() throws {
        let node = try node()
        for (ttl, id) in [(0, 5), (86_401, 5), (60, -1)] as [(Int64, Int64)] {
            let stream = node.sendRequest(
                .sessionOpen, SessionOpenRequest(ttl: ttl, id: id).encoded)
            #expect(try node.code(stream) == .invalidArgument)
        }
        let chosen: SessionOpenResponse = try node.answer(
            .sessionOpen, SessionOpenRequest(ttl: 5).encoded)
        #expect(chosen.id > 0)
    }

    /// The answer is lost with its member; the next member repeats it.
    @Test func isCarriedOutOnceThoughTheLeaderChanges() throws {
        let cluster = TestCluster(3)
        let old = cluster.elect()
        let opened = old.sendRequest(.sessionOpen, SessionOpenRequest(ttl: 60, id: 77).encoded)
        cluster.settle()
        #expect(old.types(opened) == [.response])
        let put = TestMember.once(1, .put, PutRequest(key: [97], value: [1]))
        let first = old.sendRequest(.once, put)
        cluster.settle()
        cluster.advance(60)
        let told: OnceResponse = try old.last(first)
        cluster.partitioned = [old.id]
        let new = cluster.elect()
        let again = new.sendRequest(.once, put)
        for _ in 0..<4 { cluster.advance(60) }
        let repeated: OnceResponse = try new.last(again)
        #expect(repeated.repeated && repeated.answer == told.answer)
        #expect(new.store.revision == Revision(rawValue: 2))
        cluster.partitioned = []
        for _ in 0..<20 { cluster.advance(50) }
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)
    }
}
