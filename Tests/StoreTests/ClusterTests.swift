import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

@Suite struct ForwardingTests {
    @Test func reachesTheLeaderAndIsAnsweredWhereItWasAsked() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = other.put("a", "1")
        cluster.settle()
        cluster.advance(60)
        #expect(other.types(stream) == [.response])
        #expect(try cluster.nodes.allSatisfy { try $0.get("a") == "1" })
    }

    @Test func isCarriedOutOnceThoughItComesTwice() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = other.put("a", "1")
        cluster.deliver(copies: 3)
        cluster.settle()
        cluster.advance(60)
        #expect(other.types(stream) == [.response])
        #expect(leader.store.revision == Revision(rawValue: 2))
    }

    @Test func isSentAgainWhenItGotLost() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = other.put("a", "1")
        other.outbox.removeAll()
        for _ in 0..<15 { cluster.advance(50) }
        #expect(other.types(stream) == [.response])
        #expect(leader.store.revision == Revision(rawValue: 2))
    }

    /// Who has clients hears at once what is committed, and the others with the next heartbeat.
    @Test func whereNobodyAsksNewsCanWait() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let others = cluster.nodes.filter { $0.id != leader.id }
        others[1].store.step(.closed(ClientConnectionID(rawValue: 1)), at: others[1].now)
        // It says so when it has written something.
        leader.put("a", "0")
        cluster.settle()
        cluster.advance(TestCluster.unhurried)
        for _ in 0..<3 {
            leader.put("a", "1")
            cluster.settle()
        }
        #expect(others[0].store.appliedIndex == leader.store.appliedIndex)
        #expect(others[1].store.appliedIndex < leader.store.appliedIndex)
        cluster.advance(60)
        #expect(others[1].store.appliedIndex == leader.store.appliedIndex)
    }

    /// What does not fit on the way waits, and is not sent again and again before it was sent once.
    @Test func onlySoMuchIsOnTheWay() throws {
        let cluster = TestCluster(3)
        _ = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.store.role != .leader })
        let value = String(repeating: "x", count: 1 << 20)
        let streams = (0..<12).map { other.put("k\($0)", value) }
        #expect(other.store.proposals.underWay <= Store::Limits.forwardWindow)
        #expect(other.store.proposals.waiting >= 8)
        other.outbox.removeAll()
        for _ in 0..<60 { cluster.advance(50) }
        #expect(streams.allSatisfy { other.types($0) == [.response] })
        #expect(other.store.proposals.underWay == 0)
    }

    @Test func goesToTheNextLeaderWhenTheFirstIsLost() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        cluster.partitioned = [leader.id]
        let stream = other.put("a", "1")
        let next = cluster.elect()
        #expect(next.id != leader.id)
        for _ in 0..<20 { cluster.advance(50) }
        #expect(other.types(stream) == [.response])
        #expect(next.store.revision == Revision(rawValue: 2))
        cluster.partitioned = []
        for _ in 0..<20 { cluster.advance(50) }
        #expect(leader.store.revision == Revision(rawValue: 2))
        #expect(leader.store.digest == next.store.digest)
    }

    /// A refusal may cross with a copy that was taken: asking another leader then would double it.
    @Test func aRefusalFreesItForNobodyElse() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        other.put("a", "1")
        let term = other.store.term
        let batch = other.store.proposals.batches[0]
        other.store.refused(
            ForwardRefusal(origin: other.store.proposals.origin, first: batch.first, count: 1),
            term: term)
        #expect(other.store.proposals.batches[0].state == .sent(term, at: other.now))
    }
}

@Suite struct TransferTests {
    private let settings = Store::Settings(checkpointBytes: 2_000, trailingLogBytes: 0)

    @Test func membersDoNotWriteTheirStateTogether() {
        let cluster = TestCluster(3, settings: Store::Settings(checkpointBytes: 12_000))
        let leader = cluster.elect()
        var begun: [UInt64: [Int]] = [:]
        for number in 0..<600 {
            let before = cluster.nodes.map(\.checkpoints)
            leader.put("k\(number % 50)", "value \(number)")
            cluster.settle()
            cluster.advance(60)
            for (node, count) in zip(cluster.nodes, before) where node.checkpoints > count {
                begun[node.id, default: []].append(number)
            }
        }
        let all = begun.values.joined()
        #expect(begun.count == 3 && all.count >= 6)
        #expect(Set(all).count == all.count)
    }

