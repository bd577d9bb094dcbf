import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

/// Members that hold different data find out, and the one that is wrong is mended.
@Suite struct DigestTests {
    private let settings = Store::Settings(
        trailingLogBytes: 0, digestEntries: 10, digestInterval: .seconds(5))

    /// Changes the state of one member alone, as a fault in its memory would.
    private func spoil(_ node: TestMember, _ value: String = "spoilt") {
        node.store.mvcc.setRecord(.facts, Array("odd".utf8).span, Array(value.utf8))
    }

    private func write(_ cluster: TestCluster, _ leader: TestMember, _ count: Int) {
        for number in 0..<count {
            leader.put("k\(number)", "v\(number)")
            cluster.settle()
        }
    }

    private func pass(_ cluster: TestCluster, seconds: Int) {
        for _ in 0..<seconds * 20 { cluster.advance(50) }
    }

    @Test func equalMembersRaiseNoAlarm() {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        write(cluster, leader, 25)
        pass(cluster, seconds: 1)
        let notes = cluster.nodes.map(\.store.digests.notes)
        #expect(notes[0].count >= 2)
        #expect(notes.allSatisfy { $0 == notes[0] })
        #expect(leader.store.alarms.isEmpty && leader.store.digests.round == nil)
    }

    @Test func aMarkIsPutAfterSomeTimeOnlyWhenThereIsTraffic() {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        pass(cluster, seconds: 12)
        let applied = leader.store.appliedIndex
        pass(cluster, seconds: 20)
        #expect(leader.store.appliedIndex == applied)
        write(cluster, leader, 1)
        pass(cluster, seconds: 6)
        #expect(leader.store.appliedIndex.rawValue == applied.rawValue + 2)
    }

    @Test func whoDiffersFromTheMajorityIsMendedByASnapshot() throws {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        let odd = try #require(cluster.nodes.first { $0.id != leader.id })
        write(cluster, leader, 5)
        spoil(odd)
        write(cluster, leader, 12)
        #expect(odd.store.health == .suspect)
        #expect(leader.store.alarms.map(\.member) == [odd.id])
        #expect(leader.store.alarms.map(\.kind) == [.corrupt])
        let asked = odd.sendRequest(.range, RangeRequest(key: [107], serializable: true).encoded)
        #expect(try odd.code(asked) == .noLeader)
        write(cluster, leader, 3)
        pass(cluster, seconds: 8)
        #expect(odd.store.health == .sound)
        #expect(odd.store.digest == leader.store.digest)
        #expect(odd.store.appliedIndex == leader.store.appliedIndex)
        #expect(cluster.nodes.allSatisfy { $0.store.alarms.isEmpty })
        #expect(try odd.get("k11") == "v11")
    }

    @Test func aLeaderThatDiffersHandsOverAndIsMended() throws {
        let cluster = TestCluster(3, settings: settings)
        let odd = cluster.elect()
        write(cluster, odd, 5)
        spoil(odd)
        write(cluster, odd, 12)
        let leader = cluster.elect()
        #expect(leader.id != odd.id && odd.store.health == .suspect)
        pass(cluster, seconds: 10)
        #expect(odd.store.health == .sound && odd.store.digest == leader.store.digest)
        #expect(leader.store.alarms.isEmpty)
    }

    @Test func withoutAMajorityNobodyIsTrustedToMendAnother() throws {
        let cluster = TestCluster(2, settings: settings)
        let leader = cluster.elect()
        write(cluster, leader, 5)
        spoil(cluster.nodes[1])
        write(cluster, leader, 12)
        pass(cluster, seconds: 12)
        #expect(leader.store.alarms.map(\.member) == [0])
        #expect(cluster.nodes.allSatisfy { $0.store.health == .sound })
    }

    @Test func silenceForLongIsAnAlarmAndGoesWithTheSilence() throws {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        let away = try #require(cluster.nodes.first { $0.id != leader.id })
        cluster.partitioned = [away.id]
        for _ in 0..<64 {
            write(cluster, leader, 1)
            for _ in 0..<50 { cluster.advance(200) }
        }
        #expect(leader.store.alarms.map(\.kind) == [.digestUnchecked])
        #expect(leader.store.alarms.map(\.member) == [away.id])
        cluster.partitioned = []
        pass(cluster, seconds: 2)
        write(cluster, leader, 11)
        pass(cluster, seconds: 12)
        #expect(leader.store.alarms.isEmpty)
    }

