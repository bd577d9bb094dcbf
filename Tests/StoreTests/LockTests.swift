import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

extension TestMember {
    @discardableResult
    func lock(
        _ name: String, _ lease: Int64, noWait: Bool = false, session: UInt64 = 1,
        within: UInt64? = nil
    ) -> UInt32 {
        let stream = sendRequest(
            .lock, LockRequest(name: Array(name.utf8), lease: lease, noWait: noWait).encoded,
            session: session, within: within)
        finishAll()
        return stream
    }

    @discardableResult
    func unlock(_ key: [UInt8], _ token: Int64 = 0) -> UInt32 {
        let stream = sendRequest(.unlock, UnlockRequest(key: key, token: token).encoded)
        finishAll()
        return stream
    }

    @discardableResult
    func campaign(_ name: String, _ lease: Int64, _ value: String) -> UInt32 {
        let stream = sendRequest(
            .campaign,
            CampaignRequest(name: Array(name.utf8), lease: lease, value: Array(value.utf8))
                .encoded)
        finishAll()
        return stream
    }

    func keys(_ prefix: String) throws -> [String] {
        var end = Array(prefix.utf8)
        end[end.count - 1] += 1
        let found: RangeResponse = try answer(
            .range, RangeRequest(key: Array(prefix.utf8), rangeEnd: end, serializable: true).encoded
        )
        return found.kvs.map { String(decoding: $0.key, as: UTF8.self) }
    }

    func cancel(_ stream: UInt32, session: UInt64 = 1) {
        step(.cancelled(ClientConnectionID(rawValue: session), stream: stream))
        finishAll()
    }
}

@Suite struct LockTests {
    private func node(leases: [Int64] = [10, 11, 12]) throws -> TestMember {
        let node = TestMember()
        node.becomeLeader()
        for id in leases { try node.grant(id) }
        return node
    }

    @Test func goesToOneAfterTheOther() throws {
        let node = try node()
        let first = node.lock("door", 10)
        let second = node.lock("door", 11)
        let third = node.lock("door", 12)
        let held: LockResponse = try node.last(first)
        #expect(String(decoding: held.key, as: UTF8.self) == "door/a")
        #expect(held.token == 2)
        #expect(node.frames(second).isEmpty && node.frames(third).isEmpty)
        #expect(try node.keys("door/") == ["door/a", "door/b", "door/c"])
        #expect(node.types(node.unlock(held.key, held.token)) == [.response])
        let next: LockResponse = try node.last(second)
        #expect(next.token > held.token)
        #expect(node.frames(third).isEmpty)
        node.unlock(next.key)
        let last: LockResponse = try node.last(third)
        #expect(last.token > next.token)
        node.unlock(last.key)
        #expect(node.store.lockQueues.isIdle && node.store.lockQueues.waiters.isEmpty)
        #expect(node.store.connections[ClientConnectionID(rawValue: 1)]?.order == [])
    }

    /// While one holds it for long, many come, wait for a while and go.
    @Test func thoseWhoGaveUpAreForgotten() throws {
        let node = try node()
        node.lock("door", 10)
        node.lock("door", 12)
        for _ in 0..<500 { node.cancel(node.lock("door", 11, within: 3_600_000)) }
        let line = try #require(node.store.lockQueues.find(Array("door/".utf8)))
        #expect(node.store.lockQueues[line].length < 150)
        #expect(node.store.lockQueues.deadlineCount < 70)
        #expect(try node.keys("door/") == ["door/a", "door/c"])
    }

    @Test func goesOnWhenTheHoldersLeaseEnds() throws {
        let node = try node(leases: [11])
        try node.grant(10, 2)
        node.lock("door", 10)
        let second = node.lock("door", 11)
        node.advance(2_100)
        node.finishAll()
        let held: LockResponse = try node.last(second)
        #expect(String(decoding: held.key, as: UTF8.self) == "door/b")
    }

