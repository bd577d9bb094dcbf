import Base
import Testing
import Wire

@testable import Simulation

/// Builds the history of a correct cluster, in the format that the test driver records.
private struct HistoryBuilder {
    var lines: [String] = []
    private(set) var time: UInt64 = 1_000_000_000

    init() {
        watch(1, WatchRequest(key: [0], rangeEnd: [0], startRevision: 2))
        tell(1, WatchResponse(header: ResponseHeader(revision: 1), created: true))
    }

    var text: [UInt8] { Array((lines.joined(separator: "\n") + "\n").utf8) }

    mutating func wait(_ milliseconds: UInt64) { time += milliseconds * 1_000_000 }

    private func hex(_ bytes: [UInt8]) -> String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }

    /// Adds a request at the current time and its response a millisecond later.
    mutating func ask(_ method: Wire::Method, _ request: [UInt8], _ reply: [UInt8]?) {
        add(method, request, begin: time, reply)
        wait(2)
    }

    mutating func add(
        _ method: Wire::Method, _ request: [UInt8], begin: UInt64, _ reply: [UInt8]?
    ) {
        let end = begin + 1_000_000
        let outcome =
            reply.map { "\"outcome\":\"ok\",\"end\":\(end),\"reply\":\"\(hex($0))\"" }
            ?? "\"outcome\":\"unknown\""
        lines.append(
            "{\"client\":1,\"method\":\(method.rawValue),\"begin\":\(begin),"
                + "\"request\":\"\(hex(request))\",\(outcome)}")
    }

    mutating func refuse(_ method: Wire::Method, _ request: [UInt8], _ code: ErrorCode) {
        lines.append(
            "{\"client\":1,\"method\":\(method.rawValue),\"begin\":\(time),"
                + "\"request\":\"\(hex(request))\",\"outcome\":\"refused\","
                + "\"end\":\(time + 1_000_000),\"code\":\(code.rawValue)}")
        wait(2)
    }

    mutating func put(_ value: UInt8, at revision: Int64, key: UInt8 = 1, lease: Int64 = 0) {
        ask(
            .put, PutRequest(key: [key], value: [value], lease: lease).encoded,
            PutResponse(header: ResponseHeader(revision: revision)).encoded)
    }

    mutating func get(_ revision: Int64, _ pair: KeyValue?) {
        ask(
            .range, RangeRequest(key: [1]).encoded,
            RangeResponse(
                header: ResponseHeader(revision: revision), kvs: pair.map { [$0] } ?? [],
                count: pair == nil ? 0 : 1
            ).encoded)
    }

    mutating func watch(_ watch: Int, _ request: WatchRequest) {
        lines.append("{\"watch\":\(watch),\"at\":\(time),\"request\":\"\(hex(request.encoded))\"}")
    }

    mutating func tell(_ watch: Int, _ answer: WatchResponse) {
        lines.append("{\"watch\":\(watch),\"at\":\(time),\"reply\":\"\(hex(answer.encoded))\"}")
    }

    mutating func tell(_ watch: Int = 1, _ events: Wire::Event...) {
        let revision = events.last?.kv?.modRevision ?? 0
        tell(watch, WatchResponse(header: ResponseHeader(revision: revision), events: events))
    }

    mutating func through(_ revision: Int64, watch: Int = 1) {
        lines.append("{\"watch\":\(watch),\"through\":\(revision)}")
    }
}

private func pair(
    _ value: UInt8, _ revision: Int64, created: Int64 = 2, version: Int64 = 1, key: UInt8 = 1,
    lease: Int64 = 0
) -> KeyValue {
    KeyValue(
        key: [key], createRevision: created, modRevision: revision, version: version,
        value: [value], lease: lease)
}

private func set(_ pair: KeyValue) -> Wire::Event { Wire::Event(type: .put, kv: pair) }

private func gone(_ revision: Int64, key: UInt8 = 1) -> Wire::Event {
    Wire::Event(type: .delete, kv: KeyValue(key: [key], modRevision: revision))
}