    @Test func aReportThatGotLostIsAskedForAgain() throws {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        write(cluster, leader, 9)
        leader.put("last", "x")
        for _ in 0..<6 {
            for node in cluster.nodes { node.finishAll() }
            cluster.deliver()
            for node in cluster.nodes where node.id != leader.id {
                node.outbox.removeAll { letter in
                    let message = try? PeerMessage(decoding: letter.bytes.span)
                    if case .digestReport? = message?.body { return true }
                    return false
                }
            }
        }
        pass(cluster, seconds: 3)
        #expect(!leader.store.digests.notes.isEmpty)
        #expect(leader.store.digests.round == nil && leader.store.alarms.isEmpty)
    }

    /// The alarm outlives the damage for a while. Who starts again meanwhile does not doubt the state that
    /// came from the others: two of three that did could elect nobody.
    @Test func aFreshStateIsBelievedThoughTheAlarmStands() throws {
        let cluster = TestCluster(3, settings: .init(trailingLogBytes: 0))
        let leader = cluster.elect()
        let odd = try #require(cluster.nodes.first { $0.id != leader.id })
        leader.put("a", "1")
        cluster.settle()
        odd.step(.stateDamaged("a record of the state"))
        // No further than to the moment at which it has the new state.
        for _ in 0..<2_000 where odd.store.health != .sound {
            for node in cluster.nodes {
                node.advance(10)
                node.finishAll()
            }
            cluster.deliver()
        }
        #expect(odd.store.health == .sound)
        #expect(odd.store.alarms.map(\.member) == [odd.id])
        #expect(odd.restarted(.init()).store.health == .sound)
    }

    @Test func aSingleMemberIsNeverDoubted() {
        let node = TestMember()
        node.becomeLeader()
        node.store.markStateCorrupt(since: 1)
        #expect(node.store.health == .sound)
    }

    /// Any digests, any silences: who is told to differ does, and a majority stands behind it.
    @Test(arguments: UInt64(1)...50) func verdictsNeedAMajority(seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "verdict")
        let voters = (1...(1 + generator.below(7))).map { MemberID($0) }
        var reports: [Digests.Report] = []
        for member in voters + [MemberID(99)] where generator.below(4) > 0 {
            reports.append(.init(member: member, digest: generator.below(3)))
        }
        let verdict = DigestVerdict(reports, voters: voters)
        for report in reports {
            let (member, digest) = (report.member, report.digest)
            let backers = reports.count { $0.digest == digest && voters.contains($0.member) }
            switch verdict.of(member) {
            case .agrees: #expect(backers > voters.count / 2)
            case .differs:
                #expect(backers <= voters.count / 2)
                #expect(
                    reports.count { $0.digest == verdict.majority && voters.contains($0.member) }
                        > voters.count / 2)
            case .unknown: #expect(verdict.majority == nil)
            }
        }
        #expect(verdict.of(MemberID(98)) == .unknown)
    }
}

