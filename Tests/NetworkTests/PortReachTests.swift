import Base
import ClusterModel
import HostNetwork
import NetworkModel
import Testing
import UnitFiles
import Wire

@Suite struct PortReachTests {
    private var cluster = NetworkCluster(machines: 2)

    private mutating func report(_ machine: String, firewall: Bool = true, open: [String] = [])
        throws
    {
        let openings = try open.map { try FirewallOpening($0) }
        let host = cluster.host(machine) { $0.openings = openings }
        cluster.view.networkStatuses[machine] = host.status(
            publicKey: "", firewall: firewall ? host.firewall : nil, failure: nil)
    }

    private func openings(_ text: String, of name: String = "a.service") throws -> [PortOpening] {
        PortOpening.all(in: UnitFile(text.replacing(";", with: "\n")), of: try UnitName(name))
    }

    private static let quadlet = "[Container];Image=a;"

    @Test(arguments: [
        ("PublishPort=5432:5432", ["5432/tcp private addresses"]),
        ("PublishPort=10.0.0.5:53:53/udp", ["53/udp private addresses"]),
        ("PublishPort=0.0.0.0:25:25;PublishPort=[::]:25:25", ["25/tcp anywhere"]),
        ("PublishPort=192.0.2.1:70-71:80-81", ["70-71/tcp anywhere"]),
        ("PublishPort=25:25;[X-Martlet];Public=25", ["25/tcp anywhere"]),
        (
            "PublishPort=25:25;[X-Martlet];Public=25/udp",
            ["25/udp anywhere", "25/tcp private addresses"]
        ),
        ("PublishPort=127.0.0.1:25:25;PublishPort=[::1]:26:26;PublishPort=27", []),
        ("[X-Service];Port=6379", []),
        ("PublishPort=3000:80;[X-Service];Port=80;Domain=a.test", ["3000/tcp private addresses"]),
    ])
    func aPortIsPublicOnlyIfTheFileSaysSo(text: String, expected: [String]) throws {
        #expect(
            try openings(Self.quadlet + text).map { "\($0.ports) \($0.reach.clients)" } == expected)
    }

    @Test func aUnitThatRunsDockerItselfFollowsTheSameRule() throws {
        let text =
            "[Service];ExecStart=/usr/bin/docker run -p 80%i:80 --publish=0.0.0.0:25:25 -p ${P}:9 a"
        #expect(try openings(text, of: "a@1.service").map(\.line) == ["25/tcp", "801/tcp,private"])
    }

    @Test(
        arguments: ["password=staff", "allow=192.0.2.0/24"],
        ["3000:80", "0.0.0.0:3000:80", "3000-3001:79-80"])
    func noPortBypassesARestrictedDomain(option: String, publication: String) throws {
        let text =
            "PublishPort=\(publication);PublishPort=22:22;[X-Service];Port=80;Domain=a.test/admin \(option)"
        let all = try openings(Self.quadlet + text)
        #expect(all.filter(\.isOpen).map(\.ports) == [PortRange(22)])
        #expect(all.contains { $0.reach == .guarded(domain: "a.test/admin") })
    }

    @Test(arguments: [
        ("password=staff", "", true), ("password=staff", " allow=10.0.0.0/8", true),
        ("allow=10.0.0.0/8", "", true), ("allow=10.0.0.0/8", " allow=10.0.0.0/8", false),
        ("hsts=yes", "", false),
    ])
    func norDoesAPortOfTheIngress(domain: String, port: String, isRefused: Bool) throws {
        let text =
            "[X-Service]\nPort=80\nDomain=a.test \(domain)\n[X-Service raw]\nPort=80\nIngressPort=81\(port)\n"
        #expect((UnitFile(text).bypass(of: try UnitName("a.service")) != nil) == isRefused)
    }

    @Test func theFirewallAdmitsOnlyPrivateAddressesToAPrivatePort() throws {
        var host = cluster.host("m1") { _ in }
        host.unitPorts = ["5432/tcp,private", "25/tcp"].compactMap { PortOpening(line: $0) }.map {
            ("a.service", $0)
        }
        let status = try #require(host.status(publicKey: "", firewall: host.firewall, failure: nil))
        let clients = status.openPorts.filter { $0.reason.contains("a.service") }.map {
            "\($0.ports) \($0.clients)"
        }
        #expect(clients == ["25/tcp anywhere", "5432/tcp private addresses"])
        #expect(status.exposure?.publicPorts == ["25/tcp"])
    }

    @Test(arguments: [
        ("80", "anywhere, by the cloud-config"), ("70-90", "anywhere, by the cloud-config"),
        ("80 from 192.0.2.0/24", "192.0.2.0/24, by the cloud-config"),
        ("80/udp", "private addresses"),
    ])
    mutating func theCloudConfigMayHaveOpenedIt(opening: String, clients: String) throws {
        try report("m1", open: [opening])
        try report("m2")
        let port = PortOpening(ports: PortRange(80), reach: .privateAddresses)
        #expect(PortReach(port, in: cluster.view).clients == clients)
    }

    @Test mutating func aMachineWithoutAFirewallIsNamed() throws {
        try report("m1")
        try report("m2", firewall: false)
        let port = PortOpening(ports: PortRange(80), reach: .privateAddresses)
        #expect(PortReach(port, in: cluster.view).clients == "anywhere, without a firewall on 'm2'")
    }
}