    @Test func bringsAMemberUpToDateThatTheLogCannot() throws {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        let away = try #require(cluster.nodes.first { $0.id != leader.id })
        cluster.partitioned = [away.id]
        let watch = away.sendRequest(
            .watch, WatchRequest(key: [0], rangeEnd: [0], startRevision: 2).encoded)
        for number in 0..<200 {
            leader.put("k\(number % 50)", "value \(number)")
            cluster.settle()
        }
        cluster.advance(60)
        cluster.partitioned = []
        for _ in 0..<40 { cluster.advance(50) }
        #expect(away.store.appliedIndex == leader.store.appliedIndex)
        #expect(away.store.digest == leader.store.digest)
        #expect(try away.get("k49") == "value 199")
        let told = try away.frames(watch).flatMap {
            try WatchResponse(decoding: $0.body.span).events
        }
        #expect(told.map { $0.kv?.modRevision ?? 0 } == Array(2...201))
        // It came by snapshot: the first entries were never applied here.
        #expect(away.applied.count < leader.applied.count)
    }

    @Test func leavesWritesOnTheirWayWithAnOpenOutcome() throws {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        let away = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = away.put("lost", "?")
        cluster.partitioned = [away.id]
        for number in 0..<200 {
            leader.put("k\(number % 50)", "value \(number)")
            cluster.settle()
        }
        cluster.advance(60)
        cluster.partitioned = []
        for _ in 0..<40 { cluster.advance(50) }
        #expect(away.store.digest == leader.store.digest)
        #expect(try away.code(stream) == .outcomeUnknown)
    }
}

/// Transfers that meet with trouble.
@Suite struct TroubledTransferTests {
    /// A street on which one member lags beyond the log, and who leads.
    private func cluster(
        rate: UInt64 = 0, perPart: Int = .max
    ) throws -> (cluster: TestCluster, leader: TestMember, away: TestMember) {
        let cluster = TestCluster(
            3,
            settings: Store::Settings(
                checkpointBytes: 2_000, trailingLogBytes: 0, snapshotRate: rate))
        for node in cluster.nodes { node.recordsPerPart = perPart }
        let leader = cluster.elect()
        let away = try #require(cluster.nodes.first { $0.id != leader.id })
        cluster.partitioned = [away.id]
        for number in 0..<100 {
            leader.put("k\(number)", "value \(number)")
            cluster.settle()
        }
        cluster.advance(60)
        return (cluster, leader, away)
    }

    @Test func aLostConnectionGoesOnWhereItWas() throws {
        let (cluster, leader, away) = try cluster(rate: 5_000, perPart: 10)
        cluster.partitioned = []
        for _ in 0..<100 where (away.store.transfers.incoming?.sequence ?? 0) < 5 {
            cluster.advance(50)
        }
        let before = try #require(away.store.transfers.incoming)
        #expect(before.sequence >= 5)
        cluster.partitioned = [away.id]
        for _ in 0..<100 { cluster.advance(50) }
        cluster.partitioned = []
        for _ in 0..<200 where away.store.transfers.incoming?.sequence == before.sequence {
            cluster.advance(50)
        }
        let after = try #require(away.store.transfers.incoming)
        #expect(after.id == before.id && after.sequence > before.sequence)
        for _ in 0..<400 where away.store.appliedIndex < leader.store.appliedIndex {
            cluster.advance(50)
        }
        #expect(away.store.digest == leader.store.digest)
        #expect(away.abandoned == 0)
    }

