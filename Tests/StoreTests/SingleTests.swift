import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

@Suite struct WriteTests {
    @Test func isAnsweredOnlyWhenDurable() throws {
        let node = TestMember()
        node.becomeLeader()
        let stream = node.put("a", "1")
        #expect(node.frames(stream).isEmpty)
        #expect(node.logJobs.count == 1)
        node.advance(1)
        #expect(node.frames(stream).isEmpty)
        node.finishLogJob()
        #expect(node.types(stream) == [.response])
        let response = try node.last(stream, as: PutResponse.self)
        #expect(response.header?.revision == 2)
        #expect(response.header?.clusterID == 7)
        #expect(response.header?.memberID == 1)
    }

    /// The shell leaves out the turns of a store that is idle.
    @Test func whateverComesIsWorthATurn() {
        let node = TestMember()
        node.becomeLeader()
        let (now, put) = (node.now, PutRequest(key: [107]).encoded)
        let news: [(inout Store) -> Void] = [
            { $0.step(.tick, at: now) },
            { $0.probe(stream: 1, deadline: now + .seconds(1), at: now) },
            {
                $0.request(
                    connection: ClientConnectionID(rawValue: 1), stream: 99,
                    method: UInt32(Wire::Method.put.rawValue), deadline: nil, body: put.span,
                    at: now)
            },
        ]
        for tell in news {
            node.finishAll()
            #expect(node.store.isIdle)
            tell(&node.store)
            #expect(!node.store.isIdle)
            node.turn()
        }
    }

    @Test func oneGroupAtATime() {
        let node = TestMember()
        node.becomeLeader()
        let first = node.put("a", "1")
        let others = (0..<5).map { node.put("b\($0)", "x") }
        #expect(node.logJobs.count == 1)
        node.finishLogJob()
        #expect(node.types(first) == [.response])
        #expect(others.allSatisfy { node.frames($0).isEmpty })
        #expect(node.logJobs.count == 1)
        node.finishLogJob()
        #expect(others.allSatisfy { node.types($0) == [.response] })
    }

    @Test func waitsForALeader() {
        let node = TestMember()
        let stream = node.put("a", "1")
        #expect(node.frames(stream).isEmpty)
        node.becomeLeader()
        #expect(node.types(stream) == [.response])
    }

    @Test func isNotReadBeforeItCounts() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        let read = node.sendRequest(.range, RangeRequest(key: [97], serializable: true).encoded)
        let early = try node.last(read, as: RangeResponse.self)
        #expect(early.kvs.isEmpty)
        node.finishAll()
        #expect(try node.get("a") == "1")
        #expect(try node.get("a", serializable: false) == "1")
    }

    @Test func answersWhatWasReplaced() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        let response: PutResponse = try node.answer(
            .put, PutRequest(key: [97], value: [50], previous: true).encoded)
        #expect(response.previous?.value == [49])
        let deleted: DeleteRangeResponse = try node.answer(
            .deleteRange, DeleteRangeRequest(key: [97], previous: true).encoded)
        #expect(deleted.deleted == 1)
        #expect(deleted.previous.first?.value == [50])
        #expect(deleted.header?.revision == 4)
    }

    @Test func transactionsChoose() throws {
        let node = TestMember()
        node.becomeLeader()
        let compare = Compare(result: .equal, target: .version, key: [97], number: 0)
        let write = Wire::Operation(operation: .put(PutRequest(key: [97], value: [1])))
        let read = Wire::Operation(operation: .range(RangeRequest(key: [97])))
        let body = TxnRequest(compare: [compare], success: [write], failure: [read]).encoded
        let first: TxnResponse = try node.answer(.txn, body)
        let second: TxnResponse = try node.answer(.txn, body)
        #expect(first.succeeded && !second.succeeded)
        guard case .range(let range)? = second.responses.first?.response else {
            Issue.record("the failure path reads")
            return
        }
        #expect(range.kvs.first?.value == [1])
        #expect(second.header?.revision == 2)
    }

    @Test func readOnlyTransactionsCostNoEntry() throws {
        let node = TestMember()
        node.becomeLeader()
        let entries = node.applied.count
        let read = Wire::Operation(operation: .range(RangeRequest(key: [97])))
        let response: TxnResponse = try node.answer(.txn, TxnRequest(success: [read]).encoded)
        #expect(response.succeeded)
        #expect(node.applied.count == entries)
    }

    /// One compare and one put go a shorter way than two compares that say the same.
    @Test func theShortWayOfATransactionLeadsToTheSame() throws {
        let (short, long) = (TestMember(), TestMember())
        var generator = SeededGenerator(seed: 5, name: "swaps")
        for node in [short, long] { node.becomeLeader() }
        var refused = 0
        for number in 0..<2_000 {
            func key() -> [UInt8] {
                generator.below(50) == 0
                    ? Array(repeating: 97, count: Int(generator.below(2)) * 5_000)
                    : [97 + UInt8(generator.below(4))]
            }
            let compare = Wire::Compare(
                result: CompareResult(rawValue: Int32(generator.below(5))),
                target: CompareTarget(rawValue: Int32(generator.below(6))), key: key(),
                number: Int64(generator.below(4) == 0 ? UInt64(number) : generator.below(3)))
            let put = PutRequest(
                key: key(), value: generator.below(4) == 0 ? [] : [1, 2],
                lease: generator.below(20) == 0 ? 9 : 0, previous: generator.below(2) == 0,
                ignoreValue: generator.below(5) == 0, ignoreLease: generator.below(5) == 0)
            let success = [Wire::Operation(operation: .put(put))]
            let answers = [(short, [compare]), (long, [compare, compare])].map { node, compares in
                let stream = node.sendRequest(
                    .txn, TxnRequest(compare: compares, success: success).encoded)
                node.finishAll()
                return node.frames(stream).map { ($0.type == .error, $0.body) }.last!
            }
            #expect(answers[0].0 == answers[1].0 && answers[0].1.count == answers[1].1.count)
            #expect(answers[0].1 == answers[1].1, "\(compare) \(put)")
            refused += answers[0].0 ? 1 : 0
            #expect(short.store.digest == long.store.digest)
        }
        #expect(short.store.revision.rawValue > 200 && refused > 200)
    }
}