@Suite struct RecordedTests {
    private var historyBuilder = HistoryBuilder()

    private func verdict() throws -> Recorded { try Recorded.check(historyBuilder.text) }

    private func isKept() throws {
        let verdict = try verdict()
        #expect(verdict.violation == nil, "\(verdict.text)")
    }

    private func isBroken(_ words: String) throws {
        let text = try #require(try verdict().violation?.text)
        #expect(text.contains(words), "\(text)")
    }

    private mutating func twoPuts() {
        historyBuilder.put(10, at: 2)
        historyBuilder.put(11, at: 3)
        historyBuilder.tell(1, set(pair(10, 2)), set(pair(11, 3, version: 2)))
    }

    @Test mutating func whatBehavesIsTaken() throws {
        twoPuts()
        historyBuilder.get(3, pair(11, 3, version: 2))
        historyBuilder.through(3)
        try isKept()
        let verdict = try verdict()
        #expect(verdict.operations == 3 && verdict.revisions == 3 && verdict.unknown == 0)
    }

    @Test mutating func aLostWriteIsFound() throws {
        twoPuts()
        historyBuilder.put(12, at: 4)
        try isBroken("which never existed")
    }

    @Test mutating func anotherWriteInItsPlaceIsFound() throws {
        historyBuilder.put(10, at: 2)
        historyBuilder.tell(1, set(pair(99, 2)))
        try isBroken("but watches received")
    }

    @Test mutating func aReadOfThePastIsFound() throws {
        twoPuts()
        historyBuilder.get(2, pair(10, 2))
        try isBroken("read the past")
    }

    @Test mutating func aReadThatIsAllowedToBeOldIsTaken() throws {
        twoPuts()
        historyBuilder.ask(
            .range, RangeRequest(key: [1], serializable: true).encoded,
            RangeResponse(header: ResponseHeader(revision: 2), kvs: [pair(10, 2)], count: 1).encoded
        )
        try isKept()
    }

    @Test mutating func aReadOfWhatNeverWasIsFound() throws {
        twoPuts()
        historyBuilder.get(3, pair(10, 2))
        try isBroken(", expected ")
    }

    @Test mutating func twoWritesOfOneRevisionAreFound() throws {
        historyBuilder.put(10, at: 2)
        historyBuilder.put(11, at: 2)
        historyBuilder.tell(1, set(pair(10, 2)))
        try isBroken("both made revision 2")
    }

    @Test mutating func anUnknownWriteFindsItsPlace() throws {
        historyBuilder.ask(.put, PutRequest(key: [1], value: [10]).encoded, nil)
        historyBuilder.put(11, at: 3)
        historyBuilder.tell(1, set(pair(10, 2)), set(pair(11, 3, version: 2)))
        try isKept()
        #expect(try verdict().placed == 1)
    }

    @Test mutating func anUnknownWriteMayNeverHappen() throws {
        historyBuilder.ask(.put, PutRequest(key: [1], value: [99]).encoded, nil)
        twoPuts()
        try isKept()
        #expect(try verdict().placed == 0)
    }

    @Test mutating func aWriteThatIsMadeTwiceIsFound() throws {
        historyBuilder.ask(.put, PutRequest(key: [1], value: [10]).encoded, nil)
        historyBuilder.tell(1, set(pair(10, 2)), set(pair(10, 3, version: 2)))
        try isBroken("shows it again")
    }

    @Test mutating func aWriteBeforeItWasAskedForIsFound() throws {
        historyBuilder.tell(1, set(pair(10, 2)))
        historyBuilder.wait(5)
        historyBuilder.ask(.put, PutRequest(key: [1], value: [10]).encoded, nil)
        try isBroken("was made by no request")
    }

