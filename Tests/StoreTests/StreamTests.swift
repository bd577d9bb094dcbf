import Base
import MVCC
import Testing
import Wire

@testable import Store

@Suite struct WatchTests {
    private func answers(_ node: TestMember, _ stream: UInt32) throws -> [WatchResponse] {
        try node.frames(stream).filter { $0.type == .stream }.map {
            try WatchResponse(decoding: $0.body.span)
        }
    }

    private func revisions(_ node: TestMember, _ stream: UInt32) throws -> [Int64] {
        try answers(node, stream).flatMap(\.events).map { $0.kv?.modRevision ?? 0 }
    }

    @Test func isToldOnlyWhatIsDurable() throws {
        let node = TestMember()
        node.becomeLeader()
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded)
        #expect(try answers(node, watch).map(\.created) == [true])
        node.put("a", "1")
        #expect(try answers(node, watch).count == 1)
        node.finishAll()
        let told = try answers(node, watch)
        #expect(told.count == 2)
        #expect(told[1].events.map { $0.kv?.value } == [[49]])
        #expect(told[1].header?.revision == 2)
    }

    @Test func beginsWhereItIsTold() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<10 { node.put("a", "\(number)") }
        node.finishAll()
        let watch = node.sendRequest(.watch, WatchRequest(key: [97], startRevision: 5).encoded)
        node.put("a", "x")
        node.put("b", "x")
        node.finishAll()
        #expect(try revisions(node, watch) == Array(5...12))
    }

    @Test func waitsForCreditAndGoesOnWithoutGaps() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 600, connectionCredit: 1 << 20)
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        for number in 0..<40 {
            node.put("a", "value number \(number)")
            node.finishAll()
        }
        let sent = node.frames(watch).reduce(0) { $0 + $1.body.count }
        #expect(sent <= 600)
        #expect(try revisions(node, watch).count < 40)
        for _ in 0..<40 { node.credit(watch, 300, session: 2) }
        #expect(try revisions(node, watch) == Array(2...41))
        let all = node.frames(watch).reduce(0) { $0 + $1.body.count }
        #expect(all <= 600 + 40 * 300)
    }

    @Test func sharesTheConnectionsCredit() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 1 << 20, connectionCredit: 400)
        let first = node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        let second = node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        for number in 0..<20 {
            node.put("a", "\(number)")
            node.finishAll()
        }
        let sent = (node.frames(first) + node.frames(second)).reduce(0) { $0 + $1.body.count }
        #expect(sent <= 400)
        for _ in 0..<40 { node.credit(0, 400, session: 2) }
        #expect(try revisions(node, first) == Array(2...21))
        #expect(try revisions(node, second) == Array(2...21))
    }

    /// Pairs of stream and connection credit, either of which may be the narrow one.
    @Test(arguments: [(500, 1 << 20), (1 << 20, 500), (500, 500)])
    func splitsARevisionOnlyWhenItMust(streamCredit: Int, connectionCredit: Int) throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: streamCredit, connectionCredit: connectionCredit)
        let watch = node.sendRequest(
            .watch, WatchRequest(key: [0], rangeEnd: [0]).encoded, session: 2)
        let puts = (0..<20).map { number in
            Wire::Operation(
                operation: .put(
                    PutRequest(key: [UInt8(number + 1)], value: [UInt8](repeating: 1, count: 40))))
        }
        let _: TxnResponse = try node.answer(.txn, TxnRequest(success: puts).encoded)
        // What came is paid back, until nothing comes any more.
        var paid = 0
        while paid < node.frames(watch).count {
            let size = node.frames(watch)[paid].body.count
            #expect(size <= 500)
            node.credit(0, size, session: 2)
            node.credit(watch, size, session: 2)
            paid += 1
        }
        let told = try answers(node, watch)
        #expect(told.flatMap(\.events).map { $0.kv?.key.first ?? 0 } == Array(1...20))
        let parts = told.filter { !$0.events.isEmpty }
        #expect(parts.count > 1)
        #expect(parts.dropLast().allSatisfy { $0.fragment })
        #expect(parts.last?.fragment == false)
    }

    @Test func beginsAfterTheRevisionThatItsFirstAnswerTells() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        // The request comes before the write counts, in the same turn.
        node.store.request(
            connection: ClientConnectionID(rawValue: 1), stream: 900,
            method: UInt32(bitPattern: Wire::Method.watch.rawValue), deadline: nil,
            body: WatchRequest(key: [97]).encoded.span, at: node.now)
        node.finishLogJob()
        let told = try answers(node, 900)
        #expect(told.first?.created == true)
        #expect(told.first?.header?.revision == 1)
        #expect(told.dropFirst().flatMap(\.events).map { $0.kv?.modRevision } == [2])
    }

    @Test func marksProgress() throws {
        let node = TestMember(settings: .init(progressInterval: .milliseconds(100)))
        node.becomeLeader()
        let watch = node.sendRequest(.watch, WatchRequest(key: [97], progress: true).encoded)
        node.put("b", "1")
        node.finishAll()
        node.advance(150)
        node.advance(150)
        let told = try answers(node, watch)
        #expect(told.last?.events.isEmpty == true)
        #expect(told.last?.header?.revision == 2)
    }

    /// Every kind of filter, live and from history.
    @Test func isToldOnlyWhatItWants() throws {
        let node = TestMember()
        node.becomeLeader()
        let all = WatchRequest(key: [0], rangeEnd: [0], startRevision: 2, previous: true)
        var requests = [all, all, all, all, all]
        requests[0].noPut = true
        requests[1].noDelete = true
        requests[2].keysOnly = true
        requests[3].glob = Array("a/*".utf8)
        requests[4].glob = Array("a/**".utf8)
        requests[4].previous = false
        let live = requests.map { node.sendRequest(.watch, $0.encoded) }
        for key in ["a/1", "b/1", "a/1/2", "a/1"] { node.put(key, "value of \(key)") }
        node.finishAll()
        node.sendRequest(.deleteRange, DeleteRangeRequest(key: Array("a/1".utf8)).encoded)
        node.finishAll()
        let late = requests.map { node.sendRequest(.watch, $0.encoded) }
        let expected: [[Int64]] = [[6], [2, 3, 4, 5], [2, 3, 4, 5, 6], [2, 5, 6], [2, 4, 5, 6]]
        for watches in [live, late] {
            for (watch, revisions) in zip(watches, expected) {
                #expect(try self.revisions(node, watch) == revisions)
            }
            let bare = try answers(node, watches[2]).flatMap(\.events)
            #expect(bare.allSatisfy { $0.kv?.value == [] && $0.previous?.value ?? [] == [] })
            #expect(bare.last?.previous?.modRevision == 5)
            let full = try answers(node, watches[3]).flatMap(\.events)
            #expect(full.last?.previous?.value == Array("value of a/1".utf8))
            #expect(try answers(node, watches[4]).flatMap(\.events).last?.previous == nil)
        }
    }

    @Test func refusesWhatIsNoFilter() throws {
        let node = TestMember()
        node.becomeLeader()
        let bad = [
            WatchRequest(key: [97], glob: Array("[".utf8)),
            WatchRequest(key: [97], progress: true, progressIntervalMs: 99),
        ]
        for request in bad {
            #expect(try node.code(node.sendRequest(.watch, request.encoded)) == .invalidArgument)
        }
    }

    /// Many who are told the same get the same bytes, which stand in the effects once.
    @Test func sharesWhatManyAreTold() throws {
        let node = TestMember()
        node.becomeLeader()
        let same = (0..<50).map { _ in node.sendRequest(.watch, WatchRequest(key: [97]).encoded) }
        let wide = (0..<50).map { _ in
            node.sendRequest(.watch, WatchRequest(key: [0], rangeEnd: [0]).encoded)
        }
        for (key, value) in [("a", "1"), ("b", "2"), ("a", "3")] {
            node.store.request(
                connection: ClientConnectionID(rawValue: 1), stream: UInt32(5_000) + UInt32(value)!,
                method: UInt32(bitPattern: Wire::Method.put.rawValue), deadline: nil,
                body: PutRequest(key: Array(key.utf8), value: Array(value.utf8)).encoded.span,
                at: node.now)
        }
        node.turn()
        node.finishAll()
        for watch in same { #expect(try revisions(node, watch) == [2, 4]) }
        for watch in wide { #expect(try revisions(node, watch) == [2, 3, 4]) }
    }

    /// Each connection is told its share in a turn, which follows its window.
    @Test func manyOfOneConnectionTakeTurns() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 1 << 20, connectionCredit: 64 * 300)
        let watches = (0..<12).map { _ in
            node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        }
        node.isHurried = true
        for number in 0..<10 {
            node.put("a", "value \(number)")
            node.finishAll()
        }
        #expect(node.store.watches.pendingCount > 0)
        let early = try watches.map { try revisions(node, $0) }
        #expect(early.contains { $0.count < 10 })
        node.isHurried = false
        node.turn()
        for (watch, early) in zip(watches, early) {
            #expect(early == Array(2..<2 + Int64(early.count)))
            #expect(try revisions(node, watch) == Array(2...11))
        }
        #expect(node.store.watches.pendingCount == 0)
    }

    @Test func readsHistoryWhenTooMuchIsPinnedUp() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 1 << 30, connectionCredit: 1 << 30)
        let watches = (0..<16).map { _ in
            node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        }
        node.isHurried = true
        var behind = 0
        for _ in 0..<16 {
            node.put("a", String(repeating: "v", count: 300_000))
            node.finishAll()
            behind = max(behind, node.store.watches.cursorCount)
        }
        #expect(behind > 0)
        node.isHurried = false
        node.turn()
        for watch in watches { #expect(try revisions(node, watch) == Array(2...17)) }
    }

    @Test func marksProgressWhenAsked() throws {
        let node = TestMember()
        node.becomeLeader()
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded)
        let other = node.sendRequest(.watch, WatchRequest(key: [97]).encoded)
        node.put("b", "1")
        node.finishAll()
        let asked = node.sendRequest(
            .watchProgress, WatchProgressRequest(stream: watch).encoded)
        #expect(node.types(asked) == [.response])
        #expect(try answers(node, watch).last?.events.isEmpty == true)
        #expect(try answers(node, watch).last?.header?.revision == 2)
        #expect(try answers(node, other).count == 1)
        node.sendRequest(.watchProgress, WatchProgressRequest().encoded)
        #expect(try answers(node, watch).count == 3)
        #expect(try answers(node, other).count == 2)
        node.put("a", "1")
        node.finishAll()
        #expect(try revisions(node, watch) == [3])
        let none = node.sendRequest(.watchProgress, WatchProgressRequest(stream: asked).encoded)
        #expect(try node.code(none) == .invalidArgument)
    }

    /// A mark never runs ahead of events that wait for credit.
    @Test func aMarkWaitsForCreditToo() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 120, connectionCredit: 1 << 20)
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        for number in 0..<10 {
            node.put("a", "value number \(number)")
            node.finishAll()
        }
        node.sendRequest(.watchProgress, WatchProgressRequest(stream: watch).encoded, session: 2)
        let early = try answers(node, watch).dropFirst()
        #expect(!early.contains { $0.events.isEmpty })
        for _ in 0..<30 { node.credit(watch, 100, session: 2) }
        #expect(try revisions(node, watch) == Array(2...11))
        let last = try #require(try answers(node, watch).last)
        #expect(last.events.isEmpty && last.header?.revision == 11)
    }

    @Test func keepsItsOwnInterval() throws {
        let node = TestMember(settings: .init(progressInterval: .seconds(60)))
        node.becomeLeader()
        let quick = node.sendRequest(
            .watch, WatchRequest(key: [97], progress: true, progressIntervalMs: 200).encoded)
        let slow = node.sendRequest(.watch, WatchRequest(key: [97], progress: true).encoded)
        for _ in 0..<10 { node.advance(110) }
        #expect(try (4...6).contains(answers(node, quick).count))
        #expect(try answers(node, slow).count == 1)
    }

    @Test func endsWhenItIsCancelled() throws {
        let node = TestMember()
        node.becomeLeader()
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded)
        node.step(.cancelled(ClientConnectionID(rawValue: 1), stream: watch))
        #expect(try node.code(watch) == .cancelled)
        node.put("a", "1")
        node.finishAll()
        #expect(node.types(watch) == [.stream, .error])
    }

    @Test func thoseThatAskedForMarksAreForgottenToo() throws {
        let node = TestMember()
        node.becomeLeader()
        let request = WatchRequest(key: [97], progress: true, progressIntervalMs: 60_000)
        let first = node.sendRequest(.watch, request.encoded)
        for _ in 0..<500 {
            let watch = node.sendRequest(.watch, request.encoded)
            node.step(.cancelled(ClientConnectionID(rawValue: 1), stream: watch))
        }
        #expect(node.store.watches.progressCount == 1)
        #expect(node.store.watches.progressing.count < 70)
        let told = try answers(node, first).count
        node.advance(60_000)
        #expect(try answers(node, first).count == told + 1)
        node.step(.cancelled(ClientConnectionID(rawValue: 1), stream: first))
        #expect(node.store.watches.deadline == .never)
    }

    @Test func isForgottenWithItsConnection() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2)
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        node.step(.closed(ClientConnectionID(rawValue: 2)))
        node.put("a", "1")
        node.finishAll()
        #expect(node.frames(watch).count == 1)
    }

    @Test func hearsWhatIsCompactedInTheSameTurn() throws {
        let node = TestMember()
        node.becomeLeader()
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded)
        node.put("z", "holds the log")
        for number in 0..<3 {
            node.store.request(
                connection: ClientConnectionID(rawValue: 1), stream: UInt32(1000 + number),
                method: 1,
                deadline: nil,
                body: PutRequest(key: [97], value: [UInt8(number)]).encoded.span, at: node.now)
        }
        node.sendRequest(.compact, CompactRequest(revision: 5).encoded)
        node.finishAll()
        #expect(try revisions(node, watch) == [3, 4, 5])
    }
}