@Suite struct TurnTests {
    /// Nobody waits for the answers to those who came at the same time.
    @Test func largeAnswersShareTurns() {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<4 {
            node.put("k\(number)", String(repeating: "x", count: 200_000))
            node.finishAll()
        }
        let streams = [UInt32](100..<104)
        for (number, stream) in streams.enumerated() {
            node.store.request(
                connection: ClientConnectionID(rawValue: 1), stream: stream,
                method: UInt32(bitPattern: Method.range.rawValue), deadline: nil,
                body: RangeRequest(key: Array("k\(number)".utf8)).encoded.span, at: node.now)
        }
        var answered: [Int] = []
        repeat {
            node.endTurn()
            answered.append(streams.count { !node.frames($0).isEmpty })
        } while node.store.wantsTurn
        #expect(answered == [2, 4])
    }

    @Test func whatRestsGoesIntoTheTables() {
        let node = TestMember(settings: Store::Settings(checkpointBytes: 60_000))
        node.becomeLeader()
        for number in 0..<4 {
            node.put("k\(number)", String(repeating: "x", count: 1_000))
            for _ in 0..<6 { node.advance(100) }
            node.finishAll()
        }
        #expect(node.checkpoints == 0)
        for _ in 0..<40 {
            node.advance(100)
            node.finishAll()
        }
        #expect(node.checkpoints == 1 && node.store.mvcc.overlayBytes == 0)
    }
}

@Suite struct DeadlineTests {
    @Test func ofAWriteLeavesTheOutcomeOpen() throws {
        let node = TestMember()
        node.becomeLeader()
        let stream = node.sendRequest(.put, PutRequest(key: [97], value: [49]).encoded, within: 20)
        node.advance(30)
        #expect(try node.code(stream) == .deadlineExceeded)
        node.finishAll()
        #expect(node.types(stream) == [.error])
        #expect(try node.get("a") == "1")
    }

    @Test func ofAReadWithoutALeader() throws {
        let cluster = TestCluster(3)
        let stream = cluster[1].sendRequest(.range, RangeRequest(key: [97]).encoded, within: 20)
        cluster[1].advance(30)
        #expect(try cluster[1].code(stream) == .noLeader)
    }

    @Test func everyWriteHasOne() throws {
        let node = TestMember(settings: .init(proposalTimeout: .milliseconds(40)))
        node.becomeLeader()
        let stream = node.put("a", "1")
        node.advance(39)
        #expect(node.frames(stream).isEmpty)
        node.advance(1)
        #expect(try node.code(stream) == .deadlineExceeded)
    }
}

@Suite struct LeaseTests {
    @Test func endsWithItsKeysAndNotBefore() throws {
        let node = TestMember()
        node.becomeLeader()
        let _: LeaseGrantResponse = try node.answer(
            .leaseGrant, LeaseGrantRequest(ttl: 2, id: 5).encoded)
        node.put("a", "1", lease: 5)
        node.finishAll()
        node.advance(1_900)
        node.finishAll()
        #expect(try node.get("a") == "1")
        // Leases end together, in steps.
        node.advance(100 + MVCC::Limits.leaseTick.nanoseconds / 1_000_000 + 1)
        node.finishAll()
        #expect(try node.get("a") == nil)
        let list: LeaseListResponse = try node.answer(.leaseList, LeaseListRequest().encoded)
        #expect(list.ids.isEmpty)
    }

