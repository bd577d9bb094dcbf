import Base
import MVCC
import Testing
import Wire

@testable import Store

@Suite struct QuotaTests {
    private static func set(
        _ node: TestMember, prefix: String = "", user: String = "", bytes: Int64 = 0,
        keys: Int64 = 0
    ) throws {
        let quota = Quota(user: user, prefix: Array(prefix.utf8), bytes: bytes, keys: keys)
        let _: QuotaListResponse = try node.answer(
            .quotaSet, QuotaSetRequest(quota: quota).encoded)
    }

    private static func used(_ node: TestMember) throws -> [[Int64]] {
        let answer: QuotaListResponse = try node.answer(.quotaList, [])
        return answer.quotas.map { [$0.usedBytes, $0.usedKeys] }
    }

    private static func code(_ node: TestMember, _ method: Wire::Method, _ body: some WireMessage)
        throws -> ErrorCode
    {
        let call = node.sendRequest(method, body.encoded)
        node.finishAll()
        return node.types(call) == [.response] ? .none : try node.code(call)
    }

    @Test func countsWhatIsThereAndWhatComes() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a/1", "xx")
        node.put("b/1", "xx")
        node.finishAll()
        try Self.set(node, prefix: "a/", bytes: 100)
        #expect(try Self.used(node) == [[5, 1]])
        node.put("a/2", "12345")
        node.put("a/1", "x")
        node.put("b/2", "12345")
        node.finishAll()
        #expect(try Self.used(node) == [[12, 2]])
        #expect(try Self.code(node, .deleteRange, delete("a/1")) == .none)
        #expect(try Self.used(node) == [[8, 1]])
        try Self.set(node, prefix: "a/")
        #expect(try Self.used(node) == [])
    }

    @Test func refusesWithNumbersAndLetsThingsGetSmaller() throws {
        let node = TestMember()
        node.becomeLeader()
        try Self.set(node, prefix: "a/", bytes: 10, keys: 2)
        node.put("a/1", "1234567")
        node.finishAll()
        let call = node.put("a/2", "")
        node.finishAll()
        let error = try node.last(call, as: WireError.self)
        #expect(error.code == .quotaExceeded)
        #expect(
            error.message
                == "the quota of prefix 'a/' is 10 bytes; 10 are used, and this needs 3 more. "
                + "Delete some, or ask for a larger quota")
        #expect(try node.get("a/2") == nil)
        #expect(try Self.code(node, .put, PutRequest(key: Array("a/1".utf8))) == .none)
        #expect(try Self.code(node, .put, PutRequest(key: Array("a/2".utf8))) == .none)
        #expect(try Self.code(node, .put, PutRequest(key: Array("a/3".utf8))) == .quotaExceeded)
        try Self.set(node, prefix: "a/", keys: 1)
        // Over it already: nothing new, but what is there can be written and deleted.
        #expect(try Self.code(node, .put, PutRequest(key: Array("a/3".utf8))) == .quotaExceeded)
        #expect(try Self.code(node, .put, PutRequest(key: Array("a/2".utf8))) == .none)
        #expect(try Self.code(node, .deleteRange, delete("a/", to: "a0")) == .none)
        #expect(try Self.used(node) == [[0, 0]])
    }

    @Test func transactionsAreWeighedAsAWhole() throws {
        let node = TestMember()
        node.becomeLeader()
        try Self.set(node, prefix: "a/", keys: 2)
        func operation(_ key: String) -> Wire::Operation { .init(operation: .put(put(key))) }
        let inner = TxnRequest(success: [operation("a/2"), operation("a/3")])
        let tooMany = TxnRequest(success: [operation("a/1"), .init(operation: .txn(inner))])
        #expect(try Self.code(node, .txn, tooMany) == .quotaExceeded)
        #expect(try node.get("a/1") == nil)
        #expect(node.store.revision == Revision(rawValue: 1))
        #expect(try Self.code(node, .txn, inner) == .none)
        let swap = TxnRequest(
            success: [.init(operation: .deleteRange(delete("a/2"))), operation("a/9")])
        #expect(try Self.code(node, .txn, swap) == .none)
        #expect(try Self.used(node)[0][1] == 2)
        let untaken = TxnRequest(
            compare: [Compare(result: .equal, target: .version, key: [0x7A], number: 5)],
            success: [operation("a/5")])
        #expect(try Self.code(node, .txn, untaken) == .none)
    }

    @Test func locksAndElectionsAreWeighedAsPuts() throws {
        let node = TestMember()
        node.becomeLeader()
        for id in [10, 11, 12] as [Int64] { try node.grant(id) }
        try Self.set(node, prefix: "door/", bytes: 14, keys: 2)
        #expect(node.types(node.campaign("door", 10, "12")) == [.response])
        let full = node.campaign("door", 11, "")
        let error = try node.last(node.campaign("door", 12, "1"), as: WireError.self)
        #expect(node.frames(full).isEmpty)
        #expect(error.code == .quotaExceeded)
        #expect(
            error.message
                == "the quota of prefix 'door/' is 14 bytes; 14 are used, and this needs 7 more. "
                + "Delete some, or ask for a larger quota")
        #expect(try node.code(node.lock("door", 12)) == .quotaExceeded)
        #expect(try Self.used(node) == [[14, 2]])
        let longer = ProclaimRequest(key: Array("door/a".utf8), value: [1, 2, 3])
        #expect(try Self.code(node, .proclaim, longer) == .quotaExceeded)
        let shorter = ProclaimRequest(key: Array("door/a".utf8), value: [1])
        #expect(try Self.code(node, .proclaim, shorter) == .none)
        #expect(try Self.used(node) == [[13, 2]])
        // Who stands in line already may ask again.
        #expect(node.types(node.lock("door", 10)) == [.response])
        node.unlock(Array("door/a".utf8))
        #expect(node.types(node.lock("door", 12, noWait: true)) == [.error])
        #expect(try Self.used(node) == [[6, 1]])
        #expect(node.store.lockQueues.proposedRequests.isEmpty)
    }

    @Test func aUsersLocksAreWeighed() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "\0", to: "\0")])
        let node = guarded.node
        for id in [10, 11] as [Int64] { try node.grant(id) }
        try Self.set(node, user: "bob", keys: 1)
        let first = LockRequest(name: Array("x".utf8), lease: 10)
        let second = LockRequest(name: Array("y".utf8), lease: 11)
        #expect(try guarded.outcome("bob", .lock, first) == .none)
        #expect(try guarded.outcome("bob", .lock, second) == .quotaExceeded)
        #expect(
            try guarded.outcome("bob", .campaign, CampaignRequest(name: [0x79], lease: 11))
                == .quotaExceeded)
    }

    @Test func leasesThatEndGiveBack() throws {
        let node = TestMember()
        node.becomeLeader()
        try Self.set(node, prefix: "a/", keys: 1)
        let _: LeaseGrantResponse = try node.answer(
            .leaseGrant, LeaseGrantRequest(ttl: 1, id: 5).encoded)
        node.put("a/1", "x", lease: 5)
        node.finishAll()
        #expect(try Self.used(node)[0][1] == 1)
        for _ in 0..<40 {
            node.advance(100)
            node.finishAll()
        }
        #expect(try node.get("a/1") == nil)
        #expect(try Self.used(node) == [[0, 0]])
    }

    @Test func placesInLineAreWeighedToo() throws {
        let node = TestMember()
        node.becomeLeader()
        try node.grant(10)
        try node.grant(11)
        try Self.set(node, prefix: "door/", bytes: 11)
        let lock = LockRequest(name: Array("door".utf8), lease: 10)
        #expect(try Self.code(node, .lock, lock) == .none)
        let other = LockRequest(name: Array("door".utf8), lease: 11)
        #expect(try Self.code(node, .lock, other) == .quotaExceeded)
        let key = Array("door/a".utf8)
        let long = ProclaimRequest(key: key, value: [UInt8](repeating: 1, count: 7))
        #expect(try Self.code(node, .proclaim, long) == .quotaExceeded)
        #expect(try Self.code(node, .proclaim, ProclaimRequest(key: key, value: [1])) == .none)
        #expect(try Self.used(node) == [[7, 1]])
    }

    @Test func prefixesMayLieInOneAnother() throws {
        let node = TestMember()
        node.becomeLeader()
        try Self.set(node, keys: 3)
        try Self.set(node, prefix: "a/", keys: 2)
        try Self.set(node, prefix: "a/b/", keys: 1)
        #expect(try Self.code(node, .put, put("a/b/1")) == .none)
        #expect(try Self.code(node, .put, put("a/b/2")) == .quotaExceeded)
        #expect(try Self.code(node, .put, put("a/1")) == .none)
        #expect(try Self.code(node, .put, put("a/2")) == .quotaExceeded)
        #expect(try Self.code(node, .put, put("z")) == .none)
        #expect(try Self.code(node, .put, put("y")) == .quotaExceeded)
        #expect(try Self.used(node).map { $0[1] } == [3, 2, 1])
    }

    @Test func usersPayForWhatTheyWroteLast() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "\0", to: "\0")])
        try guarded.add("eve", [keys(.readWrite, "\0", to: "\0")])
        let node = guarded.node
        #expect(try guarded.outcome("bob", .put, put("before")) == .none)
        try Self.set(node, user: "bob", keys: 2)
        #expect(try guarded.outcome("bob", .put, put("x")) == .none)
        #expect(try guarded.outcome("bob", .put, put("y")) == .none)
        #expect(try guarded.outcome("bob", .put, put("z")) == .quotaExceeded)
        #expect(try guarded.outcome("bob", .put, put("y")) == .none)
        #expect(try guarded.outcome("eve", .put, put("y")) == .none)
        #expect(try Self.used(node) == [[2, 1]])
        #expect(try guarded.outcome("bob", .put, put("z")) == .none)
        #expect(try guarded.outcome("eve", .deleteRange, delete("x", to: "zz")) == .none)
        #expect(try Self.used(node) == [[0, 0]])
        try Self.set(node, user: "bob")
        #expect(node.store.mvcc.keys(ownedBy: "bob") == [])
    }

    @Test func impossibleOnesAreRefused() throws {
        let node = TestMember()
        node.becomeLeader()
        for quota in [
            Quota(prefix: [97], bytes: -1), Quota(prefix: [97], keys: -1),
            Quota(user: "bob", prefix: [97], keys: 1),
        ] {
            #expect(
                try Self.code(node, .quotaSet, QuotaSetRequest(quota: quota)) == .invalidArgument)
        }
        #expect(try Self.code(node, .quotaSet, QuotaSetRequest()) == .invalidArgument)
        let nobody = QuotaSetRequest(quota: Quota(user: "bob", keys: 1))
        #expect(try Self.code(node, .quotaSet, nobody) == .userNotFound)
    }

    /// Readings against counting everything, through random puts, deletions, transactions and leases.
    @Test(arguments: 0..<4) func agreesWithCounting(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "quota")
        let node = TestMember()
        node.becomeLeader()
        let _: LeaseGrantResponse = try node.answer(
            .leaseGrant, LeaseGrantRequest(ttl: 600, id: 1).encoded)
        try Self.set(node, prefix: "a", bytes: 60)
        try Self.set(node, prefix: "ab", keys: 3)
        func key() -> [UInt8] {
            (0...generator.below(2)).map { _ in UInt8(97 + generator.below(3)) }
        }
        func random() -> PutRequest {
            PutRequest(
                key: key(), value: .init(repeating: 1, count: Int(generator.below(12))),
                lease: generator.below(4) == 0 ? 1 : 0)
        }
        for _ in 0..<200 {
            switch generator.below(5) {
            case 0: _ = try Self.code(node, .deleteRange, DeleteRangeRequest(key: key()))
            case 1:
                let operations = (0..<2).map { _ in
                    Wire::Operation(operation: .put(random()))
                }
                let deletion = DeleteRangeRequest(key: [97], rangeEnd: [98])
                let first = Wire::Operation(operation: .deleteRange(deletion))
                let some = generator.below(3) == 0 ? [first] + operations : operations
                _ = try Self.code(node, .txn, TxnRequest(success: some))
            case 2 where generator.below(8) == 0:
                _ = try Self.code(node, .leaseRevoke, LeaseRevokeRequest(id: 1))
                _ = try Self.code(node, .leaseGrant, LeaseGrantRequest(ttl: 600, id: 1))
            default: _ = try Self.code(node, .put, random())
            }
            let all: RangeResponse = try node.answer(
                .range, RangeRequest(key: [0], rangeEnd: [0]).encoded)
            for quota in node.store.quotas.list {
                let mine = all.kvs.filter { $0.key.starts(with: quota.prefix) }
                #expect(quota.usedKeys == Int64(mine.count))
                #expect(
                    quota.usedBytes
                        == mine.reduce(0) { $0 + Int64($1.key.count + $1.value.count) })
                #expect(quota.bytes == 0 || quota.usedBytes <= quota.bytes)
                #expect(quota.keys == 0 || quota.usedKeys <= quota.keys)
            }
            #expect(Quotas(node.store.mvcc).list == node.store.quotas.list)
        }
    }
}

