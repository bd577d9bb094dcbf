import Base
import EventLoop
import RPC
import Testing
import Wire

@testable import Client

extension FakeMember {
    /// Serves as a store at `revision` whose only key has `value`.
    func serveStore(at revision: Int64, value: UInt8 = 0) {
        let header = ResponseHeader(revision: revision)
        onRequest = { request in
            switch request.header.method {
            case .range:
                request.answer(
                    RangeResponse(header: header, kvs: [KeyValue(key: [1], value: [value])]))
            case .watch: request.part(WatchResponse(header: header, created: true))
            case .tree: request.answer(TreeResponse(index: UInt64(revision)))
            case .treeWatch: request.part(TreeResponse(index: UInt64(revision), created: true))
            case .leaseGrant: request.answer(LeaseGrantResponse(id: Int64(value), ttl: 600))
            case .txn: request.answer(TxnResponse(header: header))
            case .sessionOpen:
                request.answer(SessionOpenResponse(id: request.decoded(SessionOpenRequest.self).id))
            case .once: request.answer(OnceResponse(answer: TxnResponse(header: header).encoded))
            case .campaign: break
            default: request.serve()
            }
        }
    }

    func count(_ method: Wire.Method) -> Int { requests.count { $0.header.method == method } }
}

/// The first member is the old store, and the second the restored one.
@Suite struct ClusterChangeTests {
    private func bench(newCluster: UInt64 = 2, newRevision: Int64 = 500) -> Bench {
        let bench = Bench(clusters: [1, newCluster])
        bench.members[0].serveStore(at: 100, value: 1)
        bench.members[1].serveStore(at: newRevision, value: 2)
        return bench
    }

    @Test(arguments: [(2, 500), (2, 50), (1, 50)])
    func aReplicaReadsEverythingAgain(cluster: UInt64, revision: Int64) {
        let bench = bench(newCluster: cluster, newRevision: revision)
        var values: [[UInt8]] = []
        let replica = bench.client.replica([1], to: [2]) {
            if case .whole(let pairs, _) = $0 { values += pairs.map(\.value) }
        }
        defer { replica.cancel() }
        bench.run { bench.members[0].count(.watch) == 1 }
        #expect(bench.range().isSuccess)
        bench.members[0].goDown()
        bench.run { values.count == 2 }
        #expect(values == [[1], [2]])
    }

    @Test(arguments: [(2, 500), (1, 50)])
    func aTreeReplicaReadsEverythingAgain(cluster: UInt64, index: Int64) {
        let bench = bench(newCluster: cluster, newRevision: index)
        var reads = 0
        let replica = bench.client.treeReplica([0x2F]) { if case .whole = $0 { reads += 1 } }
        defer { replica.cancel() }
        bench.run { bench.members[0].count(.treeWatch) == 1 }
        #expect(bench.range().isSuccess)
        bench.members[0].goDown()
        bench.run { reads == 2 }
    }

    @Test func aLaggingMemberIsNoRestore() {
        let bench = bench(newCluster: 1, newRevision: 100)
        let serve = bench.members[1].onRequest
        bench.members[1].onRequest = { request in
            guard request.header.method == .watch else { return serve(request) }
            request.part(WatchResponse(header: ResponseHeader(revision: 50), created: true))
        }
        var starts = 0
        let watch = bench.client.watch(
            WatchRequest(key: [1]), onCreated: { _ in starts += 1 }, onAnswer: { _ in },
            then: { Issue.record("\($0)") })
        defer { watch.cancel() }
        bench.run { starts == 1 }
        bench.members[0].goDown()
        bench.run { bench.client.changes.verification?.isOver == true }
        #expect(starts == 2 && bench.members[1].count(.range) == 1)
    }

    @Test func leasesAndCampaignsEndAndLeasedRecordsAreWrittenAgain() {
        let bench = bench()
        var ended: [String] = []
        let keeper = LeaseKeeper(bench.client, lease: 7, ttl: 600, granted: bench.loop.now) { _ in
            ended.append("lease")
        }
        defer { keeper.close() }
        bench.client.campaign(CampaignRequest(name: [1]), CallPolicy(timeout: nil, rounds: nil)) {
            if $0.failure?.isClusterChange == true { ended.append("campaign") }
        }
        let records = LeasedRecords(bench.client) { _ in }
        defer { records.close() }
        records.set([1], [1])
        records.resume()
        bench.run { records.isSettled }
        bench.members[0].goDown()
        #expect(bench.range().isSuccess)
        bench.run { bench.members[1].count(.once) == 1 }
        #expect(ended == ["lease", "campaign"])
        let methods = bench.members[1].requests.map(\.header.method)
        #expect(methods.filter { $0 == .leaseGrant || $0 == .once } == [.leaseGrant, .once])
    }

    @Test func askingOneMemberOfAnotherClusterChangesNothing() {
        let bench = bench()
        bench.client.onClusterChange { Issue.record("\($0)") }
        #expect(bench.range().isSuccess)
        #expect(
            bench.client.wait { bench.client.status(of: bench.members[1].address, then: $0) }
                .isSuccess)
        #expect(bench.client.clusterID == 1)
    }
}