    @Test mutating func aRefusedWriteThatIsMadeIsFound() throws {
        historyBuilder.refuse(.put, PutRequest(key: [1], value: [10]).encoded, .overloaded)
        historyBuilder.tell(1, set(pair(10, 2)))
        try isBroken("was refused with")
    }

    @Test mutating func refusalsThatLeaveItOpenAreUnknown() throws {
        historyBuilder.refuse(.put, PutRequest(key: [1], value: [10]).encoded, .deadlineExceeded)
        historyBuilder.tell(1, set(pair(10, 2)))
        try isKept()
        #expect(try verdict().unknown == 1)
    }

    @Test mutating func deletionsOfUnknownOutcomeAreMatched() throws {
        // The first revision could be of either, the second of the later one only: the wider range.
        let both = DeleteRangeRequest(key: [1], rangeEnd: [3]).encoded
        historyBuilder.put(10, at: 2)
        historyBuilder.ask(.deleteRange, both, nil)
        historyBuilder.ask(.deleteRange, DeleteRangeRequest(key: [1]).encoded, nil)
        historyBuilder.tell(1, set(pair(10, 2)), gone(3))
        historyBuilder.put(11, at: 4, key: 2)
        historyBuilder.tell(1, set(pair(11, 4, created: 4, key: 2)), gone(5, key: 2))
        try isKept()
        #expect(try verdict().placed == 2)
    }

    @Test mutating func moreDeletionsThanWereAskedForAreFound() throws {
        historyBuilder.put(10, at: 2)
        historyBuilder.ask(.deleteRange, DeleteRangeRequest(key: [1]).encoded, nil)
        historyBuilder.tell(1, set(pair(10, 2)), gone(3))
        historyBuilder.put(11, at: 4)
        historyBuilder.tell(1, set(pair(11, 4, created: 4)), gone(5))
        try isBroken("others show all of them")
    }

    @Test mutating func aGapInTheWatchesIsFound() throws {
        historyBuilder.put(10, at: 2)
        historyBuilder.put(11, at: 3)
        historyBuilder.tell(1, set(pair(11, 3, version: 2)))
        try isBroken("no watch of all keys received revision 2")
    }

    @Test mutating func aWatchThatSkipsIsFound() throws {
        historyBuilder.watch(2, WatchRequest(key: [1], startRevision: 2))
        historyBuilder.tell(2, WatchResponse(header: ResponseHeader(revision: 1), created: true))
        twoPuts()
        historyBuilder.tell(2, set(pair(11, 3, version: 2)))
        try isBroken("watch 2, ")
    }

    @Test mutating func aWatchThatStopsShortIsFound() throws {
        historyBuilder.watch(2, WatchRequest(key: [1], startRevision: 2))
        historyBuilder.tell(2, WatchResponse(header: ResponseHeader(revision: 1), created: true))
        twoPuts()
        historyBuilder.tell(2, set(pair(10, 2)))
        historyBuilder.through(3, watch: 2)
        try isBroken("never received revision 3")
    }

    @Test mutating func aWatchGoesOnWhereItWas() throws {
        twoPuts()
        historyBuilder.watch(1, WatchRequest(key: [0], rangeEnd: [0], startRevision: 4))
        historyBuilder.put(12, at: 4)
        historyBuilder.tell(1, set(pair(12, 4, version: 3)))
        historyBuilder.through(4)
        try isKept()
        historyBuilder.watch(1, WatchRequest(key: [0], rangeEnd: [0], startRevision: 7))
        try isBroken("expected 5")
    }
}

@Suite struct RecordedLeaseTests {
    private var historyBuilder = HistoryBuilder()

    private mutating func lease(ttl: Int64 = 2) {
        historyBuilder.ask(
            .leaseGrant, LeaseGrantRequest(ttl: ttl, id: 7).encoded,
            LeaseGrantResponse(header: ResponseHeader(revision: 1), id: 7, ttl: ttl).encoded)
        historyBuilder.put(10, at: 2, lease: 7)
        historyBuilder.tell(1, set(pair(10, 2, lease: 7)))
    }