    /// Named for etcd's 11456: a lock that was answered after its lease had died.
    @Test func isNotAnsweredWhenItsLeaseIsDead() throws {
        let node = try node(leases: [10])
        try node.grant(11, 2)
        let first: LockResponse = try node.last(node.lock("door", 10))
        let second = node.lock("door", 11)
        node.advance(2_100)
        node.finishAll()
        #expect(try node.code(second) == .leaseNotFound)
        // Both end within one turn: the waiter's lease, then the holder.
        try node.grant(11, 60)
        let third = node.lock("door", 11)
        #expect(node.frames(third).isEmpty)
        node.enqueueRequest(9_001, .unlock, UnlockRequest(key: first.key).encoded)
        node.enqueueRequest(9_002, .leaseRevoke, LeaseRevokeRequest(id: 11).encoded)
        node.turn()
        node.finishAll()
        #expect(try node.code(third) == .leaseNotFound)
        #expect(try node.keys("door/").isEmpty)
        #expect(try node.code(node.lock("door", 11)) == .leaseNotFound)
    }

    @Test func aDeletedKeyLosesItsPlace() throws {
        let node = try node()
        node.lock("door", 10)
        let second = node.lock("door", 11)
        node.unlock(Array("door/b".utf8))
        #expect(try node.code(second) == .notHeld)
    }

    @Test func aPlaceThatWasTakenAgainOutlivesANewState() {
        let (first, key) = (Array("a/1".utf8), Array("a/2".utf8))
        let call = CallKey(session: ClientConnectionID(rawValue: 1), stream: 1)
        var line = LockQueue(prefix: Array("a/".utf8))
        line.put(first, create: 1, mod: 1)
        line.put(key, create: 2, mod: 2)
        line.delete(key, mod: 3)
        line.put(key, create: 4, mod: 4)
        line.waiting[key] = [call]
        line.reload([.init(create: 1, key: first), .init(create: 4, key: key)], at: 5)
        #expect(line.orphaned.isEmpty)
        #expect(line.waiting[key] == [call])
        line.reload([.init(create: 1, key: first), .init(create: 6, key: key)], at: 7)
        #expect(line.orphaned == [call])
    }

    @Test func whoCancelsLeavesTheLine() throws {
        let node = try node()
        let held: LockResponse = try node.last(node.lock("door", 10))
        let second = node.lock("door", 11)
        let third = node.lock("door", 12)
        node.cancel(second)
        #expect(try node.code(second) == .cancelled)
        #expect(try node.keys("door/") == ["door/a", "door/c"])
        node.unlock(held.key)
        #expect(node.types(third) == [.response])
    }

    @Test func whoCancelsBeforeItIsWrittenLeavesNoKey() throws {
        let node = try node()
        let first = node.sendRequest(.lock, LockRequest(name: [97], lease: 10).encoded)
        #expect(node.frames(first).isEmpty)
        node.step(.cancelled(ClientConnectionID(rawValue: 1), stream: first))
        node.finishAll()
        #expect(try node.code(first) == .cancelled)
        #expect(try node.keys("a/").isEmpty)
        #expect(node.store.lockQueues.proposedRequests.isEmpty)
    }

    @Test func whoseTimeIsUpLeavesTheLine() throws {
        let node = try node()
        node.lock("door", 10)
        let second = node.lock("door", 11, within: 500)
        #expect(node.store.deadline <= node.now + .milliseconds(500))
        node.advance(501)
        node.finishAll()
        #expect(try node.code(second) == .deadlineExceeded)
        #expect(try node.keys("door/") == ["door/a"])
    }

    @Test func aBrokenConnectionLeavesTheKeyToItsLease() throws {
        let node = try node()
        node.open(2)
        let held: LockResponse = try node.last(node.lock("door", 10))
        let second = node.lock("door", 11, session: 2)
        node.step(.closed(ClientConnectionID(rawValue: 2)))
        #expect(try node.keys("door/") == ["door/a", "door/b"])
        // It comes back, and has kept its place.
        let third = node.lock("door", 12)
        node.open(3)
        let again = node.lock("door", 11, session: 3)
        node.unlock(held.key)
        #expect(node.types(again) == [.response])
        #expect(node.frames(third).isEmpty && node.frames(second).isEmpty)
    }

    @Test func askingTwiceIsAskingOnce() throws {
        let node = try node()
        let first: LockResponse = try node.last(node.lock("door", 10))
        let again: LockResponse = try node.last(node.lock("door", 10))
        #expect(first.key == again.key && first.token == again.token)
        let waiting = [node.lock("door", 11), node.lock("door", 11)]
        node.cancel(waiting[0])
        #expect(try node.keys("door/").count == 2)
        node.unlock(first.key)
        #expect(node.types(waiting[1]) == [.response])
    }

