import Base
import EventLoop
import RPC
import Testing
import Wire

@testable import Client

/// The slow member has a loop of its own. Until that runs, only its kernel accepts connections.
@Suite final class SlowMemberTests {
    private let starved = Loop()
    private let slow: FakeMember
    private var connections = 0

    init() {
        slow = FakeMember(on: starved)
        slow.onRequest = { $0.serve() }
        let serve = slow.server.onConnection
        slow.server.onConnection = { [unowned self] in
            connections += 1
            serve?($0)
        }
    }

    deinit {
        starved.stop()
        starved.run()
    }

    private func wake(beside bench: Bench) {
        Timer(on: bench.loop) { [starved] _ in starved.poll() }.start(every: .milliseconds(1))
    }

    @Test func aCallOutwaitsASlowHandshakeOnOneConnection() {
        let bench = Bench(members: 0) { _ in [slow.address] }
        var outcome: Result<RangeResponse, ClientFailure>?
        let policy = CallPolicy(timeout: .seconds(60), attempt: .milliseconds(100))
        let call = bench.client.range(RangeRequest(key: [1]), policy) { outcome = $0 }
        var failures = 0
        call.onRetry = { _ in failures += 1 }
        let end = bench.loop.now + .milliseconds(2_600)
        bench.run { outcome != nil || failures > 3 && bench.loop.now >= end }
        wake(beside: bench)
        bench.run { outcome != nil }
        #expect(outcome?.isSuccess == true && connections == 1)
    }

    @Test func aWriteGoesElsewhereAndTheHandshakeGoesOn() {
        let bench = Bench(members: 1) { _ in [slow.address] }
        bench.members[0].onRequest = { $0.serve() }
        #expect(bench.put(CallPolicy(timeout: .seconds(60))).isSuccess)
        wake(beside: bench)
        bench.run { bench.client.channels[slow.address]?.isUp != false }
        #expect(bench.client.channels[slow.address] != nil && connections == 1)
        #expect(slow.requests.isEmpty)
    }

    @Test func aSingleRoundDoesNotWait() {
        let bench = Bench(members: 0) { _ in [slow.address] }
        let policy = CallPolicy(timeout: .seconds(60), attempt: .milliseconds(50), rounds: 1)
        #expect(bench.range(policy).failure?.message.hasPrefix("no endpoint is reachable") == true)
    }
}
