import ClusterModel
import HostNetwork
import NetworkModel
import Testing
import UnitFiles
import Wire

@Suite struct HostNetworkTests {
    private var cluster = NetworkCluster(machines: 3)

    private static let links =
        #"[{"ifname":"eth0","mtu":1400,"addr_info":[{"local":"192.168.0.1"}]}]"#

    @Test mutating func onlyHealthyInstancesOfTheBestPriorityGetConnections() {
        cluster.run("web", "web@1.service", on: "m1") { $0.weight = 3 }
        cluster.run("web", "web@2.service", on: "m2") { $0.weight = 1 }
        cluster.run("web", "web@3.service", on: "m3") { $0.condition = .draining }
        cluster.run("web", "web@4.service", on: "m3") { $0.priority = 1 }
        let rules = cluster.host("m1").rules
        #expect(rules.contains("mod 4 map { 0-2 : 10.24.16.9 . 80, 3 : 10.24.17.9 . 80 }"))
        #expect(
            rules.contains("{ 0-2 : 10.24.16.9, 3 : 10.24.17.9 }") && !rules.contains("10.24.18."))
    }

    @Test mutating func machinesBehindNATCallOutAndMeetThroughAnother() throws {
        cluster.view.machines["m2"]?.address = "10.24.17.1"
        cluster.view.machines["m3"]?.address = "10.24.18.1"
        cluster.settle()
        let open = try #require(cluster.host("m1").tunnel).configuration(privateKey: "")
        #expect(
            open.contains("AllowedIPs = 10.24.18.0/24") && !open.contains("Endpoint")
                && !open.contains("Keepalive"))
        let hidden = try #require(cluster.host("m2").tunnel).configuration(privateKey: "")
        #expect(
            hidden.hasSuffix(
                "Endpoint = 192.168.0.1:2384\nAllowedIPs = 10.24.16.0/24, 10.24.18.0/24\nPersistentKeepalive = 20\n"
            ))
        #expect(
            cluster.host("m1").firewall?.table.commands(replacing: nil).contains(
                "udp ct original proto-dst 2384") == true)
    }

    @Test mutating func anInstanceCannotClaimAnotherMachinesAddress() {
        cluster.run("a", "a.service", on: "m3") { $0.containerAddress = "10.24.17.9" }
        cluster.run("b", "b.service", on: "m3") { $0.address = "10.24.17.9" }
        cluster.run("c", "c.service", on: "m3") {
            ($0.machine, $0.containerAddress) = ("m2", "10.24.17.9")
        }
        let rules = cluster.host("m1").rules
        #expect(!rules.contains("10.24.17.") && rules.contains("10.24.18.1 . 20001"))
    }

    @Test func containersThatLostPodmansRulesAreReportedUntilTheyRestart() {
        var host = cluster.host("m1")
        _ = host.facts.read(links: #"[{"ifindex":7,"master":"podman0"}]"#)
        host.facts.read(tables: "")
        #expect(host.obstacle == nil)
        for tables in ["table inet netavark", "", "table inet netavark"] {
            host.facts.read(tables: tables)
        }
        #expect(host.obstacle?.contains("rules of 1 container;") == true)
        _ = host.facts.read(links: #"[{"ifindex":8,"master":"podman0"}]"#)
        #expect(host.obstacle == nil)
    }

    @Test mutating func aMachineIsAdmittedFromTheAddressesThatItConnectsFrom() throws {
        var host = cluster.host("m1")
        host.findSources { $0 == "192.168.0.2" ? "192.0.2.1" : "0.0.0.0/0" }
        cluster.view.networkStatuses["m1"] = host.status(
            publicKey: NetworkCluster.key(1), firewall: nil, failure: nil)
        cluster.settle()
        let rules = try #require(cluster.host("m2").firewall).table.commands(replacing: nil)
        #expect(rules.contains("ip saddr { 192.0.2.1, 192.168.0.1, 192.168.0.2, 192.168.0.3 }"))
    }

    @Test func aMachineGetsItsSubnetBackAfterTheNetworkWasOff() {
        var cluster = NetworkCluster()
        cluster.join(1)
        var host = cluster.host("m1")
        host.lastSubnet = AddressRange("10.24.17.0/24")
        cluster.view.networkStatuses["m1"] = host.status(
            publicKey: NetworkCluster.key(1), firewall: nil, failure: nil)
        cluster.settle()
        #expect(cluster.plan.subnet(of: "m1") == host.lastSubnet)
    }

    @Test(arguments: ["m1", "m2"])
    func containersInAnotherMachinesSubnetAreReported(machine: String) {
        var host = cluster.host(machine)
        host.facts.read(routes: "podman-0a1811\t0011180A\t0\t0\t0\t0\t0\t00FFFFFF")
        #expect((host.obstacle?.contains("subnet 10.24.17.0/24") == true) == (machine == "m1"))
    }

    @Test mutating func aLocalPublishedPortIsSkipped() {
        cluster.run("a", "a.service", on: "m1") { $0.containerAddress = "" }
        var host = cluster.host("m1")
        _ = host.facts.read(links: Self.links)
        host.facts.read(netavark: "\t\ttcp dport 20001 dnat ip to 10.88.0.5:80\n")
        #expect(host.rules.contains("{ 0 : 10.88.0.5 . 80 }") && host.tunnel?.mtu == 1_320)
    }

    @Test mutating func anInstanceIsKeptWhileItsDiscoveryIsDown() {
        let (key, node) = (
            cluster.run("db", "db.service", on: "m2"), SystemKeys.nodes + Array("m2".utf8)
        )
        var host = cluster.host("m1")
        host.records.apply(key, nil)
        _ = host.records.review()
        host.records.apply(node, nil)
        for _ in 0..<5 { _ = host.records.review() }
        #expect(
            host.rules.contains("10.24.17.9")
                && host.records.saved.records.contains { $0.key == key })
        host.records.apply(node, cluster.stored[node])
        for _ in 0..<2 { _ = host.records.review() }
        #expect(!host.rules.contains("10.24.17.9"))
    }

    @Test mutating func aChangeTouchesOnlyItsOwnChain() throws {
        for name in ["a", "b"] { cluster.run(name, "\(name).service", on: "m1") }
        let tunnel = try #require(cluster.host("m1").tunnel)
        let old = cluster.host("m1").serviceForwarding(tunnel).table
        cluster.run("b", "b.service", on: "m2")
        let lines = cluster.host("m1").serviceForwarding(tunnel).table.commands(replacing: old)
            .split(
                separator: "\n")
        #expect(lines.count == 3 && lines.allSatisfy { $0.contains("to-\(cluster.address("b"))") })
    }

    @Test mutating func silentPeersAreAvoidedAndNarrowPathsAreFound() throws {
        for machine in ["m2", "m3"] { cluster.run("web", "web.service", on: machine) }
        var host = cluster.host("m1")
        let peers = try #require(host.tunnel).peers
        var probes: [PeerMonitor.Probe] = []
        for _ in 0..<5 {
            let answers = probes.filter { $0.address == peers[1].subnet.gateway && !$0.isLarge }
            probes = host.monitor.round(peers, answers: Set(answers))
        }
        #expect(host.monitor.unreachable == ["m2"] && host.monitor.dropsLargePackets == ["m3"])
        #expect(!host.rules.contains("10.24.17.9"))
        _ = host.monitor.round(peers, answers: Set(probes))
        #expect(host.rules.contains("10.24.17.9") && host.monitor.dropsLargePackets.isEmpty)
    }

    @Test func anOverlappingRangeIsNeitherUsedNorProposed() {
        var host = cluster.host("m1") { $0.range = AddressRange("10.24.0.0/13") }
        host.facts.read(
            routes:
                "eth0\t00000000\t0100A8C0\t3\t0\t0\t0\t00000000\neth1\t0000190A\t0\t1\t0\t0\t0\t0000FFFF\n"
        )
        #expect(
            host.tunnel == nil && host.obstacle?.contains("overlaps 10.25.0.0/16 on 'eth1'") == true
        )
        #expect(host.status(publicKey: "", firewall: nil, failure: nil)?.wantsNetwork == false)
    }

    @Test func anOpeningLimitsTheSourcesOfTheSamePort() throws {
        let openings = try ["22 from 192.0.2.0/24, 2001:db8::/32", "53/UDP"].map {
            try FirewallOpening($0)
        }
        var host = cluster.host("m1") { $0.openings = openings }
        host.unitPorts = [("proxy.service", PortOpening(ports: PortRange(80), reach: .everyone))]
        let ports =
            host.status(publicKey: "", firewall: host.firewall, failure: nil)?.openPorts ?? []
        #expect(
            ports.map { "\($0.ports) \($0.sources.count)" } == [
                "icmp 0", "22/tcp 2", "53/udp 0", "80/tcp 0",
            ])
        let rules = try #require(host.firewall).table.commands(replacing: nil).split(
            separator: "\n")
        #expect(
            rules.filter { $0.contains("proto-dst 22 ") }.map { $0.contains("saddr") } == [
                true, true,
            ])
    }

    @Test mutating func unansweredConnectionsMakeAServiceUnreachable() {
        cluster.submit("db.service")
        let (address, records) = (cluster.address("db"), cluster.host("m1").records)
        var counts = ConnectionCounts()
        let results = [(5, 5), (10, 10), (20, 10), (30, 11)].map { sent, answered in
            let elements = [("original", sent), ("reply", answered)].map {
                #"{"elem":{"val":{"concat":["\#(address)","\#($0)"]},"counter":{"packets":\#($1)}}}"#
            }
            counts.observe(
                #"{"nftables":[{"set":{"elem":[\#(elements.joined(separator: ","))]}}]}"#, records)
            return counts.unreachable
        }
        #expect(results == [[], [], [], ["db"]])
    }

    @Test(
        arguments: [
            ("nothing", nil), ("resolve", "dns"), ("list chain", "address"), ("ping", "tunnel"),
            ("-s1392", "tunnel"),
            ("m1 timeout", "firewall"), ("timeout", "instance"),
        ] as [(String, String?)])
    mutating func aTraceNamesTheStepThatFails(failing: String, step: String?) {
        cluster.run("db", "db.service", on: "m2")
        let address = cluster.address("db")
        let trace = NetworkTrace(
            ServiceID("db"), name: "db", from: "m1", unit: nil, cluster.catalog
        ) { machine, words in
            (!([machine] + words).joined(separator: " ").contains(failing), address)
        }
        #expect(trace.failure?.kind.rawValue == step)
    }
}