    @Test func whoWillNotWaitLeavesNoKey() throws {
        let node = try node()
        node.lock("door", 10)
        #expect(try node.code(node.lock("door", 11, noWait: true)) == .notHeld)
        #expect(try node.keys("door/") == ["door/a"])
        #expect(node.types(node.lock("gate", 11, noWait: true)) == [.response])
    }

    @Test func namesBelowANameAreOthers() throws {
        let node = try node()
        #expect(node.types(node.lock("a/b", 10)) == [.response])
        #expect(node.types(node.lock("a", 11)) == [.response])
        #expect(node.types(node.lock("a/", 12)) == [.response])
        #expect(try node.code(node.lock("a", 12, noWait: true)) == .notHeld)
    }

    /// What the token is for: a write that happens only while the lock is held.
    @Test func theTokenFencesATransaction() throws {
        let node = try node()
        let held: LockResponse = try node.last(node.lock("door", 10))
        let write = TxnRequest(
            compare: [
                Compare(result: .equal, target: .create, key: held.key, number: held.token)
            ],
            success: [Operation(operation: .put(PutRequest(key: [97], value: [1])))])
        let done: TxnResponse = try node.answer(.txn, write.encoded)
        #expect(done.succeeded)
        node.unlock(held.key, held.token)
        node.lock("door", 10)
        let late: TxnResponse = try node.answer(.txn, write.encoded)
        #expect(!late.succeeded)
        #expect(try node.code(node.unlock(held.key, held.token)) == .notHeld)
    }

    private static let wrong: [(Wire::Method, [UInt8], ErrorCode)] = [
        (.lock, LockRequest(lease: 10).encoded, .keyEmpty),
        (.lock, LockRequest(name: [97]).encoded, .invalidArgument),
        (.lock, LockRequest(name: [97], lease: -3).encoded, .invalidArgument),
        (
            .lock, LockRequest(name: [UInt8](repeating: 97, count: 1_025), lease: 10).encoded,
            .keyTooLong
        ),
        (.lock, LockRequest(name: [97], lease: 99).encoded, .leaseNotFound),
        (.campaign, CampaignRequest(lease: 10).encoded, .keyEmpty),
        (
            .campaign,
            CampaignRequest(
                name: [97], lease: 10, value: [UInt8](repeating: 1, count: (1 << 20) + 1)
            ).encoded, .valueTooLarge
        ),
        (.unlock, UnlockRequest().encoded, .keyEmpty),
        (.unlock, UnlockRequest(key: [97]).encoded, .notHeld),
        (.proclaim, ProclaimRequest(key: [97], token: 2).encoded, .notHeld),
        (.resign, ResignRequest(key: [97], token: 2).encoded, .notHeld),
        (.electionLeader, ElectionLeaderRequest().encoded, .keyEmpty),
        (.electionObserve, ElectionObserveRequest().encoded, .keyEmpty),
    ]

    @Test(arguments: 0..<13) func refusesWhatIsWrong(place: Int) throws {
        let node = try node()
        let (method, body, code) = LockTests.wrong[place]
        let stream = node.sendRequest(method, body)
        node.finishAll()
        #expect(try node.code(stream) == code)
    }

    @Test func aLongLineMovesOnOneByOne() throws {
        let node = try node(leases: Array(1...150))
        let streams = (1...150).map { node.lock("door", $0) }
        var last: Int64 = 0
        for stream in streams {
            let held: LockResponse = try node.last(stream)
            #expect(held.token > last)
            last = held.token
            node.unlock(held.key)
        }
        #expect(node.store.lockQueues.isIdle)
    }

    @Test func isAnsweredByAFollowerAndOverAnElection() throws {
        let cluster = TestCluster(3)
        let old = cluster.elect()
        for id in [10, 11] as [Int64] { try grant(id, ttl: 60, at: old, cluster) }
        let other = try #require(cluster.nodes.first { $0.id != old.id })
        let first = old.sendRequest(.lock, LockRequest(name: [97], lease: 10).encoded)
        for _ in 0..<4 { cluster.advance(60) }
        let held: LockResponse = try old.last(first)
        let second = other.sendRequest(.lock, LockRequest(name: [97], lease: 11).encoded)
        for _ in 0..<4 { cluster.advance(60) }
        #expect(other.frames(second).isEmpty)
        cluster.partitioned = [old.id]
        let new = cluster.elect()
        new.sendRequest(.unlock, UnlockRequest(key: held.key).encoded)
        for _ in 0..<20 { cluster.advance(60) }
        let next: LockResponse = try other.last(second)
        #expect(next.token > held.token)
    }

