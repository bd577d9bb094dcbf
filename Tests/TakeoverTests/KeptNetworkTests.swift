import Base
import CloudConfig
import PlatformData
import Takeover
import Testing

/// The files for systemd-networkd that the new system makes of the old one's network.
@Suite struct KeptNetworkTests {
    private func files(_ links: [String], _ changes: [String: String?] = [:]) throws -> String {
        let machine = report(changes.merging(["links": "[\(links.joined(separator: ","))]"]) { $1 })
        let lines = String(decoding: KeptFiles(of: machine).input, as: UTF8.self).split(
            separator: "\n")
        let seed = try SourceData(noCloud: "seed") { name in
            lines.map { $0.split(separator: " ") }.first {
                $0.count == 3 && $0[1].hasSuffix("/" + name)
            }
            .flatMap { Base64.decode(String($0[2])) }
        }
        #expect(seed.findings == [])
        return NetworkdFiles(seed.network, cards: [], existing: []).entries
            .map { String(decoding: $0.bytes, as: UTF8.self) }.joined()
    }

    @Test func aStaticAddressKeepsItsRoutesAndNameServers() throws {
        let text = try files(
            [card("eth0", "203.0.113.1/32", "2001:db8::1/64")],
            [
                "routes4":
                    #"[{"dst":"default","gateway":"172.31.1.1","dev":"eth0"},{"dst":"172.31.1.1","dev":"eth0"},{"dst":"172.17.0.0/16","dev":"docker0"}]"#,
                "routes6":
                    #"[{"dst":"default","gateway":"fe80::1","dev":"eth0","metric":1024},{"dst":"2001:db8::/64","dev":"eth0","protocol":"kernel"}]"#,
                "resolver": "nameserver 192.0.2.53\nnameserver 127.0.0.53\nsearch . example.org",
            ])
        for lines in [
            "PermanentMACAddress=52:54:00:00:00:00", "DHCP=no",
            "Address=203.0.113.1/32\nAddress=2001:db8::1/64",
            "DNS=192.0.2.53\nDomains=example.org",
            "Destination=0.0.0.0/0\nGateway=172.31.1.1\nGatewayOnLink=yes",
            "Destination=172.31.1.1/32\nScope=link", "Destination=::/0\nGateway=fe80::1",
        ] {
            #expect(text.contains(lines), "\(text)")
        }
        #expect(
            !text.contains("172.17.") && !text.contains("127.0.0.53")
                && !text.contains("2001:db8::/64"))
    }

    @Test func leasesStayLeasesAndKeepTheirOrder() throws {
        let text = try files([
            card("eth0", "203.0.113.1/24", dynamic: true),
            card("eth1", "10.0.0.2/32", dynamic: true),
        ])
        #expect(text.matches(of: /RouteMetric=(\d+)/).map(\.1) == ["0", "2048"])
        #expect(!text.contains("\nAddress=") && !text.contains("[Route]"))
    }

    @Test func aVLANOnABondIsKeptAndContainersLinksAreNot() throws {
        let text = try files([
            card("eth0", more: #""master":"bond0","permaddr":"52:54:00:00:00:aa","#),
            card("eth1", more: #""master":"bond0","#),
            card(
                "bond0",
                more:
                    #""linkinfo":{"info_kind":"bond","info_data":{"mode":"802.3ad","miimon":100}},"#
            ),
            card(
                "vlan7", "203.0.113.1/24",
                more: #""link":"bond0","linkinfo":{"info_kind":"vlan","info_data":{"id":7}},"#),
            card("docker0", "172.17.0.1/16", more: #""linkinfo":{"info_kind":"bridge"},"#),
            card("veth1", more: #""master":"docker0","linkinfo":{"info_kind":"veth"},"#),
        ])
        for lines in [
            "PermanentMACAddress=52:54:00:00:00:aa", "Bond=bond0", "Mode=802.3ad", "VLAN=vlan7",
            "Id=7", "Address=203.0.113.1/24",
        ] {
            #expect(text.contains(lines), "\(text)")
        }
        #expect(!text.contains("docker0"))
    }
}
