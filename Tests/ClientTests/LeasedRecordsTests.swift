import Base
import Testing
import Wire

@testable import Client

@Suite struct LeasedRecordsTests {
    private let bench = Bench(members: 1)

    init() { bench.members[0].serveStore(at: 1, value: 1) }

    /// The store refuses a write whose number is below the one that its session has acknowledged.
    @Test func aWriteInDoubtCannotOvertakeALaterOne() throws {
        let (member, records) = (bench.members[0], LeasedRecords(bench.client) { _ in })
        defer { records.close() }
        let serve = member.onRequest
        var writes: [OnceRequest] = []
        member.onRequest = { request in
            guard request.header.method == .once else { return serve(request) }
            writes.append(request.decoded())
            guard writes.count == 1 else { return serve(request) }
            records.set([1], [2])
            request.fail(.cancelled)
        }
        records.set([1], [1])
        records.resume()
        bench.run { records.isSettled }
        try #require(writes.count == 2)
        #expect(writes[1].session == writes[0].session)
        #expect(writes[1].acknowledgedBelow > writes[0].sequence)
        #expect(member.count(.txn) == 0)
    }

    @Test func aClusterWithoutSessionsGetsPlainWrites() {
        let member = bench.members[0]
        let records = LeasedRecords(bench.client) { Issue.record("\($0 ?? "")") }
        defer { records.close() }
        let serve = member.onRequest
        member.onRequest = {
            $0.header.method == .sessionOpen ? $0.fail(.versionTooLow) : serve($0)
        }
        records.set([1], [1])
        records.resume()
        bench.run { records.isSettled }
        #expect(member.count(.txn) == 1)
    }

    @Test func aFullStoreStillDeletesRecords() {
        var hasFailed = false
        let member = bench.members[0]
        let records = LeasedRecords(bench.client) { hasFailed = $0 != nil }
        defer { records.close() }
        let serve = member.onRequest
        member.onRequest = { $0.header.method == .sessionOpen ? $0.fail(.noSpace) : serve($0) }
        records.set([1], [1])
        records.resume()
        bench.run { hasFailed }
        #expect(member.count(.txn) == 0)
        records.set([1], nil)
        bench.run { records.isSettled }
        #expect(member.count(.txn) == 1 && !hasFailed)
    }
}