@Suite struct AuditTests {
    private static func lines(_ node: TestMember) -> [String] {
        node.audited.map { "\($0.user) \($0.method) \($0.subject): \($0.outcome)" }
    }

    @Test func adminsDeedsAreToldWithoutSecrets() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.read, "a", to: "b")])
        _ = try guarded.outcome("bob", .put, put("a"))
        _ = try guarded.outcome("bob", .userAdd, UserAddRequest(name: "eve", password: "s3cret"))
        let lines = Self.lines(guarded.node)
        #expect(lines.contains("root 100 user 'bob': none"))
        #expect(
            lines.contains(
                "root 111 role 'bob': read all keys from 'a' up to but not including 'b': none"))
        #expect(lines.contains("bob 96 user 'bob': none"))
        #expect(lines.contains("bob 100 user 'eve': notPermitted"))
        #expect(!lines.contains { $0.contains("s3cret") || $0.contains(" 1 ") })
    }

    @Test func whatIsSaidOfUnitsIsToldWithTheirNames() {
        let node = TestMember(settings: Store::Settings())
        node.becomeLeader()
        node.put("\0units/shop:web.service", "text")
        node.put("\0reports/web.service/m1", "up")
        node.put("a", "\0units/")
        node.sendRequest(
            .txn, TxnRequest(success: [.init(operation: .put(put("\0marks/m1")))]).encoded)
        node.sendRequest(.txn, TxnRequest(success: [.init(operation: .put(put("b")))]).encoded)
        let mark = Compare(target: .mod, key: Array("\0marks/m1".utf8), number: 2)
        let work = Operation(operation: .put(put("\0work/m1/web.service")))
        node.sendRequest(.txn, TxnRequest(compare: [mark], success: [work]).encoded)
        node.finishAll()
        #expect(node.audited.count == 2)
        #expect(node.audited.first?.subject.contains("units/shop:web.service") == true)
        #expect(node.audited.last?.subject.contains("marks/m1") == true)
    }

    @Test func listingAlarmsIsNotAudited() {
        let node = TestMember(settings: Store::Settings())
        node.becomeLeader()
        node.sendRequest(.alarms, AlarmsRequest(action: .list).encoded)
        node.finishAll()
        #expect(node.audited.isEmpty)
        node.sendRequest(.alarms, AlarmsRequest(action: .clear).encoded)
        node.finishAll()
        #expect(node.audited.count == 1)
    }

    @Test func allTellsOfKeysAndNoneOfNothing() throws {
        for (level, expected) in [(AuditLevel.all, 2), (.admin, 0), (.none, 0)] {
            var settings = Store::Settings()
            settings.audit = level
            let node = TestMember(settings: settings)
            node.becomeLeader()
            node.put("a", "value")
            node.sendRequest(.txn, TxnRequest(success: [.init(operation: .put(put("b")))]).encoded)
            node.sendRequest(.range, get("a").encoded)
            node.finishAll()
            #expect(node.audited.count == expected)
            if level == .all {
                #expect(
                    node.audited.map(\.subject) == ["write the key 'a'", "write the key 'b'"])
            }
        }
    }

    @Test func noMoreThanSomeInOneTurn() throws {
        var settings = Store::Settings()
        settings.audit = .all
        let node = TestMember(settings: settings)
        node.becomeLeader()
        for number in 0..<(Store::Limits.auditLines + 5) {
            node.store.request(
                connection: ClientConnectionID(rawValue: 1), stream: UInt32(number + 1), method: 1,
                deadline: nil, body: put("k\(number)").encoded.span, at: node.now)
        }
        node.turn()
        node.finishAll()
        #expect(node.audited.count == Store::Limits.auditLines)
        #expect(node.auditSkipped == 5)
    }
}
