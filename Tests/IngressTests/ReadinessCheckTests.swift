import Base
import Ingress
import Testing

struct ReadinessCheckTests {
    /// The seconds for which a shutdown is held. Each balancer asks at its interval.
    private func wait(intervals: [Int], hasOthers: Bool = true, isSilent: Bool = false) -> Int {
        var check = ReadinessCheck()
        check.shutdownBegins(hasOthers: hasOthers, at: .zero)
        return (0...999).first { second in
            let rows = intervals.map { "0x1: key=::1 use=0 exp=9 shard=0 gpc0=\(second / $0)\n" }
            let table = "# table: ready, type: ipv6, size:256\n" + rows.joined()
            check.advance(table: isSilent ? nil : table, at: .zero + .seconds(UInt64(second)))
            return !check.holdsShutdown
        } ?? .max
    }

    @Test func aShutdownWaitsForTheSlowestBalancerAndForNobodyElse() {
        #expect(wait(intervals: []) == 0 && wait(intervals: [15], hasOthers: false) == 0)
        #expect(wait(intervals: [1]) == 8 && wait(intervals: [2, 30]) == 95)
        #expect(wait(intervals: [500]) == 120 && wait(intervals: [1], isSilent: true) == 120)
    }

    @Test func theCheckPassesAgainIfNoShutdownFollows() {
        var check = ReadinessCheck()
        check.shutdownBegins(hasOthers: true, at: .zero)
        check.advance(table: "# table: ready\n", at: .zero)
        check.advance(table: nil, at: .zero + .seconds(119))
        #expect(!check.isPassing)
        check.advance(table: nil, at: .zero + .seconds(120))
        #expect(check.isPassing)
    }

    @Test func itFailsWithoutAReloadAlsoOnAFullDisk() {
        var cluster = IngressCluster()
        cluster.submit("web.service", "a.test")
        let old = ProxyConfig(cluster.sites, after: nil)
        cluster.submit("web.service", "b.test")
        var state = cluster.state()
        state.isReady = false
        let wanted = ProxyConfig(state.sites(at: .zero), after: old)
        #expect(old.taking(instancesOf: wanted).commands(after: old) == ["disable server ready/s0"])
    }
}
