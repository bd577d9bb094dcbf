import Base
import Ingress
import Testing
import Wire

struct ReadinessCheckTests {
    /// The seconds for which a shutdown is held while haproxy has this table.
    private func wait(_ table: String?, hasOthers: Bool = true) -> Int {
        var check = ReadinessCheck()
        check.shutdownBegins(hasOthers: hasOthers, at: .zero)
        return (0...999).first { second in
            check.advance(table: table, at: .zero + .seconds(UInt64(second)))
            return !check.holdsShutdown
        } ?? .max
    }

    @Test func aShutdownWaitsOnlyIfABalancerMayHaveAnotherMachine() {
        let unasked = "# table: ready, type: integer, size:16, used:0\n"
        let asked = unasked + "0x1: key=1 use=0 exp=9 shard=0\n"
        #expect(wait(unasked) == 0 && wait(asked, hasOthers: false) == 0)
        #expect(wait(asked) == 65 && wait(nil) == 65)
    }

    @Test(arguments: [["m1"], ["m1", "m2"]])
    func aMachineThatHasStartedWithoutTheStoreKnowsOfTheOthers(machines: [String]) {
        var cluster = IngressCluster(machines: machines)
        cluster.submit("web.service", "a.test")
        var state = IngressState(machine: "m1")
        for record in cluster.state().saved.records { state.apply(record.key, record.value) }
        #expect(state.isIngressMachine && state.hasOtherIngressMachines == (machines.count > 1))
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
