import HostNetwork
import NetworkModel
import Testing
import Wire

@Suite struct DatagramRoutesTests {
    private var cluster = NetworkCluster(machines: 3)

    private func isStale(
        _ destination: String, _ target: String, isEstablished: Bool = false, silent: String? = nil
    ) throws -> Bool {
        var host = cluster.host("m1")
        let peers = try #require(host.tunnel).peers
        let answers = peers.filter { $0.name != silent }
            .map { PeerMonitor.Probe($0.subnet.gateway, isLarge: true) }
        for _ in 0..<5 { _ = host.monitor.round(peers, answers: Set(answers)) }
        _ = host.facts.read(links: #"[{"mtu":1500,"addr_info":[{"local":"192.168.0.1"}]}]"#)
        host.facts.read(
            netavark: """
                ip daddr 127.0.0.1 udp dport 1514 dnat ip to 10.24.16.4:514
                udp dport 1514 dnat ip to 10.24.16.5:514
                tcp dport 53 dnat ip to 10.24.16.5:53
                """)
        let ends = [destination, target].map { text in
            let parts = text.split(separator: ":")
            return DatagramRoutes.End(IPv4Address(parts[0])!, UInt16(parts[1])!)
        }
        return host.serviceForwarding(try #require(host.tunnel)).datagrams.isStale(
            sentTo: ends[0], deliveredTo: ends[1], isEstablished: isEstablished)
    }

    @Test mutating func aFlowToAnUndeclaredPortEndsWithItsInstance() throws {
        let old = cluster.run("sink", "sink.service", on: "m2")
        cluster.run("sink", "sink.service", on: "m3")
        let sink = cluster.address("sink") + ":8125"
        #expect(try !isStale(sink, "10.24.17.9:8125") && isStale(sink, sink))
        cluster.put(old, nil)
        // Another service takes over the container's address.
        cluster.run("other", "other.service", on: "m2")
        #expect(try isStale(sink, "10.24.17.9:8125") && !isStale(sink, "10.24.18.9:8125"))
    }

    @Test mutating func aConnectionEndsOnlyWhenItsInstanceHasLeftAndItsMachineIsSilent() throws {
        let old = cluster.run("db", "db.service", on: "m2")
        let db = cluster.address("db") + ":5432"
        func isReset(silent: String?) throws -> Bool {
            try isStale(db, "10.24.17.9:5432", isEstablished: true, silent: silent)
        }
        // The only instance is still registered, so the connection may outlast a partition.
        #expect(try !isReset(silent: "m2"))
        cluster.put(old, nil)
        #expect(try isReset(silent: "m2") && !isReset(silent: nil))
        cluster.run("db", "db.service", on: "m3")
        #expect(try isReset(silent: "m2") && !isReset(silent: nil) && !isReset(silent: "m3"))
        #expect(
            try !isStale("10.24.17.9:5432", "10.24.17.9:5432", isEstablished: true, silent: "m2"))
    }

    @Test mutating func aUnitWithoutAContainerHasOnlyItsPort() throws {
        cluster.run("dns", "dns.service", on: "m2") {
            ($0.containerAddress, $0.transport) = ("", .udp)
        }
        let dns = cluster.address("dns") + ":53"
        #expect(try !isStale(dns, "10.24.17.1:20001") && isStale(dns, "10.24.17.1:20002"))
    }

    @Test mutating func aPortOfTheIngressFollowsItsInstance() throws {
        let port = IngressPort(name: "5353/udp", targets: [IngressTarget(service: "dns", port: 80)])
        cluster.put(SystemKeys.ingressHead, IngressHead(machines: ["m1"], ports: [port]).encoded)
        let old = cluster.run("dns", "dns.service", on: "m2") { $0.transport = .udp }
        let own = "192.168.0.1:5353"
        #expect(try !isStale(own, "10.24.17.9:80") && isStale(own, own))
        cluster.put(old, nil)
        cluster.run("dns", "dns.service", on: "m3") { $0.transport = .udp }
        #expect(try isStale(own, "10.24.17.9:80") && !isStale(own, "10.24.18.9:80"))
        #expect(
            ["m1", "m2"].map { cluster.host($0).rules.contains("udp dport 5353") } == [true, false])
    }

    @Test(arguments: [
        ("192.168.0.1:1514", "192.168.0.1:1514", true),
        ("192.168.0.1:1514", "10.24.16.6:514", true),
        ("192.168.0.1:1514", "10.24.16.5:514", false),
        ("192.168.0.2:1514", "192.168.0.2:1514", false),
        ("192.168.0.1:53", "192.168.0.1:53", false),
    ])
    func aPublishedPortLeadsToItsContainer(destination: String, target: String, isDeleted: Bool)
        throws
    {
        #expect(try isStale(destination, target) == isDeleted)
    }
}
