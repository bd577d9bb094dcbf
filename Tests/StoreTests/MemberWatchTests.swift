import Base
import Raft
import Testing
import Wire

@testable import Store

/// Who follows the members, at any of them.
@Suite struct MemberWatchTests {
    private func follow(_ node: TestMember, session: UInt64 = 1) -> UInt32 {
        node.sendRequest(.memberWatch, MemberWatchRequest().encoded, session: session)
    }

    private func lists(_ node: TestMember, _ stream: UInt32) throws -> [MemberListResponse] {
        try node.frames(stream).filter { $0.type == .stream }.map {
            try MemberListResponse(decoding: $0.body.span)
        }
    }

    @Test func everyChangeIsToldByEveryMember() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let follower = cluster.others(than: leader)[0]
        let streams = [leader, follower].map { ($0, follow($0)) }
        for (node, stream) in streams {
            let first = try #require(try lists(node, stream).last)
            #expect(first.members.map(\.name) == ["m1", "m2", "m3"])
            #expect(first.leaderID == leader.id && first.appliedIndex > 0)
        }
        _ = leader.add(4)
        cluster.addMember(4, of: [1, 2, 3])
        #expect(cluster.wait { leader.voters == [1, 2, 3, 4] })
        let update = MemberUpdateRequest(id: 4, peerAddress: "q4").encoded
        #expect(
            cluster.wait { leader.types(leader.sendRequest(.memberUpdate, update)).last != .error })
        cluster.advance(50)
        for (node, stream) in streams {
            let all = try lists(node, stream)
            let fourth = all.compactMap { list in list.members.first { $0.id == 4 } }
            #expect(fourth.first?.learner == true && fourth.last?.learner == false)
            #expect(fourth.last?.peerAddress == "q4")
            #expect(all.map(\.appliedIndex) == all.map(\.appliedIndex).sorted())
            #expect(zip(all, all.dropFirst()).allSatisfy { $0.members != $1.members })
        }
    }

    @Test func anotherLeaderIsTold() throws {
        let cluster = TestCluster(3)
        let old = cluster.settled()
        let watched = cluster.others(than: old)[0]
        let stream = follow(watched)
        _ = old.sendRequest(.moveLeader, MoveLeaderRequest().encoded)
        #expect(cluster.wait { old.store.role != .leader && cluster.elect().id != old.id })
        let new = cluster.elect()
        #expect(cluster.wait { (try? lists(watched, stream).last?.leaderID) == new.id })
        let terms = try lists(watched, stream).map { $0.header?.raftTerm ?? 0 }
        #expect(terms.count == 2 && terms[0] < terms[1])
    }

    /// Nothing is told of what nobody decided, and who waits for long is sent to others.
    @Test func whoIsCutOffSendsItsCallersAway() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let alone = cluster.others(than: leader)[0]
        let stream = follow(alone)
        let before = try lists(alone, stream).count
        cluster.partitioned = [alone.id]
        for _ in 0..<100 { cluster.advance(50) }
        #expect(alone.types(stream).last == .stream)
        #expect(cluster.wait { alone.types(stream).last == .error })
        #expect(try alone.code(stream) == .noLeader)
        #expect(try lists(alone, stream).count == before)
        #expect(alone.store.memberWatches.open.isEmpty)
    }

    @Test func whoTakesNothingHearsTheNewestLater() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 200, connectionCredit: 1 << 20)
        let stream = follow(node, session: 2)
        #expect(try lists(node, stream).count == 1)
        for name in ["one", "two", "three"] {
            let update = MemberUpdateRequest(id: 1, name: name).encoded
            let _: MemberListResponse = try node.answer(.memberUpdate, update)
        }
        let early = try lists(node, stream).count
        #expect(early < 4)
        node.credit(stream, 1_000, session: 2)
        #expect(try lists(node, stream).last?.members.map(\.name) == ["three"])
        node.step(.cancelled(ClientConnectionID(rawValue: 2), stream: stream))
        #expect(try node.code(stream) == .cancelled)
        let again = follow(node, session: 2)
        #expect(try lists(node, again).count == 1)
        node.step(.closed(ClientConnectionID(rawValue: 2)))
        #expect(node.store.memberWatches.open.isEmpty)
    }
}
