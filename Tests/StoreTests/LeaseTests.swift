import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

extension TestMember {
    /// Sends a request without ending the turn.
    @discardableResult
    func enqueueRequest(
        _ stream: UInt32, _ method: Wire::Method, _ body: [UInt8], session: UInt64 = 1,
        within milliseconds: UInt64? = nil
    ) -> UInt32 {
        store.request(
            connection: ClientConnectionID(rawValue: session), stream: stream,
            method: UInt32(bitPattern: method.rawValue),
            deadline: milliseconds.map { now + .milliseconds($0) }, body: body.span, at: now)
        return stream
    }

    func grant(_ id: Int64, _ ttl: Int64 = 60) throws {
        let _: LeaseGrantResponse = try answer(
            .leaseGrant, LeaseGrantRequest(ttl: ttl, id: id).encoded)
    }

    /// Commands that were applied here: their methods and the sizes of their bodies.
    var commands: [(method: UInt32, size: Int)] {
        applied.flatMap { entry -> [(method: UInt32, size: Int)] in
            guard case .commands(let payload) = entry.body else { return [] }
            var cursor = BatchCursor()
            var found: [(method: UInt32, size: Int)] = []
            while let command = cursor.next(in: payload.span) {
                found.append((command.method, command.body.count))
            }
            return found
        }
    }

    func leases() throws -> [Int64] {
        let list: LeaseListResponse = try answer(.leaseList, LeaseListRequest().encoded)
        return list.ids
    }
}

@Suite struct KeepAliveTests {
    private func node() throws -> TestMember {
        let node = TestMember()
        node.becomeLeader()
        for id in [5, 6, 7] as [Int64] { try node.grant(id) }
        return node
    }

    @Test func manyInATurnAreOneCommand() throws {
        let node = try node()
        let ids: [Int64] = [5, 6, 5, 7, 5, 8, 6]
        for (place, id) in ids.enumerated() {
            node.enqueueRequest(
                1_000 + UInt32(place), .leaseKeepAlive, LeaseKeepAliveRequest(id: id).encoded)
        }
        node.turn()
        node.finishAll()
        let renewals = node.commands.filter { $0.method == InternalMethod.renewLeases }
        #expect(renewals.map(\.size) == [8 * 4])
        for (place, id) in ids.enumerated() {
            let stream = 1_000 + UInt32(place)
            if id == 8 {
                #expect(try node.code(stream) == .leaseNotFound)
            } else {
                let kept: LeaseKeepAliveResponse = try node.last(stream)
                #expect(kept.id == id && kept.ttl == 60)
            }
        }
    }

