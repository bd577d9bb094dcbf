import CloudConfig
import Foundation
import PlatformData
import Testing

@Suite struct NetworkTests {
    let cards = [
        NetworkCard(name: "ens3", macAddress: "bc:24:11:00:00:01"),
        NetworkCard(name: "ens4", macAddress: "bc:24:11:00:00:02"),
    ]

    func text(_ name: String) throws -> String {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
        return try String(contentsOf: folder.appending(path: "Cases/" + name), encoding: .utf8)
    }

    @Test(arguments: ["proxmox", "hetzner", "bond-1", "bond-2", "static-2"])
    func aFileReadsAlikeHoweverItIsSaved(name: String) throws {
        let plain = try text(name + ".yaml")
        let saved =
            "\u{FEFF}"
            + plain.replacing("\n  ", with: "\n\u{A0} ").replacing("\n", with: "\r\n").replacing(
                "bc:", with: "BC:")
        #expect(try seed(network: plain).findings == [])
        #expect(try seed(network: saved) == seed(network: plain))
        #expect(brokenInvariant(Array(plain.utf8)) == nil)
    }

    @Test func staticAddresses() throws {
        let data = try seed(network: text("proxmox.yaml"))
        #expect(
            data.file(
                "eth0.network", has: "PermanentMACAddress=bc:24:11:00:00:01", "DHCP=no",
                "Address=192.0.2.11/24", "Address=2001:db8::11/64", "DNS=192.0.2.53",
                "Domains=example.org", "[Route]\nGateway=192.0.2.1\n"))
    }

    @Test func bondsAndVLANs() throws {
        let first = try seed(network: text("bond-1.yaml"))
        #expect(
            first.file(
                "bond0.netdev", has: "MACAddress=bc:24:11:00:00:01", "Mode=802.3ad",
                "MIIMonitorSec=100ms"))
        #expect(
            first.file(
                "bond0.100.network", has: "Destination=10.8.0.0/16\nGateway=198.51.100.1\nMetric=50"
            ))
        #expect(first.file("br0.network", has: "Gateway=192.0.2.1\nGatewayOnLink=yes"))
        let second = try seed(network: text("bond-2.yaml"))
        #expect(
            second.file(
                "ens4.network", has: "Bond=bond0", "PrimarySlave=yes", "RequiredForOnline=no"))
        #expect(second.file("bond0.network", has: "VLAN=storage", "VLAN=front"))
        #expect(second.file("front.network", has: "Bridge=br0"))
    }

    @Test func openStack() throws {
        let data = try drive([
            "network_data.json": text("openstack.json").replacing("802.3ad", with: "4")
        ])
        #expect(data.findings == [])
        #expect(data.file("bond0.netdev", has: "Mode=802.3ad", "TransmitHashPolicy=layer3+4"))
        #expect(data.file("bond0.101.netdev", has: "Id=101", "MACAddress=bc:24:11:00:00:09"))
        #expect(
            data.file(
                "bond0.101.network", has: "Address=2001:db8::11/64", "Destination=::/0",
                "DNS=192.0.2.53"))
    }

    @Test func aCardIsFoundByItsNumberOrReportedAsMissing() throws {
        let data = try seed(
            network: "{version: 2, ethernets: {eth1: {dhcp4: true}, eno9: {dhcp4: true}}}")
        #expect(
            data.file(
                "eth1.network", has: "[Match]\nPermanentMACAddress=bc:24:11:00:00:02", cards: cards)
        )
        let findings = NetworkdFiles(data.network, cards: cards, existing: []).findings
        #expect(findings.count == 1)
        #expect(findings[0].message.contains("network-config: no network card matches 'eno9'"))
    }

    @Test(arguments: [nil, "", "network: {config: disabled}"])
    func withoutSettingsOnlyOurFilesAreRemoved(text: String?) throws {
        let network = try #require(seed(network: text).network)
        let names = ["10-own.network", "80-platform-eth0.network", "80-platform-eth0.network.d"]
        let removal = Plan.Entry(
            path: "/etc/systemd/network/80-platform-eth0.network", content: .absent)
        #expect(NetworkdFiles(network, cards: cards, existing: names).entries == [removal])
    }

    @Test func aKeyWithoutEffectGetsAWarning() throws {
        let data = try seed(
            network: "version: 2\nethernets:\n  eth0: {addresses: [192.0.2.5], gatway4: 192.0.2.1}")
        #expect(data.found(.warning, "line 3: 'ethernets.eth0.gatway4' is ignored"))
        #expect(data.found(.warning, "192.0.2.5/24 is used"))
    }

    @Test(arguments: [
        ("ethernets: {a: [", "invalid YAML"),
        ("ethernets:\n\ta: {}", "indent with spaces, not tabs"),
        ("ethernets: [a]", "line 2: 'ethernets' must be a mapping"),
        ("ethernets: {a: {addresses: [192.0.2.300/24]}}", "not '192.0.2.300/24'"),
        ("ethernets: {a: {addresses: [192.0.2.3/33]}}", "must be an IP address"),
        ("ethernets: {a: {dhcp4: maybe}}", "must be true or false"),
        ("ethernets: {a: {adresses: [192.0.2.3/24]}}", "no interface has an address"),
        (
            "ethernets:\n  first:\n    match:\n      macaddress:\n    addresses: [192.0.2.11/24]",
            "line 5: 'ethernets.first.match.macaddress' has no value"
        ),
        (
            #"ethernets: {a: {match: {name: ""}, dhcp4: true}}"#,
            "'ethernets.a.match.name' has no value"
        ),
        ("ethernets: {../a: {dhcp4: true}}", "invalid name"),
        (
            #"ethernets: {a: {nameservers: {search: ["x\nDNS=192.0.2.9"]}}}"#,
            "must be a domain name"
        ),
        ("bonds: {b: {interfaces: [a], dhcp4: true}}", "'a', which is not defined"),
        ("bonds: {b: {interfaces: [b], dhcp4: true}}", "form a loop"),
        ("vlans: {v: {link: a, id: 5000}}", "from 0 to 4094"),
    ])
    func malformedSettingsCostNeitherKeysNorUserData(text: String, message: String) throws {
        let data = try seed(network: "version: 2\n" + text)
        #expect(data.found(.error, "NoCloud seed: network-config") && data.found(.error, message))
        #expect(data.network == nil)
        #expect(data.text == userData && data.metadata?.sshKeys == [key])
    }

    @Test func theNumberOfInterfacesIsLimited() throws {
        let cards = (0...256).map { "  e\($0): {dhcp4: true}\n" }.joined()
        #expect(try seed(network: "version: 2\nethernets:\n" + cards).found(.error, "limit of 256"))
    }
}