    /// It sees the key before it go, but cannot reach a majority: it may be old news.
    @Test func isNotAnsweredWithoutAMajority() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        for id in [10, 11] as [Int64] { try grant(id, ttl: 60, at: leader, cluster) }
        let held = leader.sendRequest(.lock, LockRequest(name: [97], lease: 10).encoded)
        cluster.settle()
        let lock: LockResponse = try leader.last(held)
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let waiting = other.sendRequest(.lock, LockRequest(name: [97], lease: 11).encoded)
        for _ in 0..<4 { cluster.advance(60) }
        leader.sendRequest(.unlock, UnlockRequest(key: lock.key).encoded)
        // It hears everything, and nobody hears it.
        for _ in 0..<60 {
            for node in cluster.nodes {
                node.advance(5)
                node.finishAll()
                let letters = node.outbox
                node.outbox.removeAll()
                for letter in letters where node.id != other.id {
                    cluster[letter.to].store.receive(letter.bytes.span, at: cluster[letter.to].now)
                    cluster[letter.to].turn()
                }
            }
        }
        #expect(other.store.revision == leader.store.revision)
        #expect(try other.keys("a/") == ["a/b"])
        #expect(other.frames(waiting).isEmpty)
        other.outbox.removeAll()
        for _ in 0..<40 { cluster.advance(50) }
        #expect(other.types(waiting) == [.response])
    }
}

@Suite struct ElectionTests {
    private func node() throws -> TestMember {
        let node = TestMember()
        node.becomeLeader()
        for id in [10, 11, 12] as [Int64] { try node.grant(id) }
        return node
    }

    private func leader(_ node: TestMember) throws -> String? {
        let told: ElectionLeaderResponse = try node.answer(
            .electionLeader, ElectionLeaderRequest(name: Array("boss".utf8)).encoded)
        return told.leader.map { String(decoding: $0.value, as: UTF8.self) }
    }

    @Test func isWonProclaimedAndResigned() throws {
        let node = try node()
        #expect(try leader(node) == nil)
        let won: CampaignResponse = try node.last(node.campaign("boss", 10, "ada"))
        let second = node.campaign("boss", 11, "bob")
        #expect(try leader(node) == "ada")
        let _: ProclaimResponse = try node.answer(
            .proclaim,
            ProclaimRequest(key: won.key, token: won.token, value: Array("ada2".utf8)).encoded)
        #expect(try leader(node) == "ada2")
        // Campaigning again says another value, and keeps the place.
        let again: CampaignResponse = try node.last(node.campaign("boss", 10, "ada3"))
        #expect(again.token == won.token)
        #expect(try leader(node) == "ada3")
        #expect(node.frames(second).isEmpty)
        let _: ResignResponse = try node.answer(
            .resign, ResignRequest(key: won.key, token: won.token).encoded)
        let next: CampaignResponse = try node.last(second)
        #expect(next.token > won.token)
        #expect(try leader(node) == "bob")
        let stale = node.sendRequest(
            .proclaim, ProclaimRequest(key: won.key, token: won.token, value: [1]).encoded)
        node.finishAll()
        #expect(try node.code(stale) == .notHeld)
    }

    private func told(_ node: TestMember, _ stream: UInt32) throws -> [String] {
        try node.frames(stream).filter { $0.type == .stream }.map {
            let answer = try ElectionLeaderResponse(decoding: $0.body.span)
            return answer.leader.map { String(decoding: $0.value, as: UTF8.self) } ?? "-"
        }
    }

    private func observe(_ node: TestMember, session: UInt64 = 1) -> UInt32 {
        let stream = node.sendRequest(
            .electionObserve, ElectionObserveRequest(name: Array("boss".utf8)).encoded,
            session: session)
        node.finishAll()
        return stream
    }