    /// Until the one that is away has some parts; who sends them, and the third member.
    private func underWay(
        perPart: Int = 10
    ) throws -> (cluster: TestCluster, leader: TestMember, away: TestMember, third: TestMember) {
        let (cluster, leader, away) = try cluster(rate: 5_000, perPart: perPart)
        let third = try #require(
            cluster.nodes.first { $0.id != leader.id && $0.id != away.id })
        for node in [leader, third] {
            #expect(node.store.appliedIndex == leader.store.appliedIndex)
            node.store.checkpointing.isDue = true
            node.turn()
            node.finishAll()
        }
        cluster.partitioned = []
        for _ in 0..<100 where (away.store.transfers.incoming?.sequence ?? 0) < 5 {
            cluster.advance(50)
        }
        #expect(away.store.transfers.incoming?.sequence ?? 0 >= 5)
        return (cluster, leader, away, third)
    }

    private func catchUp(_ cluster: TestCluster, _ away: TestMember, with leader: TestMember) {
        for _ in 0..<600 where away.store.appliedIndex < leader.store.appliedIndex {
            cluster.advance(50)
        }
        #expect(away.store.digest == leader.store.digest)
    }

    /// What came and was checked outlives the receiver's process. Of the parts that were confirmed the
    /// newest were not durable: the sender goes back to them.
    @Test func aReceiverThatIsStartedAgainGoesOnWhereItWas() throws {
        let (cluster, leader, away, _) = try underWay()
        let before = away.restoredParts
        let again = cluster.restart(away.id)
        catchUp(cluster, again, with: leader)
        #expect(leader.store.metrics.snapshotsResumed == 1)
        #expect(leader.store.metrics.snapshotsSent == 1)
        #expect(leader.store.metrics.snapshotsFailed == 0)
        #expect(again.abandoned == 0 && before >= 5)
        #expect(again.restoredParts == leader.partsOfLast - 3)
    }

    /// One that lost everything says so, in the middle of a transfer.
    @Test func aReceiverThatHasNothingLeftIsSentItFromTheStart() throws {
        let (cluster, leader, away, _) = try underWay()
        away.loseKept()
        let again = cluster.restart(away.id)
        catchUp(cluster, again, with: leader)
        #expect(leader.store.metrics.snapshotsSent == 1)
        #expect(leader.store.metrics.snapshotsFailed == 0)
    }

    @Test func aNewLeaderWithTheSameRecordsGoesOn() throws {
        let (cluster, leader, away, third) = try underWay()
        leader.sendRequest(.moveLeader, MoveLeaderRequest(targetID: third.id).encoded)
        catchUp(cluster, away, with: third)
        #expect(third.store.role == .leader)
        #expect(third.store.metrics.snapshotsResumed == 1)
        #expect(third.store.metrics.snapshotsRestarted == 0)
        #expect(away.notices.isEmpty && third.notices.isEmpty)
    }

    /// Of the same state, other bytes: they must not be mixed.
    @Test func aNewLeaderWithOtherRecordsBeginsAnewAndSaysSo() throws {
        let (cluster, leader, away, third) = try underWay()
        third.recordsPerPart = 7
        leader.sendRequest(.moveLeader, MoveLeaderRequest(targetID: third.id).encoded)
        catchUp(cluster, away, with: third)
        #expect(third.store.metrics.snapshotsResumed == 0)
        #expect(third.store.metrics.snapshotsRestarted == 1)
        #expect(third.notices.count == 1 && third.notices[0].contains("restarting"))
    }

    @Test func aNewLeaderWithANewerStateBeginsAnewAndTheReceiverSaysSo() throws {
        let (cluster, leader, away, third) = try underWay()
        leader.put("newer", "state")
        cluster.settle()
        third.store.checkpointing.isDue = true
        third.turn()
        third.finishAll()
        leader.sendRequest(.moveLeader, MoveLeaderRequest(targetID: third.id).encoded)
        catchUp(cluster, away, with: third)
        #expect(third.store.metrics.snapshotsResumed == 0)
        #expect(away.notices.count == 1 && away.notices[0].contains("restarting"))
    }

    /// Each try for want of room comes later than the one before, and one comes when there is room.
    @Test func aMemberWithoutRoomIsTriedMoreAndMoreSeldom() throws {
        let (cluster, leader, away) = try cluster()
        away.isFull = true
        cluster.partitioned = []
        for _ in 0..<1_300 { cluster.advance(50) }
        // After 1, 3, 7, 15, 31 and 63 s.
        #expect((6...8).contains(away.abandoned))
        #expect(leader.store.transfers.withoutRoom(at: leader.now) == [MemberID(away.id)])
        #expect(leader.store.metrics.snapshotsFailed == UInt64(away.abandoned))
        let status: StatusResponse = try leader.answer(.status, [])
        #expect(status.withoutRoom == ["m\(away.id)"])
        away.isFull = false
        for _ in 0..<1_400 where away.store.appliedIndex < leader.store.appliedIndex {
            cluster.advance(50)
        }
        #expect(away.store.digest == leader.store.digest)
        #expect(leader.store.transfers.withoutRoom(at: leader.now).isEmpty)
    }

    @Test func pausesForWantOfRoomHaveALimit() {
        var transfers = Transfers(next: 1, rate: 0)
        var now = Instant(nanoseconds: 5)
        var spans: [UInt64] = []
        for _ in 0..<9 {
            transfers.pause(MemberID(2), noRoom: true, at: now)
            let span = transfers.paused[0].until.since(now)
            spans.append(span.nanoseconds / 1_000_000_000)
            now = now + span
        }
        #expect(spans == [1, 2, 4, 8, 16, 32, 60, 60, 60])
        transfers.pause(MemberID(2), noRoom: false, at: now)
        #expect(transfers.paused[0].until.since(now) == Store::Limits.transferPause)
        #expect(transfers.withoutRoom(at: now).isEmpty)
    }

    @Test func unconfirmedPartsAreSentAgainMoreAndMoreSeldom() throws {
        let (cluster, leader, away) = try cluster(perPart: 10)
        cluster.partitioned = []
        for _ in 0..<20 where leader.store.transfers.outgoing.isEmpty { cluster.advance(20) }
        cluster.partitioned = [away.id]
        for node in cluster.nodes { node.finishAll() }
        var sent: [Int] = []
        for _ in 0..<200 {
            for node in cluster.nodes where node.id != away.id { node.advance(100) }
            sent.append(leader.outbox.filter { $0.to == away.id && $0.bytes.count > 500 }.count)
            cluster.settle()
        }
        // In 20 s, windows of four: after 0.5, 1.5, 3.5, 7.5 and 15.5 s.
        #expect(sent.reduce(0, +) <= 6 * Store::Limits.snapshotWindow)
    }

    @Test func aFullDiskLeavesTheMemberAsItWasAndIsTriedAgain() throws {
        let (cluster, leader, away) = try cluster()
        let before = (away.store.digest, away.store.appliedIndex)
        away.isFull = true
        cluster.partitioned = []
        for _ in 0..<60 { cluster.advance(50) }
        #expect(away.store.digest == before.0 && away.store.appliedIndex == before.1)
        // What came was given back each time, and tries are a pause apart.
        #expect((1...4).contains(away.abandoned))
        #expect(away.store.transfers.incoming == nil)
        away.isFull = false
        for _ in 0..<60 { cluster.advance(50) }
        #expect(away.store.digest == leader.store.digest)
    }

    @Test func theRateIsKept() throws {
        let (cluster, leader, away) = try cluster(rate: 2_000, perPart: 5)
        cluster.partitioned = []
        let start = cluster[1].now
        for _ in 0..<2000 where away.store.appliedIndex < leader.store.appliedIndex {
            cluster.advance(20)
        }
        let took = cluster[1].now.since(start)
        // Some 10 kB of records at 2 kB a second.
        #expect(took > .seconds(3) && took < .seconds(20))
        #expect(away.store.digest == leader.store.digest)
    }

    @Test func recordsThatWereAlteredOnTheirWayAreRefused() throws {
        let (cluster, leader, away) = try cluster(perPart: 10)
        cluster.partitioned = []
        for _ in 0..<20 where leader.store.transfers.outgoing.isEmpty { cluster.advance(20) }
        let chunk = SnapshotChunk(
            lastIndex: 1 << 30, lastTerm: 1 << 20, membership: MembershipMessage(clusterID: 7),
            transfer: 99, sequence: 0, last: false, records: [1, 2, 3], digest: 1, recordsHash: 4)
        let abandoned = away.abandoned
        away.store.received(chunk, from: MemberID(leader.id), term: leader.store.term)
        away.turn()
        away.finishAll()
        #expect(away.abandoned == abandoned + 1)
        for _ in 0..<60 { cluster.advance(50) }
        #expect(away.store.digest == leader.store.digest)
    }

    /// A chunk whose members cannot be begins nothing, and is no part of what comes in either.
    @Test func whatBeginsNothingIsNotMixedWithWhatComesIn() throws {
        let (cluster, leader, away) = try cluster(rate: 2_000, perPart: 5)
        cluster.partitioned = []
        for _ in 0..<400 where away.store.transfers.incoming?.sequence ?? 0 == 0 {
            cluster.advance(20)
        }
        let before = try #require(away.store.transfers.incoming)
        let chunk = SnapshotChunk(
            lastIndex: 1 << 30, lastTerm: 1 << 20,
            membership: MembershipMessage(
                clusterID: 7, members: [MemberMessage(id: 1), MemberMessage(id: 1)]),
            transfer: 99, sequence: 0, last: false, records: [1, 2, 3], digest: 1)
        away.store.received(chunk, from: MemberID(leader.id), term: leader.store.term)
        #expect(away.store.transfers.incoming?.id == before.id)
        #expect(away.store.effects.messages.isEmpty)
        for _ in 0..<2000 where away.store.appliedIndex < leader.store.appliedIndex {
            cluster.advance(20)
        }
        #expect(away.store.digest == leader.store.digest)
    }
}