@Suite struct DigestCallTests {
    @Test func isEqualOnMembersAtARevisionWhateverCameLater() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        for number in 0..<50 { leader.put("k\(number)", String(repeating: "x", count: 20_000)) }
        cluster.settle()
        cluster.advance(60)
        let revision = leader.store.revision.rawValue
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        leader.put("later", "y")
        cluster.settle()
        var answers: [DigestResponse] = []
        for node in [leader, other] {
            let stream: UInt32 = 7_000
            node.store.request(
                connection: ClientConnectionID(rawValue: 1), stream: stream,
                method: UInt32(bitPattern: Wire::Method.digest.rawValue), deadline: nil,
                body: DigestRequest(keys: true, revision: revision).encoded.span, at: node.now)
            node.endTurn()
            #expect(node.types(stream) == [] && node.store.wantsTurn)
            node.turn()
            answers.append(try node.last(stream))
        }
        #expect(answers[0].keys == 50 && answers[0].keysDigest == answers[1].keysDigest)
        #expect(answers[0].keysDigest != 0 && answers[0].revision == revision)
    }

    @Test func saysWhatItCannotDo() throws {
        let node = TestMember()
        node.becomeLeader()
        var stream = node.sendRequest(.digest, DigestRequest(keys: true, revision: 99).encoded)
        node.turn()
        #expect(try node.code(stream) == .futureRevision)
        stream = node.sendRequest(.digest, DigestRequest(keys: true, revision: -1).encoded)
        #expect(try node.code(stream) == .invalidArgument)
    }

    @Test func onlySoManyAtOneTime() throws {
        let node = TestMember()
        node.becomeLeader()
        for _ in 0..<30 {
            node.put(
                "k\(node.store.revision.rawValue)", "\(String(repeating: "x", count: 60_000))")
            node.finishAll()
        }
        var last: UInt32 = 0
        for _ in 0...Store::Limits.digestWalks {
            last += 1
            node.store.request(
                connection: ClientConnectionID(rawValue: 1), stream: 1000 + last, method: 129,
                deadline: nil,
                body: DigestRequest(keys: true).encoded.span, at: node.now)
        }
        for _ in 0..<10 { node.turn() }
        #expect(try node.code(1000 + last) == .overloaded)
        #expect(node.types(1001) == [.response])
    }
}

@Suite struct AlarmTests {
    @Test func areListedAndClearedByCall() throws {
        let node = TestMember()
        node.becomeLeader()
        node.store.raise(.disk, 1, "full")
        node.turn()
        node.finishAll()
        var answer: AlarmsResponse = try node.answer(.alarms, AlarmsRequest().encoded)
        #expect(answer.alarms.map(\.words) == ["full"] && answer.alarms[0].index > 0)
        answer = try node.answer(
            .alarms, AlarmsRequest(action: .clear, kind: .disk, member: 1).encoded)
        #expect(answer.alarms.isEmpty && node.store.alarms.isEmpty)
        let stream = node.sendRequest(.alarms, AlarmsRequest(action: .clear).encoded)
        #expect(try node.code(stream) == .invalidArgument)
    }

    @Test func keepTheirAgeWhenTheirWordsChange() {
        var store = TestMember().store
        store.changeAlarm(AlarmRecord.command(raise: true, .corrupt, 9, "one").span)
        let since = store.alarms[0].since
        store.mvcc.begin(clusterTime: Instant(nanoseconds: 5_000_000_000))
        store.changeAlarm(AlarmRecord.command(raise: true, .corrupt, 9, "two").span)
        #expect(store.alarms.map(\.words) == ["two"] && store.alarms[0].since == since)
    }

    @Test func haveLimits() {
        let node = TestMember()
        node.becomeLeader()
        node.store.raise(.corrupt, 5, String(repeating: "w", count: 2 * Store::Limits.alarmWords))
        node.turn()
        node.finishAll()
        #expect(node.store.alarms[0].words.utf8.count == Store::Limits.alarmWords)
        for member in 0..<UInt64(Store::Limits.alarms) {
            node.store.changeAlarm(AlarmRecord.command(raise: true, .disk, member, "w").span)
        }
        let count = node.store.alarms.count
        node.store.raise(.disk, 1 << 40, "one more")
        node.turn()
        node.finishAll()
        #expect(node.store.alarms.count == count)
    }

    /// Bodies that no leader writes change nothing that cannot be read back.
    @Test(arguments: UInt64(1)...20) func anyCommandIsTakenWithoutHarm(seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "alarm")
        var store = TestMember().store
        for _ in 0..<50 {
            let body = (0..<generator.below(40)).map { _ in UInt8(generator.below(3)) }
            store.changeAlarm(body.span)
        }
        for alarm in store.alarms { #expect(store.alarm(alarm.kind, alarm.member) == alarm) }
    }

    @Test func aMemberRemembersItsDigestAtSoManyMarks() {
        var digests = Digests(applied: 0)
        for index in 1...UInt64(Store::Limits.digestNotes + 3) { digests.note(index, index) }
        #expect(digests.notes.count == Store::Limits.digestNotes)
        #expect(digests.note(at: 3) == nil && digests.note(at: 4)?.digest == 4)
    }
}