    @Test func isObserved() throws {
        let node = try node()
        let watch = observe(node)
        #expect(try told(node, watch) == ["-"])
        let won: CampaignResponse = try node.last(node.campaign("boss", 10, "ada"))
        node.campaign("boss", 11, "bob")
        node.put("boss/other/thing", "no")
        node.finishAll()
        let _: ProclaimResponse = try node.answer(
            .proclaim, ProclaimRequest(key: won.key, value: Array("ada2".utf8)).encoded)
        let _: ResignResponse = try node.answer(
            .resign, ResignRequest(key: won.key).encoded)
        let _: LeaseRevokeResponse = try node.answer(
            .leaseRevoke, LeaseRevokeRequest(id: 11).encoded)
        #expect(try told(node, watch) == ["-", "ada", "ada2", "bob", "-"])
        node.cancel(watch)
        #expect(try node.code(watch) == .cancelled)
        #expect(node.store.lockQueues.isIdle)
    }

    @Test func whoReadsSlowlyGetsTheNewest() throws {
        let node = try node()
        node.open(2, streamCredit: 60)
        let watch = observe(node, session: 2)
        #expect(try told(node, watch) == ["-"])
        let won: CampaignResponse = try node.last(node.campaign("boss", 10, "ada"))
        for value in ["1", "2", "3"] {
            let _: ProclaimResponse = try node.answer(
                .proclaim, ProclaimRequest(key: won.key, value: Array(value.utf8)).encoded)
        }
        #expect(try told(node, watch) == ["-"])
        node.credit(watch, 500, session: 2)
        #expect(try told(node, watch) == ["-", "3"])
        node.step(.closed(ClientConnectionID(rawValue: 2)))
        #expect(node.store.lockQueues.isIdle)
    }
}

/// Random clients with leases that end, leaders that change and answers that get lost: by the order of
/// the log there is never a second holder, and every holder's token is higher than the one before.
@Suite struct LockProperty {
    @Test(arguments: 0..<8 as Range<UInt64>) func neverTwoHolders(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "locks")
        let cluster = TestCluster(3)
        _ = cluster.elect()
        var asked: [(node: TestMember, stream: UInt32, lease: Int64)] = []
        var lease: Int64 = 100
        for _ in 0..<140 {
            let node = cluster.nodes[Int(generator.below(3))]
            switch generator.below(12) {
            case 0...3:
                lease += 1
                node.sendRequest(
                    .leaseGrant,
                    LeaseGrantRequest(ttl: Int64(1 + generator.below(4)), id: lease).encoded)
                cluster.advance(20)
            case 4...7:
                let chosen = max(101, lease - Int64(generator.below(4)))
                let stream = node.sendRequest(
                    .lock, LockRequest(name: [97], lease: chosen).encoded,
                    within: generator.below(2) == 0 ? 800 : nil)
                asked.append((node, stream, chosen))
            case 8:
                guard let one = asked.last else { continue }
                one.node.cancel(one.stream)
            case 9:
                let key = Store.lockKey(of: LeaseID(rawValue: lease - 1), name: [97])
                node.sendRequest(.unlock, UnlockRequest(key: key).encoded)
            case 10:
                cluster.partitioned =
                    generator.below(2) == 0 ? [cluster.nodes[Int(generator.below(3))].id] : []
            default:
                node.sendRequest(
                    .leaseKeepAlive, LeaseKeepAliveRequest(id: max(101, lease - 1)).encoded)
            }
            cluster.advance(10 + generator.below(300))
        }
        cluster.partitioned = []
        for _ in 0..<60 { cluster.advance(100) }
        try check(cluster, asked)
    }

    /// Reads the line out of the log's events, and holds what was answered against it.
    private func check(
        _ cluster: TestCluster, _ asked: [(node: TestMember, stream: UInt32, lease: Int64)]
    ) throws {
        let node = cluster.nodes[0]
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)
        var line: [(create: Int64, key: [UInt8])] = []
        var holders: [Int64] = []
        try node.store.mvcc.events(from: .first, through: node.store.revision) { event in
            let key = event.key.array
            if event.kind == .put {
                if event.facts.version == 1 { line.append((event.facts.mod.rawValue, key)) }
            } else {
                line.removeAll { $0.key == key }
            }
            if let first = line.first, holders.last != first.create { holders.append(first.create) }
            return true
        }
        #expect(holders == holders.sorted() && Set(holders).count == holders.count)
        var answered = 0
        for call in asked {
            guard let frame = call.node.frames(call.stream).last, frame.type == .response else {
                continue
            }
            let lock = try LockResponse(decoding: frame.body.span)
            #expect(holders.contains(lock.token))
            answered += 1
        }
        #expect(answered > 3)
        #expect(cluster.nodes.allSatisfy { $0.store.lockQueues.proposedRequests.isEmpty })
    }
}