    @Test func isKeptAlive() throws {
        let node = TestMember()
        node.becomeLeader()
        let _: LeaseGrantResponse = try node.answer(
            .leaseGrant, LeaseGrantRequest(ttl: 2, id: 5).encoded)
        for _ in 0..<4 {
            node.advance(1_500)
            let kept: LeaseKeepAliveResponse = try node.answer(
                .leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
            #expect(kept.ttl == 2)
        }
        node.advance(500)
        let life: LeaseTimeToLiveResponse = try node.answer(
            .leaseTimeToLive, LeaseTimeToLiveRequest(id: 5).encoded)
        #expect(life.ttl >= 1 && life.ttl <= 2)
        #expect(life.grantedTtl == 2)
    }

    @Test func isChosenByTheStore() throws {
        let node = TestMember()
        node.becomeLeader()
        let grant: LeaseGrantResponse = try node.answer(
            .leaseGrant, LeaseGrantRequest(ttl: 2).encoded)
        #expect(grant.id > 0)
    }

    @Test func isRevoked() throws {
        let node = TestMember()
        node.becomeLeader()
        let _: LeaseGrantResponse = try node.answer(
            .leaseGrant, LeaseGrantRequest(ttl: 2, id: 5).encoded)
        node.put("a", "1", lease: 5)
        let revoked: LeaseRevokeResponse = try node.answer(
            .leaseRevoke, LeaseRevokeRequest(id: 5).encoded)
        #expect(revoked.header?.revision == 3)
        #expect(try node.get("a") == nil)
    }
}

@Suite struct RefusalTests {
    struct Case: CustomTestStringConvertible {
        var method: Wire::Method
        var body: [UInt8]
        var code: ErrorCode
        var testDescription: String { "\(method) → \(code)" }
    }

    static let cases: [Case] = [
        Case(method: .put, body: PutRequest(value: [1]).encoded, code: .keyEmpty),
        Case(
            method: .put,
            body: PutRequest(key: [UInt8](repeating: 1, count: MVCC::Limits.key + 1)).encoded,
            code: .keyTooLong),
        Case(
            method: .put,
            body: PutRequest(key: [1], value: [UInt8](repeating: 1, count: MVCC::Limits.value + 1))
                .encoded, code: .valueTooLarge),
        Case(
            method: .txn, body: [UInt8](repeating: 1, count: Store::Limits.request + 1),
            code: .invalidArgument),
        Case(method: .put, body: [0xFF, 0xFF], code: .badMessage),
        Case(method: .txn, body: [0x0A, 0x7F], code: .badMessage),
        Case(method: .put, body: PutRequest(key: [1], lease: 9).encoded, code: .leaseNotFound),
        Case(
            method: .put, body: PutRequest(key: [1], ignoreValue: true).encoded, code: .keyNotFound),
        Case(
            method: .put, body: PutRequest(key: [1], value: [1], ignoreValue: true).encoded,
            code: .invalidArgument),
        Case(
            method: .range, body: RangeRequest(key: [1], revision: 9).encoded, code: .futureRevision
        ),
        Case(
            method: .range, body: RangeRequest(key: [1], limit: -1).encoded, code: .invalidArgument),
        Case(
            method: .range, body: RangeRequest(key: [1], revision: -1).encoded,
            code: .invalidArgument),
        Case(method: .range, body: RangeRequest().encoded, code: .keyEmpty),
        Case(
            method: .range, body: RangeRequest(key: [5], rangeEnd: [4]).encoded,
            code: .invalidArgument),
        Case(
            method: .deleteRange, body: DeleteRangeRequest(key: [5], rangeEnd: [5]).encoded,
            code: .invalidArgument),
        Case(method: .compact, body: CompactRequest(revision: 9).encoded, code: .futureRevision),
        Case(method: .compact, body: CompactRequest(revision: 0).encoded, code: .invalidArgument),
        Case(method: .leaseGrant, body: LeaseGrantRequest(ttl: 0).encoded, code: .invalidArgument),
        Case(
            method: .leaseGrant, body: LeaseGrantRequest(ttl: 1, id: -1).encoded,
            code: .invalidArgument),
        Case(method: .leaseRevoke, body: LeaseRevokeRequest(id: 9).encoded, code: .leaseNotFound),
        Case(
            method: .leaseKeepAlive, body: LeaseKeepAliveRequest(id: 9).encoded,
            code: .leaseNotFound),
        Case(
            method: .leaseTimeToLive, body: LeaseTimeToLiveRequest(id: 9).encoded,
            code: .leaseNotFound),
        Case(
            method: .txn,
            body: TxnRequest(
                success: [
                    Wire::Operation(operation: .put(PutRequest(key: [1]))),
                    Wire::Operation(operation: .put(PutRequest(key: [1]))),
                ]
            ).encoded, code: .duplicateKey),
        Case(
            method: .txn,
            body: TxnRequest(
                success: (0...128).map {
                    Wire::Operation(operation: .put(PutRequest(key: [UInt8($0)])))
                }
            ).encoded, code: .tooManyOperations),
        Case(
            method: .watch, body: WatchRequest(key: [1], startRevision: -1).encoded,
            code: .invalidArgument),
        Case(
            method: .memberRemove, body: MemberRemoveRequest(id: 9).encoded, code: .memberNotFound),
        Case(method: .memberAdd, body: MemberAddRequest().encoded, code: .invalidArgument),
        Case(
            method: .memberAdd, body: MemberAddRequest(name: "m1", peerAddress: "x").encoded,
            code: .memberExists),
        Case(
            method: .moveLeader, body: MoveLeaderRequest(targetID: 9).encoded, code: .memberNotFound
        ),
        Case(method: .peer, body: [], code: .unknownMethod),
        Case(method: .unrecognized(999), body: [], code: .unknownMethod),
    ]

