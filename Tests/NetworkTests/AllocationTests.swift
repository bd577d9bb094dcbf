import Base
import ClusterModel
import HostNetwork
import NetworkAllocation
import NetworkModel
import Problems
import Testing
import Wire

@Suite struct AllocationTests {
    private var cluster = NetworkCluster(machines: 3)

    @Test func aThousandMachinesGetDifferentSubnets() {
        let plan = NetworkCluster(machines: 1_001).plan
        #expect(Set(plan.peers.keys.compactMap(plan.subnet)).count == 1_001)
    }

    @Test func aClusterWithoutServicesOrNetworkGetsNoRecords() {
        var cluster = NetworkCluster()
        cluster.view.machines["m1"] = MachineRecord(address: "192.168.0.1")
        cluster.settle()
        #expect(cluster.stored.isEmpty)
    }

    @Test func aRangeThatIsUsedUpCanBeWidenedWithoutChangingAnAddress() {
        var cluster = NetworkCluster(machines: 4, range: "10.8.0.0/22")
        cluster.submit("db.service")
        let before = cluster.plan
        #expect(before.peers["m4"]?.refusal.contains("used up by 3 machines") == true)
        for name in ["m1", "m2", "m3"] {
            #expect(cluster.plan.range == before.range)
            cluster.view.networkStatuses[name]?.range = "10.8.0.0/20"
            cluster.settle()
        }
        #expect(cluster.plan.hasTunnels("m4") && cluster.plan.services == before.services)
        #expect(cluster.plan.peers["m3"] == before.peers["m3"])
    }

    @Test(arguments: [("172.24.0.0/14", true), ("10.24.0.0/20", true), ("10.24.0.0/16", false)])
    mutating func addressesDoNotChangeWhileAServiceRuns(range: String, isRefused: Bool) {
        let key = cluster.run("db", "db.service", on: "m2")
        let before = cluster.plan
        for name in before.peers.keys { cluster.view.networkStatuses[name]?.range = range }
        cluster.settle()
        #expect(cluster.plan.range == before.range && cluster.plan.services == before.services)
        #expect(cluster.plan.hasTunnels("m1") && (cluster.host("m1").obstacle != nil) == isRefused)
        cluster.put(key, nil)
        cluster.settle()
        #expect(cluster.plan.range?.description == range && cluster.host("m1").obstacle == nil)
    }

