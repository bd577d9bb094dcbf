import Base
import Raft
import Testing
import Wire

@testable import Store

@Suite struct SlowCauseTests {
    private static func at(_ milliseconds: UInt64) -> Instant {
        Instant(nanoseconds: 1_000_000_000) + .milliseconds(milliseconds)
    }

    private static func way(
        led: UInt64 = 0, taken: UInt64 = 0, handed: UInt64? = 0, committed: UInt64?,
        last: UInt64? = nil, leads: Bool = true, applied: UInt64
    ) -> SlowOperation.Timeline {
        SlowOperation.Timeline(
            arrived: at(0), led: at(led), taken: at(taken),
            trail: committed.map {
                Stages.Trail(
                    handed: handed.map(at), durable: nil, committed: at($0),
                    last: last.map { MemberID($0) })
            }, isLeader: leads, applied: at(applied))
    }

    @Test(
        arguments: [
            (way(led: 300, taken: 300, handed: 300, committed: 310, applied: 310), .noLeader, 300),
            (way(handed: 200, committed: 220, applied: 220), .queue, 200),
            (way(taken: 200, handed: 210, committed: 250, applied: 250), .queue, 210),
            (way(committed: 250, applied: 250), .sync, 250),
            (way(committed: 250, last: 2, applied: 250), .quorum(MemberID(2)), 250),
            (way(committed: 250, leads: false, applied: 250), .quorum(nil), 250),
            (way(committed: nil, leads: false, applied: 250), .quorum(nil), 250),
            (way(taken: 180, committed: 250, leads: false, applied: 250), .queue, 180),
            (way(committed: 10, applied: 300), .work(commands: 0, reads: 0), 290),
        ] as [(SlowOperation.Timeline, SlowOperation.Cause, UInt64)]) func isWhatTookLongest(
            way: SlowOperation.Timeline, cause: SlowOperation.Cause, waited: UInt64
        )
    {
        #expect(way.cause.0 == cause)
        #expect(way.cause.1 == .milliseconds(waited))
    }
}

@Suite struct SlowOperationTests {
    private func told(_ node: TestMember) throws -> SlowOperationsResponse {
        try node.answer(.slowOperations, SlowOperationsRequest().encoded)
    }

    private func operation(_ milliseconds: UInt64) -> SlowOperation {
        SlowOperation(
            ended: Instant(nanoseconds: 0) + .milliseconds(milliseconds), method: 1, count: 1,
            key: [], total: .milliseconds(200), cause: .sync, waited: .milliseconds(200))
    }

    @Test func aSlowDiskIsNamed() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        node.advance(150)
        node.finishAll()
        let answer = try told(node)
        #expect(answer.limitUs == 100_000)
        let info = try #require(answer.operations.last)
        #expect(info.cause == .slowSync && info.totalUs == 150_000 && info.waitedUs == 150_000)
        #expect(info.key == [97] && info.method == 1 && info.operations == 1)
        #expect(
            info.words == "put 'a' took 150 ms, 150 ms of it waiting for this member's disk to sync"
        )
    }

    @Test func whatIsQuickIsNot() throws {
        let node = TestMember()
        node.becomeLeader()
        let before = try told(node).operations.count
        node.put("a", "1")
        node.advance(99)
        node.finishAll()
        #expect(try told(node).operations.count == before)
    }

    /// It is made sure that it is their turn, which is quick, however long they waited for it.
    @Test func whoStoodInLineIsNot() throws {
        let node = TestMember()
        node.becomeLeader()
        for id: Int64 in [10, 11] { try node.grant(id, 3600) }
        let held: LockResponse = try node.last(node.lock("door", 10))
        let second = node.lock("door", 11)
        node.advance(5_000)
        let before = try told(node).operations.count
        node.unlock(held.key)
        let _: LockResponse = try node.last(second)
        #expect(try told(node).operations.count == before)
    }

    @Test func withoutALeader() throws {
        let node = TestMember()
        node.put("a", "1")
        node.becomeLeader()
        let info = try #require(try told(node).operations.last)
        #expect(info.cause == .slowNoLeader)
        #expect(info.words.hasSuffix("waiting for a leader"))
    }

    @Test func theLastOfTheMajorityIsNamed() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        for _ in 0..<4 { cluster.advance(50) }
        let others = cluster.nodes.filter { $0.id != leader.id }
        cluster.partitioned = Set(others.map(\.id))
        leader.put("k", "v")
        leader.finishAll()
        leader.advance(120)
        cluster.partitioned = [others[0].id]
        for _ in 0..<15 { cluster.advance(20) }
        let info = try #require(try told(leader).operations.last)
        #expect(info.cause == .slowQuorum && info.memberID == others[1].id)
        #expect(info.words.contains("member 'm\(others[1].id)' completed"))
    }

    @Test func aReaderThatGivesNoCredit() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<4 { node.put("k\(number)", String(repeating: "v", count: 100)) }
        node.finishAll()
        node.open(2, streamCredit: 200)
        let request = RangeRequest(key: [0], rangeEnd: [0], serializable: true, chunked: true)
        let stream = node.sendRequest(.range, request.encoded, session: 2)
        node.advance(500)
        for _ in 0..<4 { node.credit(stream, 1 << 20, session: 2) }
        #expect(node.types(stream).last == .response)
        let info = try #require(try told(node).operations.last)
        #expect(info.cause == .slowCredit && info.waitedUs == 500_000)
    }

    @Test func aTurnThatTookLong() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        node.finishLogJob()
        node.store.took(.milliseconds(250), at: node.now)
        let info = try #require(try told(node).operations.last)
        #expect(info.cause == .slowWork && info.commands == 1 && info.totalUs == 250_000)
        #expect(node.store.metrics.slowTurns == 1)
    }

    @Test func anInternalCommandIsNamed() {
        var slow = operation(0)
        slow.method = InternalMethod.encryptSecret
        #expect(TestMember().store.words(slow).hasPrefix("encrypt_secret took 200 ms"))
    }

    @Test func theLogIsSparedAndToldHowMuch() {
        var slow = SlowOperations()
        #expect(slow.add(operation(0))?.suppressed == 0)
        for milliseconds: UInt64 in [1, 500, 999] {
            #expect(slow.add(operation(milliseconds)) == nil)
        }
        #expect(slow.add(operation(1000))?.suppressed == 3)
        #expect(slow.add(operation(2000))?.suppressed == 0)
    }

    @Test func only128AreRemembered() {
        var slow = SlowOperations()
        for number: UInt64 in 0..<200 { _ = slow.add(operation(number)) }
        #expect(slow.ring.count == 128)
        #expect(slow.ring.first?.number == 73 && slow.ring.last?.number == 200)
        #expect(slow.counts.reduce(0, +) == 200)
    }
}
