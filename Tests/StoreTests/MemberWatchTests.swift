import Base
import Raft
import Testing
import Wire

@testable import Store

/// Who follows the members, at any of them.
@Suite struct MemberWatchTests {
    private func follow(_ office: Office, session: UInt64 = 1) -> UInt32 {
        office.ask(.memberWatch, MemberWatchRequest().encoded, session: session)
    }

    private func lists(_ office: Office, _ stream: UInt32) throws -> [MemberListResponse] {
        try office.frames(stream).filter { $0.type == .stream }.map {
            try MemberListResponse(decoding: $0.body.span)
        }
    }

    @Test func everyChangeIsToldByEveryMember() throws {
        let street = Street(3)
        let leader = street.settled()
        let follower = street.others(than: leader)[0]
        let streams = [leader, follower].map { ($0, follow($0)) }
        for (office, stream) in streams {
            let first = try #require(try lists(office, stream).last)
            #expect(first.members.map(\.name) == ["m1", "m2", "m3"])
            #expect(first.leaderID == leader.id && first.appliedIndex > 0)
        }
        _ = leader.add(4)
        street.build(4, of: [1, 2, 3])
        #expect(street.wait { leader.voters == [1, 2, 3, 4] })
        let update = MemberUpdateRequest(id: 4, peerAddress: "q4").encoded
        #expect(street.wait { leader.types(leader.ask(.memberUpdate, update)).last != .error })
        street.pass(50)
        for (office, stream) in streams {
            let all = try lists(office, stream)
            let fourth = all.compactMap { list in list.members.first { $0.id == 4 } }
            #expect(fourth.first?.learner == true && fourth.last?.learner == false)
            #expect(fourth.last?.peerAddress == "q4")
            #expect(all.map(\.appliedIndex) == all.map(\.appliedIndex).sorted())
            #expect(zip(all, all.dropFirst()).allSatisfy { $0.members != $1.members })
        }
    }

    @Test func anotherLeaderIsTold() throws {
        let street = Street(3)
        let old = street.settled()
        let watched = street.others(than: old)[0]
        let stream = follow(watched)
        _ = old.ask(.moveLeader, MoveLeaderRequest().encoded)
        #expect(street.wait { old.store.role != .leader && street.elect().id != old.id })
        let new = street.elect()
        #expect(street.wait { (try? lists(watched, stream).last?.leaderID) == new.id })
        let terms = try lists(watched, stream).map { $0.header?.raftTerm ?? 0 }
        #expect(terms.count == 2 && terms[0] < terms[1])
    }

    /// Nothing is told of what nobody decided, and who waits for long is sent to others.
    @Test func whoIsCutOffSendsItsCallersAway() throws {
        let street = Street(3)
        let leader = street.settled()
        let alone = street.others(than: leader)[0]
        let stream = follow(alone)
        let before = try lists(alone, stream).count
        street.cutOff = [alone.id]
        for _ in 0..<100 { street.pass(50) }
        #expect(alone.types(stream).last == .stream)
        #expect(street.wait { alone.types(stream).last == .error })
        #expect(try alone.code(stream) == .noLeader)
        #expect(try lists(alone, stream).count == before)
        #expect(alone.store.memberWatches.open.isEmpty)
    }

    @Test func whoTakesNothingHearsTheNewestLater() throws {
        let office = Office()
        office.lead()
        office.open(2, streamCredit: 200, connectionCredit: 1 << 20)
        let stream = follow(office, session: 2)
        #expect(try lists(office, stream).count == 1)
        for name in ["one", "two", "three"] {
            let update = MemberUpdateRequest(id: 1, name: name).encoded
            let _: MemberListResponse = try office.answer(.memberUpdate, update)
        }
        let early = try lists(office, stream).count
        #expect(early < 4)
        office.credit(stream, 1_000, session: 2)
        #expect(try lists(office, stream).last?.members.map(\.name) == ["three"])
        office.step(.cancelled(SessionID(rawValue: 2), stream: stream))
        #expect(try office.code(stream) == .cancelled)
        let again = follow(office, session: 2)
        #expect(try lists(office, again).count == 1)
        office.step(.closed(SessionID(rawValue: 2)))
        #expect(office.store.memberWatches.open.isEmpty)
    }
}