    @Test mutating func aMachineCannotTakeAnothersSubnetKeyOrRange() {
        let before = cluster.plan
        cluster.join(0, range: "172.16.0.0/12")
        cluster.view.networkStatuses["m0"]?.subnet = before.peers["m2"]!.subnet
        cluster.view.networkStatuses["m0"]?.publicKey = NetworkCluster.key(2)
        cluster.settle()
        #expect(
            cluster.plan.peers["m2"] == before.peers["m2"] && cluster.plan.range == before.range)
        #expect(
            cluster.plan.subnet(of: "m0") != before.subnet(of: "m2")
                && !cluster.plan.hasTunnels("m0"))
    }

    @Test mutating func textFromAWorkerDoesNotReachThePlan() {
        cluster.view.machines["m1"]?.address = "1.2.3.4 } accept"
        cluster.view.networkStatuses["m2"]?.publicKey += "\nAllowedIPs = 0.0.0.0/0"
        cluster.settle()
        #expect(
            cluster.plan.peers["m1"]?.address == "192.168.0.1" && !cluster.plan.hasTunnels("m2"))
    }

    @Test mutating func aMachineKeepsItsPlaceUntilItIsRemoved() {
        let before = cluster.plan.peers
        (cluster.view.machines["m2"], cluster.view.nodes["m2"]) = (nil, nil)
        cluster.settle()
        #expect(cluster.plan.peers == before)
        cluster.view.networkStatuses["m2"] = nil
        cluster.settle()
        #expect(cluster.plan.peers["m2"] == nil)
    }

    @Test mutating func aMachineOnAnEarlierReleaseIsReachedWithoutATunnel() {
        cluster.view.machines["m2"]?.hasNetwork = false
        cluster.settle()
        #expect(!cluster.plan.hasTunnels("m2") && cluster.plan.subnet(of: "m2") != nil)
    }

    @Test mutating func aLostPlanComesBackAsItWas() {
        cluster.join(0)
        cluster.submit("db.service")
        let before = cluster.plan
        for key in before.keys { cluster.put(key, nil) }
        cluster.settle()
        #expect(cluster.plan.peers == before.peers && cluster.plan.services == before.services)
    }

    @Test mutating func anAddressOutlastsItsInstancesAndForAnHourItsUnit() {
        cluster.submit("db.service")
        let address = cluster.address("db")
        cluster.put(cluster.run("db", "db.service", on: "m1"), nil)
        cluster.submit("db.service", nil)
        #expect(cluster.address("db") == address && IPv4Address(address) != nil)
        cluster.now = cluster.now + .seconds(3_600)
        cluster.settle()
        #expect(cluster.plan.services.isEmpty)
    }

    @Test mutating func templatesDeclareTheServicesOfTheirInstances() {
        cluster.submit("shop:web@.service", "Port=808%i")
        cluster.submit("db@.service", "Name=db%i\nPort=auto\n[X-Martlet]\nCount=2")
        #expect(
            cluster.plan.services.keys.sorted().map(\.description) == ["db1", "db2", "shop:web"])
    }

    @Test mutating func aRefusedUnitTakesNoRouteAndEntersNoNetwork() {
        let container = "Port=80\n[Container]\nImage=a\n"
        cluster.submit("blog:a.service", container)
        cluster.submit("blog:b.service", "Meta.Route=127.1.0.2:80\n" + container)
        cluster.submit("blog:c.service", container + "[X-Network]\nNetwork=shop_default")
        #expect(cluster.plan.services.values.count(where: \.declared) == 3)
        cluster.put(Confinement.key(of: "blog"), Confinement(processes: 9).encoded)
        cluster.settle()
        let declared = cluster.plan.services.filter(\.value.declared)
        #expect(declared.keys.map(\.description) == ["blog:a"])
    }

    @Test mutating func thePortsOfAnImportedServiceShareAnAddress() {
        cluster.submit(
            "a.service",
            "Port=auto\nMeta.Route=127.130.1.1:80\n[X-Service b]\nName=a-81\nPort=auto\nMeta.Route=127.130.1.1:81"
        )
        #expect(cluster.address("a") == cluster.address("a-81"))
    }

    @Test func aServiceWithoutAnAddressIsAProblem() {
        var cluster = NetworkCluster(machines: 1, range: "10.8.0.0/22")
        cluster.submit("a@.service", "Name=a%i\nPort=80\n[X-Martlet]\nCount=255")
        #expect(Set(cluster.plan.services.values.map(\.address)).count == 255)
        #expect(
            cluster.view.assessment(at: .zero).transitions.count {
                $0.kind == .serviceWithoutAddress
            } == 1)
    }

    @Test mutating func brokenPairsAreListedOnceUnderTheMachineThatIsInMost() {
        cluster.view.networkStatuses["m1"]?.unreachable = ["m3"]
        cluster.view.networkStatuses["m3"]?.unreachable = ["m1", "m2"]
        cluster.view.networkStatuses["m2"]?.dropsLargePackets = ["m1"]
        let ids = { (view: ClusterView) in view.assessment(at: .zero).transitions.map(\.id) }
        #expect(ids(cluster.view) == ["tunnel/m3", "mtu/m1"])
        cluster.view.machines["m3"] = nil
        #expect(!ids(cluster.view).contains { $0.hasPrefix("tunnel/") })
    }

    /// Former leaders deliver their transactions late, while machines and units come and go.
    @Test(arguments: 1...10 as ClosedRange<UInt64>)
    func lateTransactionsNeverShareOrMoveAnything(seed: UInt64) {
        var random = SeededGenerator(seed: seed, name: "allocation")
        var (cluster, late) = (NetworkCluster(machines: 1), [TxnRequest]())
        for _ in 0..<150 {
            let (number, before) = (Int(random.below(8)) + 2, cluster.plan)
            switch random.below(5) {
            case 0: cluster.join(number)
            case 1:
                (cluster.view.machines["m\(number)"], cluster.view.networkStatuses["m\(number)"]) =
                    (nil, nil)
            case 2: cluster.submit("s\(number).service", random.below(2) == 0 ? "Port=80" : nil)
            case 3:
                late += [cluster.allocator.transaction(for: cluster.view, at: .zero)].compactMap {
                    $0
                }
            default: if let request = late.randomElement(using: &random) { cluster.commit(request) }
            }
            let plan = cluster.plan
            #expect(Set(plan.peers.values.map(\.subnet)).count == plan.peers.count)
            #expect(plan.peers.allSatisfy { before.peers[$0]?.subnet ?? $1.subnet == $1.subnet })
            #expect(before.services.allSatisfy { plan.services[$0]?.address == $1.address })
        }
    }
}