    @Test func whileSomeAreUnderWayTheOthersGather() throws {
        let node = try node()
        let streams = (0..<20).map { _ in
            node.sendRequest(.leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
        }
        node.finishAll()
        #expect(streams.allSatisfy { node.types($0) == [.response] })
        let renewals = node.commands.filter { $0.method == InternalMethod.renewLeases }
        #expect(renewals.count == Store::Limits.renewalCommands + 1)
    }

    /// Those that are in no hurry go with the first that is, or with any other write.
    @Test func waitForOthersIfTheyMay() throws {
        let node = try node()
        func ask(_ id: Int64, _ delay: UInt32) -> UInt32 {
            node.sendRequest(
                .leaseKeepAlive, LeaseKeepAliveRequest(id: id, patienceMs: delay).encoded)
        }
        func renewals() -> Int {
            node.finishAll()
            return node.commands.count { $0.method == InternalMethod.renewLeases }
        }
        let delayed = [ask(5, 400), ask(6, 60_000)]
        #expect(renewals() == 0 && delayed.allSatisfy { node.frames($0).isEmpty })
        #expect(node.store.deadline <= node.now + .milliseconds(400))
        node.advance(390)
        #expect(renewals() == 0)
        node.advance(10)
        #expect(renewals() == 1 && delayed.allSatisfy { node.types($0) == [.response] })
        let next = [ask(5, 400), ask(7, 0)]
        #expect(renewals() == 2 && next.allSatisfy { node.types($0) == [.response] })
        let last = ask(5, 60_000)
        node.put("a", "1")
        #expect(renewals() == 3 && node.types(last) == [.response])
        let alone = ask(5, 60_000)
        node.advance(999)
        #expect(renewals() == 3)
        node.advance(1)
        #expect(renewals() == 4 && node.types(alone) == [.response])
    }

    @Test func startTheTimeAnew() throws {
        let node = try node()
        node.advance(30_000)
        let _: LeaseKeepAliveResponse = try node.answer(
            .leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
        node.advance(40_000)
        node.finishAll()
        #expect(try node.leases() == [5])
    }

    @Test func manyAreOneRequest() throws {
        let node = try node()
        let kept: LeaseKeepAliveManyResponse = try node.answer(
            .leaseKeepAliveMany, LeaseKeepAliveManyRequest(ids: [6, 9, 5]).encoded)
        #expect(kept.ttls == [60, 0, 60])
        let none = node.sendRequest(.leaseKeepAliveMany, LeaseKeepAliveManyRequest().encoded)
        #expect(try node.code(none) == .invalidArgument)
        let ids = [Int64](repeating: 5, count: Store::Limits.keptAliveTogether + 1)
        let most = node.sendRequest(
            .leaseKeepAliveMany, LeaseKeepAliveManyRequest(ids: ids).encoded)
        #expect(try node.code(most) == .invalidArgument)
    }

    @Test func endWithTheirDeadline() throws {
        let node = TestMember()
        let early = node.sendRequest(
            .leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded, within: 50)
        let late = node.sendRequest(
            .leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded, within: 20_000)
        node.store.step(.tick, at: node.now + .milliseconds(60))
        node.turn()
        #expect(try node.code(early) == .deadlineExceeded)
        #expect(node.frames(late).isEmpty)
        node.becomeLeader()
        #expect(try node.code(late) == .leaseNotFound)
    }

    @Test func tooManyAreRefused() throws {
        let node = TestMember()
        for stream in 1...UInt32(Store::Limits.waitingKeepAlives) + 1 {
            node.enqueueRequest(stream, .leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
        }
        node.turn()
        #expect(try node.code(UInt32(Store::Limits.waitingKeepAlives) + 1) == .overloaded)
    }

    @Test func reachTheLeaderFromAnotherMember() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        try grant(5, ttl: 60, at: leader, cluster)
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = other.sendRequest(.leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
        for _ in 0..<4 { cluster.advance(60) }
        let kept: LeaseKeepAliveResponse = try other.last(stream)
        #expect(kept.ttl == 60)
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)
    }
}

func grant(_ id: Int64, ttl: Int64, at node: TestMember, _ cluster: TestCluster) throws {
    let stream = node.sendRequest(.leaseGrant, LeaseGrantRequest(ttl: ttl, id: id).encoded)
    for _ in 0..<4 where node.frames(stream).isEmpty { cluster.advance(60) }
    #expect(node.types(stream) == [.response])
}

@Suite struct LeaseEndTests {
    /// Named for etcd's 12105: nine hundred thousand leases ended ten minutes late.
    @Test func leasesThatEndTogetherEndOnTime() throws {
        let node = TestMember()
        node.becomeLeader()
        let count: UInt32 = 40_000
        for id in 1...count {
            node.enqueueRequest(
                10_000 + id, .leaseGrant, LeaseGrantRequest(ttl: 2, id: Int64(id)).encoded)
        }
        node.turn()
        node.finishAll()
        #expect(node.store.mvcc.leaseCount == Int(count))
        let revision = node.store.revision
        node.advance(1_990)
        node.finishAll()
        #expect(node.store.mvcc.leaseCount == Int(count))
        // One tick later all are gone, without time passing between the commands.
        node.advance(60)
        #expect(node.store.clusterClock.expiryCommands == Store::Limits.expiryCommands)
        node.finishAll()
        #expect(node.store.mvcc.leaseCount == 0)
        #expect(node.store.revision == revision)
        let ends = node.commands.filter { $0.method == InternalMethod.expireLeases }
        #expect(ends.allSatisfy { $0.size <= 8 * Store::Limits.expiringLeases })
        #expect(ends.reduce(0) { $0 + $1.size / 8 } < 2 * Int(count))
        #expect(node.store.clusterClock.ending == 0)
    }

    /// Named for etcd's 15247 and 12528: a leader that was replaced while it stood still.
    @Test func aStuckOldLeaderEndsNoLease() throws {
        let cluster = TestCluster(3)
        let old = cluster.elect()
        try grant(5, ttl: 10, at: old, cluster)
        let others = cluster.nodes.filter { $0.id != old.id }
        cluster.partitioned = [old.id]
        // The others go on; the old leader's process stands still.
        for _ in 0..<40 {
            for node in others { node.advance(50) }
            cluster.settle()
        }
        let new = try #require(others.first { $0.store.role == .leader })
        let kept = new.sendRequest(.leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
        cluster.settle()
        #expect(new.types(kept) == [.response])
        // It wakes, an hour later by its own clock, and wants to end the lease.
        old.now = old.now + .seconds(3_600)
        var body: [UInt8] = []
        body.append(little: Int64(5))
        old.store.proposeInternally(InternalMethod.expireLeases, body)
        old.turn()
        cluster.partitioned = []
        for _ in 0..<20 { cluster.advance(50) }
        #expect(old.store.role != .leader)
        let ends = new.commands.filter { $0.method == InternalMethod.expireLeases }
        #expect(ends.count == 1)
        #expect(new.store.mvcc.leaseCount == 1)
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)
    }

    @Test func whatIsLeftSurvivesAnElection() throws {
        let cluster = TestCluster(3)
        let old = cluster.elect()
        try grant(5, ttl: 10, at: old, cluster)
        for _ in 0..<80 { cluster.advance(50) }
        old.put("a", "1")
        cluster.settle()
        cluster.partitioned = [old.id]
        let new = cluster.elect()
        #expect(new.id != old.id)
        let stream = new.sendRequest(.leaseTimeToLive, LeaseTimeToLiveRequest(id: 5).encoded)
        cluster.advance(60)
        let life: LeaseTimeToLiveResponse = try new.last(stream)
        #expect(life.ttl >= 5 && life.ttl <= 7)
        for _ in 0..<160 { cluster.advance(50) }
        #expect(new.store.mvcc.leaseCount == 0)
    }

    @Test func aListComesByPages() throws {
        let node = TestMember()
        node.becomeLeader()
        for id in [9, 3, 5, 7] as [Int64] { try node.grant(id) }
        var page: LeaseListResponse = try node.answer(
            .leaseList, LeaseListRequest(limit: 3).encoded)
        #expect(page.ids == [3, 5, 7] && page.more)
        page = try node.answer(.leaseList, LeaseListRequest(after: 7, limit: 3).encoded)
        #expect(page.ids == [9] && !page.more)
        let bad = node.sendRequest(.leaseList, LeaseListRequest(after: -1).encoded)
        #expect(try node.code(bad) == .invalidArgument)
    }

    /// A log of nothing but keep-alives is checkpointed and forgotten, too.
    @Test func keepAlivesAloneLetNoLogGrow() throws {
        let node = TestMember(settings: .init(checkpointBytes: 2_000, trailingLogBytes: 0))
        node.becomeLeader()
        try node.grant(5)
        for _ in 0..<300 {
            let _: LeaseKeepAliveResponse = try node.answer(
                .leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
        }
        #expect(node.store.checkpointing.grown < 8_000)
    }
}

@Suite struct ClusterClockTests {
    private func at(_ seconds: UInt64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }

    /// Else it would stand still for as long as the log reaches back, and all leases with it.
    @Test func goesOnFromWhatALeaderReplays() {
        var clock = ClusterClock()
        clock.lead(true, at: at(5), newest: .zero)
        clock.observe(at(60), at: at(6))
        #expect(clock.time(at: at(8), applied: at(60)) == at(62))
        #expect(clock.local(for: at(63), at: at(8)) == at(9))
        // Its own stamps change nothing.
        clock.observe(at(61), at: at(9))
        #expect(clock.time(at: at(9), applied: at(61)) == at(63))
    }

    /// A machine's clock may have run for long before the cluster's does.
    @Test func isEstimatedFromTheLastNews() {
        var clock = ClusterClock()
        clock.observe(.zero, at: at(500))
        #expect(clock.estimate(at: at(502), applied: .zero) == at(2))
        clock.observe(at(60), at: at(600))
        #expect(clock.estimate(at: at(607), applied: at(60)) == at(67))
        #expect(clock.time(at: at(607), applied: at(60)) == at(60))
    }
}