@Suite struct PaceTests {
    @Test(arguments: [(1_000, 500, 500), (1, 3, 3_000), (1 << 40, 1, 0)])
    func piecesArePaidForByTime(rate: UInt64, bytes: Int, milliseconds: UInt64) {
        var pace = ByteRateLimiter(rate)
        let now = Instant(nanoseconds: 5)
        #expect(pace.allows(at: now))
        pace.spend(bytes, at: now)
        #expect(pace.due.since(now).nanoseconds / 1_000_000 == milliseconds)
        #expect(pace.allows(at: now + .milliseconds(milliseconds + 1)))
    }

    @Test func noRateIsNoLimit() {
        var pace = ByteRateLimiter(0)
        pace.spend(.max, at: .zero)
        #expect(pace.allows(at: .zero))
        var slow = ByteRateLimiter(1)
        slow.spend(.max, at: .zero)
        #expect(!slow.allows(at: .zero + .seconds(1_000_000)))
    }
}

@Suite struct MembershipTests {
    @Test func answersWhoIsAskedButDoesNotLead() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = other.sendRequest(.memberRemove, MemberRemoveRequest(id: 1).encoded)
        #expect(try other.code(stream) == .notLeader)
        let error = try other.last(stream, as: WireError.self)
        #expect(error.leaderID == leader.id && error.leaderAddress == "c\(leader.id)")
    }

    @Test func removesAndSaysSo() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: other.id).encoded)
        for _ in 0..<10 { cluster.advance(50) }
        #expect(leader.types(stream) == [.response])
        #expect(leader.store.members.map(\.id.rawValue).contains(other.id) == false)
    }

    /// Who joins reads of memberships in which it was not yet: it was not removed by them.
    @Test func nobodyIsRemovedWhoWasNotThere() {
        func membership(_ ids: [UInt64]) -> Membership {
            Membership(members: ids.map { Membership.Member(id: MemberID($0)) })
        }
        let joiner = TestMember(4, of: [1, 2, 3])
        joiner.store.administrationApplied(
            membership([1, 2]), after: membership([1, 2, 3]), at: LogIndex(rawValue: 1))
        #expect(!joiner.store.effects.removed)
        joiner.store.administrationApplied(
            membership([1, 2, 4]), after: membership([1, 2]), at: LogIndex(rawValue: 2))
        #expect(!joiner.store.effects.removed)
        joiner.store.administrationApplied(
            membership([1, 2]), after: membership([1, 2, 4]), at: LogIndex(rawValue: 3))
        #expect(joiner.store.effects.removed)
    }

    @Test func movesLeadership() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        let stream = leader.sendRequest(.moveLeader, MoveLeaderRequest(targetID: other.id).encoded)
        for _ in 0..<10 { cluster.advance(20) }
        #expect(other.store.role == .leader)
        #expect(leader.types(stream) == [.response])
    }

    @Test func readsOfAFollowerSeeWhatTheLeaderAcknowledged() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        leader.put("a", "1")
        cluster.settle()
        let stream = other.sendRequest(.range, RangeRequest(key: [97]).encoded)
        for _ in 0..<4 { cluster.advance(60) }
        let frame = try #require(other.frames(stream).last)
        let response = try RangeResponse(decoding: frame.body.span)
        #expect(response.kvs.first?.value == [49])
    }
}
