import ClusterModel
import HostNetwork
import NetworkModel
import Testing
import UnitFiles
import Wire

@Suite struct ClosedPortTests {
    private var cluster = NetworkCluster(machines: 2)

    private mutating func turnOnFirewall(of machine: String, open: [String] = []) throws {
        let openings = try open.map { try FirewallOpening($0) }
        let host = cluster.host(machine) { $0.openings = openings }
        cluster.view.networkStatuses[machine] = host.status(
            publicKey: "", firewall: host.firewall, failure: nil)
    }

    private func closed(_ port: UInt16, public opened: [PortRange] = []) -> [String] {
        ClosedPort.all(among: [port], public: opened, in: cluster.view).flatMap(\.machines)
    }

    @Test mutating func aPortIsClosedWhereAFirewallIsOnUnlessItIsPublic() throws {
        #expect(closed(80) == [])
        try turnOnFirewall(of: "m2")
        #expect(closed(80) == ["m2"] && closed(22) == ["m2"])
        #expect(closed(80, public: [PortRange(80)]) == [])
        #expect(closed(80, public: [PortRange(80, isUDP: true)]) == ["m2"])
    }

    @Test(arguments: [
        ("80", true), ("70-90", true), ("80 from 192.0.2.0/24", true), ("80/udp", false),
        ("all from 10.0.0.0/8", false),
    ])
    mutating func theCloudConfigMayHaveOpenedIt(opening: String, isOpen: Bool) throws {
        try turnOnFirewall(of: "m1", open: [opening])
        #expect(closed(80).isEmpty == isOpen)
    }
}