    private mutating func keep(at revision: Int64) {
        historyBuilder.ask(
            .leaseKeepAlive, LeaseKeepAliveRequest(id: 7).encoded,
            LeaseKeepAliveResponse(header: ResponseHeader(revision: revision), id: 7, ttl: 2)
                .encoded)
    }

    private func violation() throws -> String? {
        try Recorded.check(historyBuilder.text).violation?.text
    }

    @Test mutating func aLeaseEndsWhenItsTimeIsOver() throws {
        lease()
        historyBuilder.wait(2_000)
        historyBuilder.tell(1, gone(3))
        #expect(try violation() == nil)
    }

    @Test mutating func aLeaseThatEndsEarlyIsFound() throws {
        lease()
        historyBuilder.wait(1_900)
        historyBuilder.tell(1, gone(3))
        #expect(try violation()?.contains("had ended at") == true)
    }

    @Test mutating func aLeaseThatWasKeptAliveEndsLater() throws {
        lease()
        historyBuilder.wait(1_000)
        keep(at: 2)
        historyBuilder.wait(1_500)
        historyBuilder.tell(1, gone(3))
        #expect(try violation()?.contains("had ended at") == true)
    }

    @Test mutating func aKeepAliveAfterTheEndIsFound() throws {
        lease()
        historyBuilder.wait(2_000)
        historyBuilder.tell(1, gone(3))
        keep(at: 3)
        #expect(try violation() != nil)
    }

    @Test mutating func aRevocationThatMayHaveHappenedEndsIt() throws {
        lease()
        historyBuilder.ask(.leaseRevoke, LeaseRevokeRequest(id: 7).encoded, nil)
        historyBuilder.tell(1, gone(3))
        #expect(try violation() == nil)
    }

    @Test mutating func aRevocationMakesTheRevisionThatItNames() throws {
        lease()
        historyBuilder.ask(
            .leaseRevoke, LeaseRevokeRequest(id: 7).encoded,
            LeaseRevokeResponse(header: ResponseHeader(revision: 3)).encoded)
        historyBuilder.tell(1, gone(3))
        #expect(try violation() == nil)
    }

    @Test mutating func wordThatItHasEndedTooSoonIsFound() throws {
        lease()
        historyBuilder.refuse(.leaseKeepAlive, LeaseKeepAliveRequest(id: 7).encoded, .leaseNotFound)
        #expect(try violation()?.contains("has ended, before") == true)
    }

    @Test mutating func aListWithoutALivingLeaseIsFound() throws {
        lease()
        historyBuilder.ask(
            .leaseList, LeaseListRequest().encoded,
            LeaseListResponse(header: ResponseHeader(revision: 2)).encoded)
        #expect(try violation()?.contains("does not list lease 7") == true)
    }
}

@Suite struct RecordedLineTests {
    @Test(arguments: [
        "", "[]", "{\"a\":1", "{\"a\" 1}", "{\"a\":-1}", "{\"a\":\"\\n\"}", "{\"a\":1}x",
        "{\"a\":99999999999999999999}", "{\"a\":1 \"b\":2}",
    ])
    func whatIsNoLineIsRefused(text: String) {
        #expect(throws: RecordedFault.self) { try RecordedLine(Array(text.utf8)[...]) }
    }

    @Test func linesAreRead() throws {
        let line = try RecordedLine(Array(" { \"a\" : 12 , \"b\":\"0aff\" } ".utf8)[...])
        #expect(line.number("a") == 12)
        #expect(try line.bytes("b") == [10, 255])
        #expect(throws: RecordedFault.self) { try line.bytes("a") }
    }

    @Test(arguments: ["{\"client\":1}", "{\"watch\":1,\"at\":1,\"reply\":\"0\"}", "{}"])
    func aHistoryNamesTheLineThatIsWrong(line: String) {
        #expect(throws: RecordedFault.self) { try Recorded.check(Array(line.utf8)) }
    }
}