    @Test(arguments: cases) func hasItsCodeAndOneLine(_ test: Case) throws {
        let node = TestMember()
        node.becomeLeader()
        let stream = node.sendRequest(test.method, test.body)
        node.finishAll()
        #expect(try node.code(stream) == test.code)
        let error = try node.last(stream, as: WireError.self)
        #expect(!error.message.isEmpty && !error.message.contains("\n"))
        #expect(node.store.revision == Revision(rawValue: 1))
    }

    @Test func ofCompactedRevisionsTellsTheOldest() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<5 { node.put("a", "\(number)") }
        let _: CompactResponse = try node.answer(.compact, CompactRequest(revision: 4).encoded)
        let read = node.sendRequest(.range, RangeRequest(key: [97], revision: 3).encoded)
        node.finishAll()
        #expect(try node.code(read) == .compacted)
        let error = try node.last(read, as: WireError.self)
        #expect(error.revision == 4)
        let watch = node.sendRequest(.watch, WatchRequest(key: [97], startRevision: 3).encoded)
        #expect(try node.code(watch) == .compacted)
    }

    @Test func ofWritesWhenTooManyBytesWait() throws {
        let node = TestMember()
        let value = [UInt8](repeating: 1, count: MVCC::Limits.value)
        let body = PutRequest(key: [97], value: value).encoded
        let count = Store::Limits.waitingBytes / value.count
        let streams = (0...count).map { _ in node.sendRequest(.put, body) }
        // The only connection has all that writes may fill, in requests that fit into it as a whole.
        let room = Store::Limits.waitingBytes * Store::Limits.writeShare / 100 / body.count
        #expect(room == 51)
        #expect(streams.prefix(room).allSatisfy { node.frames($0).isEmpty })
        for stream in streams.dropFirst(room) {
            #expect(try node.code(stream) == .overloaded)
        }
        let error = try node.last(streams[count], as: WireError.self)
        #expect(error.retryAfterMs > 0)
    }

    @Test func ofReadsWhenTooManyWait() throws {
        let cluster = TestCluster(3)
        let body = RangeRequest(key: [97]).encoded
        for stream in 1...UInt32(Store::Limits.waitingReads) {
            cluster[1].store.request(
                connection: ClientConnectionID(rawValue: 1), stream: stream, method: 2,
                deadline: nil,
                body: body.span, at: cluster[1].now)
        }
        cluster[1].open(2)
        let late = cluster[1].sendRequest(.range, body, session: 2)
        let frame = try #require(cluster[1].frames(late).last { $0.session == 2 })
        let error = try WireError(decoding: frame.body.span)
        #expect(error.code == .overloaded)
    }
}

@Suite struct StatusTests {
    @Test func tellsHowThingsStand() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        node.finishAll()
        let status: StatusResponse = try node.answer(.status, StatusRequest().encoded)
        #expect(status.role == .leader && status.leaderID == 1)
        #expect(status.name == "m1" && status.version == "1.2.3")
        #expect(status.keys == 1)
        #expect(status.appliedIndex == status.commitIndex)
        #expect(status.digest == node.store.digest)
    }

    @Test func listsMembers() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let list: MemberListResponse = try leader.answer(.memberList, MemberListRequest().encoded)
        #expect(list.members.map(\.id) == [1, 2, 3])
        #expect(list.leaderID == leader.id)
        #expect(list.members.allSatisfy { $0.reachable })
    }
}
