import Base
import EventLoop
import RPC
import Testing
import Wire

@testable import Client

@Suite struct LeaderCheckTests {
    /// The first member has no leader and keeps every request, as one that is cut off does.
    private func cutOff(clusters: [UInt64] = []) -> Bench {
        let bench = Bench(clusters: clusters)
        bench.members[0].leaderID = 0
        bench.members[1].onRequest = { $0.serve() }
        return bench
    }

    @Test func aWriteIsNeverSentToAMemberWithoutALeader() {
        let bench = cutOff()
        #expect(bench.put().isSuccess)
        #expect(bench.members.map(\.requests.count) == [0, 1])
    }

    @Test func aReadLeavesWithoutWaitingForItsAttemptToTimeOut() {
        let bench = cutOff()
        #expect(bench.range(CallPolicy(timeout: .seconds(30), attempt: .seconds(30))).isSuccess)
    }

    @Test func withoutAnyLeaderTheClientStays() {
        let bench = cutOff()
        bench.members[1].leaderID = 0
        bench.members[0].onRequest = { $0.serve() }
        #expect(bench.put().isSuccess)
        #expect(bench.members.map(\.requests.count) == [1, 0])
    }

    @Test func theLeaderOfAnotherClusterIsNoReasonToLeave() {
        let bench = cutOff(clusters: [1, 2])
        bench.members[0].onRequest = { $0.serve() }
        #expect(bench.put().isSuccess)
        #expect(bench.members.map(\.requests.count) == [1, 0])
    }

    @Test(arguments: [(1, [0]), (2, [1, 0])])
    func aConnectionIsCheckedOnceAndOnlyIfThereIsAChoice(members: Int, checks: [Int]) {
        let bench = Bench(members: members)
        bench.members[0].onRequest = { $0.serve() }
        for _ in 0..<3 { #expect(bench.put().isSuccess) }
        #expect(bench.members.map(\.statusRequests) == checks)
    }

    @Test func aWriteInDoubtIsNotRepeatedButTheWatchAndTheNextWriteMove() {
        let bench = Bench()
        let watch = bench.client.watch(
            WatchRequest(key: [1]), CallPolicy(timeout: nil), onAnswer: { _ in }, then: { _ in })
        defer { watch.cancel() }
        bench.run { bench.members[0].requests.count == 1 }
        bench.members[0].leaderID = 0
        bench.members[0].onRequest = { $0.fail(.deadlineExceeded) }
        bench.members[1].onRequest = { if $0.header.method == .put { $0.serve() } }
        #expect(!bench.put().isSuccess)
        bench.run { !bench.members[1].requests.isEmpty }
        #expect(bench.put().isSuccess)
        #expect(bench.members[1].requests.map(\.header.method) == [.watch, .put])
    }

    @Test func aWriteInFlightKeepsItsConnectionWhileTheClientLeaves() {
        let bench = Bench()
        var write: Result<PutResponse, ClientFailure>?
        bench.client.put(PutRequest(key: [1]), CallPolicy(timeout: nil)) { write = $0 }
        bench.run { bench.members[0].requests.count == 1 }
        bench.members[0].leaderID = 0
        bench.members[0].onRequest = { $0.fail(.noLeader) }
        bench.members[1].onRequest = { $0.serve() }
        #expect(bench.keepAlive().isSuccess)
        bench.run { bench.members[1].statusRequests == 2 }
        #expect(bench.range().isSuccess)
        bench.members[0].requests[0].serve()
        bench.run { write != nil }
        #expect(write?.isSuccess == true)
        #expect(bench.members[1].requests.map(\.header.method) == [.leaseKeepAlive, .range])
    }

    @Test func anIdleWatchMovesToo() {
        let bench = Bench()
        let watch = bench.client.watch(
            WatchRequest(key: [1]), CallPolicy(timeout: nil), onAnswer: { _ in }, then: { _ in })
        defer { watch.cancel() }
        bench.run { bench.members[0].requests.count == 1 }
        bench.members[0].leaderID = 0
        bench.run { !bench.members[1].requests.isEmpty }
        #expect(bench.members[1].requests.map(\.header.method) == [.watch])
    }
}