@Suite struct RangeStreamTests {
    private func pairs(_ node: TestMember, _ stream: UInt32) throws -> [KeyValue] {
        try node.frames(stream).filter { $0.type == .stream }.flatMap {
            try RangeResponse(decoding: $0.body.span).kvs
        }
    }

    @Test func comesInChunksAsCreditAllows() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 10..<60 { node.put("k\(number)", "value \(number)") }
        node.finishAll()
        node.open(2, streamCredit: 300, connectionCredit: 1 << 20)
        let request = RangeRequest(key: [0], rangeEnd: [0], chunked: true)
        let stream = node.sendRequest(.range, request.encoded, session: 2)
        node.finishAll()
        let first = try pairs(node, stream).count
        #expect(first > 0 && first < 50)
        // What happens meanwhile is not seen.
        node.put("k10", "later")
        node.put("k99", "later")
        node.finishAll()
        for _ in 0..<50 { node.credit(stream, 150, session: 2) }
        let all = try pairs(node, stream)
        #expect(all.count == 50)
        #expect(all.allSatisfy { $0.value != Array("later".utf8) })
        let end = try #require(node.frames(stream).last)
        #expect(end.type == .response)
        let summary = try RangeResponse(decoding: end.body.span)
        #expect(summary.count == 50 && !summary.more && summary.kvs.isEmpty)
        #expect(summary.header?.revision == 51)
    }

    @Test func endsWhenItIsCancelled() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 10..<60 { node.put("k\(number)", "value \(number)") }
        node.finishAll()
        node.open(2, streamCredit: 300, connectionCredit: 1 << 20)
        let request = RangeRequest(key: [0], rangeEnd: [0], serializable: true, chunked: true)
        let stream = node.sendRequest(.range, request.encoded, session: 2)
        node.step(.cancelled(ClientConnectionID(rawValue: 2), stream: stream))
        #expect(try node.code(stream) == .cancelled)
        let count = node.frames(stream).count
        node.credit(stream, 10_000, session: 2)
        #expect(node.frames(stream).count == count)
    }

    @Test func keepsToItsLimit() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 10..<20 { node.put("k\(number)", "v") }
        node.finishAll()
        let request = RangeRequest(
            key: [0], rangeEnd: [0], limit: 4, serializable: true, chunked: true)
        let stream = node.sendRequest(.range, request.encoded)
        #expect(try pairs(node, stream).count == 4)
        let end = try #require(node.frames(stream).last)
        let summary = try RangeResponse(decoding: end.body.span)
        #expect(summary.more && summary.count == 10)
    }

    private func node(_ count: Int, settings: Store::Settings = .init()) -> TestMember {
        let node = TestMember(settings: settings)
        node.becomeLeader()
        for number in 0..<count { node.put("k\(1_000 + number)", "v\(number % 7)") }
        node.finishAll()
        return node
    }

    private func summary(_ node: TestMember, _ stream: UInt32) throws -> RangeResponse {
        let end = try #require(node.frames(stream).last)
        #expect(end.type == .response)
        return try RangeResponse(decoding: end.body.span)
    }

    /// In every order, whole and in chunks of any size, it is the same.
    @Test(arguments: [SortTarget.byKey, .byVersion, .byCreate, .byMod, .byValue])
    func isSortedAlikeInChunks(_ target: SortTarget) throws {
        let node = node(200)
        for number in [3, 50, 199] { node.put("k\(1_000 + number)", "w") }
        node.finishAll()
        for order in [SortOrder.unsorted, .ascending, .descending] {
            for (limit, bytes, since) in [(0, 0, 0), (17, 0, 0), (0, 300, 0), (40, 0, 120)] {
                var request = RangeRequest(
                    key: [0], rangeEnd: [0], limit: Int64(limit), serializable: true,
                    sortOrder: order, sortTarget: target, minModRevision: Int64(since),
                    limitBytes: Int64(bytes))
                let whole = try summary(node, node.sendRequest(.range, request.encoded))
                request.chunked = true
                node.open(2, streamCredit: 200, connectionCredit: 1 << 20)
                let stream = node.sendRequest(.range, request.encoded, session: 2)
                for _ in 0..<100 where node.types(stream).last != .response {
                    node.credit(stream, 170, session: 2)
                }
                let end = try summary(node, stream)
                #expect(try pairs(node, stream) == whole.kvs)
                #expect(end.more == whole.more && end.count == whole.count)
                #expect(end.count == 200)
                node.step(.closed(ClientConnectionID(rawValue: 2)))
            }
        }
    }

    /// As of an old revision, whole and in chunks, everything is as it was then.
    @Test func readsBackAlikeInChunks() throws {
        let node = node(100)
        for number in 0..<100 { node.put("l\(number)", "later") }
        node.finishAll()
        var request = RangeRequest(
            key: [0], rangeEnd: [0], limit: 30, revision: 81, serializable: true)
        for descending in [false, true] {
            request.chunked = false
            request.sortOrder = descending ? .descending : .ascending
            let whole = try summary(node, node.sendRequest(.range, request.encoded))
            #expect(whole.kvs.count == 30 && whole.count == 80 && whole.more)
            request.chunked = true
            let stream = node.sendRequest(.range, request.encoded)
            #expect(try pairs(node, stream) == whole.kvs)
            #expect(try summary(node, stream).count == 80)
        }
        request.countOnly = true
        #expect(try summary(node, node.sendRequest(.range, request.encoded)).count == 80)
        request.revision = 900
        #expect(try node.code(node.sendRequest(.range, request.encoded)) == .futureRevision)
    }

    /// Compaction meanwhile ends a stream that reads what is gone.
    @Test func endsWhenItsRevisionIsCompacted() throws {
        let node = node(100)
        node.open(2, streamCredit: 300, connectionCredit: 1 << 20)
        let request = RangeRequest(
            key: [0], rangeEnd: [0], serializable: true, chunked: true, sortTarget: .byMod)
        let stream = node.sendRequest(.range, request.encoded, session: 2)
        node.put("z", "")
        node.put("z", "1")
        node.finishAll()
        node.sendRequest(.compact, CompactRequest(revision: 103).encoded)
        node.finishAll()
        node.credit(stream, 1_000, session: 2)
        #expect(try node.code(stream) == .compacted)
    }

    /// Readers that take nothing keep what was sorted for them; all together only so much.
    @Test func sortingHasALimitForAll() throws {
        var settings = Store::Settings()
        settings.sortedBytes = 10_000
        let node = node(100, settings: settings)
        let request = RangeRequest(
            key: [0], rangeEnd: [0], serializable: true, chunked: true, sortTarget: .byMod)
        node.open(2, streamCredit: 300, connectionCredit: 1 << 20)
        let first = node.sendRequest(.range, request.encoded, session: 2)
        let held = node.store.connections.sortedBytes
        #expect(held > 5_000 && node.store.connections.rangeCount == 1)
        #expect(try node.code(node.sendRequest(.range, request.encoded, session: 2)) == .overloaded)
        node.step(.cancelled(ClientConnectionID(rawValue: 2), stream: first))
        #expect(node.store.connections.sortedBytes == 0 && node.store.connections.rangeCount == 0)
        node.sendRequest(.range, request.encoded, session: 2)
        #expect(node.store.connections.sortedBytes == held)
        node.step(.closed(ClientConnectionID(rawValue: 2)))
        #expect(node.store.connections.sortedBytes == 0 && node.store.connections.rangeCount == 0)
    }

    @Test func refusesWhatIsNoOrder() throws {
        let node = node(1)
        let bad = [
            RangeRequest(key: [97], sortOrder: .unrecognized(9)),
            RangeRequest(key: [97], sortTarget: .unrecognized(9)),
            RangeRequest(key: [97], limitBytes: -1), RangeRequest(key: [97], minModRevision: -1),
        ]
        for request in bad {
            #expect(try node.code(node.sendRequest(.range, request.encoded)) == .invalidArgument)
        }
    }
}
