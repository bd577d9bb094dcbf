import Base
import ClusterModel
import HostNetwork
import NetworkModel
import Testing
import UnitFiles
import Wire

/// Tests/Rig/isolation.py shows what the kernel makes of the rules.
@Suite struct IsolationTests {
    private var cluster = NetworkCluster(machines: 2)

    private static let back = "Port=80\n[X-Network]\nNetwork=shop_back"

    /// A container on the link of this index has that number in its MAC address and its address.
    private func host(_ containers: [Int: [String]], machine: String = "m1") -> HostNetwork {
        var host = cluster.host(machine)
        let subnet = cluster.plan.subnet(of: machine)!
        let links = containers.keys.map { #"{"ifindex":\#($0),"master":"podman-a1810"}"# }
        _ = host.facts.read(links: "[\(links.joined(separator: ","))]")
        host.subnetInUse = subnet
        host.containers = containers.compactMap { index, lines in
            let link = "link \(index) \(Self.mac(index)) \(subnet[UInt32(index)])/24"
            return LocalContainer(lines: lines + [link])
        }
        return host
    }

    private static func mac(_ index: Int) -> String { "02:00:00:00:00:" + String(index, radix: 16) }

    private func rules(_ host: HostNetwork, _ chain: String) -> String {
        let lines = host.isolation?.routedTable.commands(replacing: nil).split(separator: "\n")
        return (lines ?? []).filter { $0.hasPrefix("add rule inet martlet-isolation \(chain) ") }
            .joined(separator: "\n")
    }

    @Test(arguments: [
        ("shop:a", "", "network=shop_default cluster-apis=false"),
        ("a", "", "network=default cluster-apis=true"),
        ("a", "ClusterAPIs=no", "network=default cluster-apis=false"),
        ("shop:a", "Internal=yes", "network=shop_default internal cluster-apis=false"),
        (
            "shop:a", "Network=b a\nNetwork=b\nClusterAPIs=yes",
            "network=a network=b cluster-apis=true"
        ),
    ])
    func aUnitWithoutNetworksIsInItsNamespacesDefault(unit: String, text: String, lines: String)
        throws
    {
        let name = try UnitName(unit)
        let written = UnitSpec("[X-Network]\n\(text)", of: name).networks?.lines ?? []
        let container = LocalContainer(lines: [name.description, "10.89.0.1"] + written)
        #expect(container?.networks.lines.joined(separator: " ") == lines)
        #expect(container?.nameServers == ["10.89.0.1"])
    }

    @Test(arguments: ["Network=a;b", "Network=-a", "Network=%i", "Internal=maybe", "Networks=a"])
    func anInvalidSettingIsAFaultAndGrantsNothing(text: String) throws {
        var faults: [UnitFault] = []
        let spec = UnitSpec(UnitFile("[X-Network]\n\(text)"), of: try UnitName("shop:a"), &faults)
        #expect(faults.map(\.line) == [2] && spec.networks == UnitNetworks(namespace: "shop"))
    }

    @Test mutating func aNetworkHasItsServicesAndContainersOnEveryMachine() {
        cluster.submit("shop:db.service", Self.back)
        cluster.submit("shop:web.service")
        cluster.run("db", "shop:db.service", on: "m2")
        let job = ["shop:job.service", "network=shop_back"]
        cluster.view.networkStatuses["m2"] = host([200: job], machine: "m2").status(
            publicKey: NetworkCluster.key(2), firewall: nil, failure: nil)
        // No machine can add an address of another's subnet.
        cluster.view.networkStatuses["m2"]?.exposure?.containers.append(
            ContainerNetworks(address: "10.24.16.77", networks: ["shop_back"]))
        cluster.settle()
        let members = rules(host([20: job, 21: ["blog:web.service"]]), "net-shop_back")
        #expect(members.contains("ct original ip daddr { \(cluster.address("shop:db")) }"))
        #expect(members.contains("{ 10.24.16.20, 10.24.17.200, 10.24.17.9 }"))
    }

    @Test mutating func otherNetworksChangeNoRule() {
        let before = host([20: ["blog:web.service"]]).isolation?.routedTable
        cluster.submit("shop:db.service")
        cluster.run("db", "shop:db.service", on: "m2")
        #expect(before != nil && host([20: ["blog:web.service"]]).isolation?.routedTable == before)
    }

    @Test mutating func aServiceIsInItsOldAndNewNetworksDuringADeployment() {
        let (id, text) = (ServiceID("shop:db"), "[X-Service]\n\(Self.back)")
        cluster.view.projects["shop"] = ProjectRecord(phase: .deploying)
        cluster.view.projectUnits["shop:db.service"] = ProjectUnit(
            wanted: ProjectUnitState(text: text), before: ProjectUnitState(text: "[X-Service]"))
        cluster.submit("shop:db.service")
        #expect(cluster.plan.networks(of: id) == ["shop_back", "shop_default"])
        cluster.view.projects["shop"] = ProjectRecord(phase: .deployed)
        cluster.submit("shop:db.service", Self.back)
        #expect(cluster.plan.networks(of: id) == ["shop_back"])
        // An instance may outlast its unit's record.
        cluster.submit("shop:db.service", nil)
        #expect(cluster.plan.networks(of: id) == ["shop_back"])
    }

    @Test func onlyWhatIsOpenToEveryoneIsPublic() throws {
        let openings = try ["9100", "6379 from 192.0.2.0/24"].map { try FirewallOpening($0) }
        var host = cluster.host("m1") { ($0.isMember, $0.openings) = (true, openings) }
        host.unitPorts = [("a.service", PortRange(6379)), ("b.service", PortRange(25))].map {
            ($0, PortOpening(ports: $1, reach: .everyone))
        }
        let status = host.status(publicKey: "", firewall: nil, failure: nil)
        #expect(status?.exposure?.publicPorts == ["25/tcp", "9100/tcp"])
        #expect(status?.canIsolate == false && host.isolation == nil)
    }

    @Test func itStaysOnWhileTheStoreIsUnread() {
        var host = host([:])
        #expect(host.isolation?.isOn == false)
        host.wasIsolated = true
        #expect(host.isolation?.isOn == true)
    }

    @Test mutating func aCrossingIsListedUntilAFileAllowsIt() {
        cluster.submit("shop:db.service", Self.back)
        let keys = [
            #""\#(cluster.address("shop:db"))","tcp",80"#, #""192.168.0.2","tcp",22"#,
            #""\#(Self.mac(21))""#,
        ].map { #"{"elem":{"val":{"concat":["\#(Self.mac(20))",\#($0)]}}}"# }
        let listed = #"{"nftables":[{"set":{"elem":[\#(keys.joined(separator: ","))]}}]}"#
        let targets = [[], ["network=shop_back"], ["cluster-apis=true"]].map { lines in
            var host = host([
                20: ["blog:web.service"] + lines, 21: ["shop:admin.service", "network=shop_back"],
            ])
            host.crossings = Crossings(listed: [listed])
            return host.status(publicKey: "", firewall: nil, failure: nil)?.crossings.map(\.target)
        }
        #expect(
            targets == [
                ["shop:admin.service", "shop:db", "the machine m2"], ["the machine m2"],
                ["shop:admin.service", "shop:db"],
            ])
    }

    @Test mutating func aMachineOfAnEarlierReleaseIsAnObstacle() {
        cluster.view.networkStatuses["m1"]?.canIsolate = true
        #expect(IsolationReport(cluster.view).obstacle?.contains("'m2' cannot") == true)
        cluster.view.networkStatuses["m2"]?.canIsolate = true
        cluster.put(SystemKeys.isolation, [])
        cluster.view.networkStatuses["m1"]?.isolates = true
        let report = IsolationReport(cluster.view)
        #expect(report.obstacle == nil && report.lateMachines == ["m2"])
        #expect(cluster.view.network.isIsolated)
    }

    @Test func anAddressGoesToAnotherUnitAsLateAsPossible() throws {
        var released = ReleasedAddresses("3 a.service\n")
        released.add(2, of: "b.service")
        released = ReleasedAddresses(released.text)
        let (b, c) = (try UnitName("b"), try UnitName("c"))
        #expect(released.number(for: b, among: 2...4, taken: []) == 2)
        let numbers = [[], [4], [3, 4], [2, 3, 4]].map {
            released.number(for: c, among: 2...4, taken: $0)
        }
        #expect(numbers == [4, 3, 2, nil])
    }

    @Test mutating func newInstancesWaitForTheNextBatchButOneThatLeavesDoesNot() {
        var batches = ChangeBatches()
        var (now, delays) = (Instant.zero, [Instant.Span]())
        for _ in 0..<20 {
            batches.applied(from: now, to: now + .milliseconds(50))
            now = now + .milliseconds(50)
            #expect(batches.delay(isUrgent: true, at: now) == .seconds(0))
            delays.append(batches.delay(isUrgent: false, at: now))
            now = now + delays.last!
        }
        #expect(delays[10] == .seconds(0) && delays.last == .milliseconds(450))
        let key = cluster.run("db", "db.service", on: "m2")
        var records = cluster.host("m1").records
        #expect(!records.hasWithdrawal)
        records.apply(key, nil)
        #expect(records.hasWithdrawal)
    }
}
