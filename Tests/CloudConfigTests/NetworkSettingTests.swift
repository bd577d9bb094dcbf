import CloudConfig
import Testing

@Suite struct NetworkSettingTests {
    @Test(arguments: [
        ("hostname: a", ""), ("martlet: {network: false, firewall: false}", ""),
        (
            "martlet: {network: {range: 10.8.0.0/14}}",
            "container-network = yes|network-range = 10.8.0.0/14"
        ),
        (
            "martlet: {firewall: {open: [80, 53/UDP from 10.0.0.0/8]}}",
            "firewall = yes|firewall-open = 80/tcp|firewall-open = 53/udp from 10.0.0.0/8"
        ),
        ("coreos: {flannel: {interface: eth1}}", "container-network = yes"),
        ("coreos: {flannel: {interface: eth1}}\nmartlet: {network: false}", ""),
        ("coreos: {units: [{name: flanneld.service, mask: true}]}", ""),
        (
            #"coreos: {units: [{name: flanneld.service, command: start, drop-ins: [{name: a.conf, content: '{ "Network": "10.1.0.0/16" }'}]}]}"#,
            "container-network = yes|network-range = 10.1.0.0/16"
        ),
    ])
    func settings(text: String, expected: String) throws {
        #expect(try written(text, MachineFacts()) ?? "" == expected)
    }

    @Test func anOmissionChangesNothingButARollbackDoes() throws {
        var machine = MachineFacts()
        machine.networkSettings = ["container-network = yes", "firewall = yes"]
        #expect(try written("hostname: a", machine) == nil)
        #expect(try written("martlet: {firewall: false}", machine) == "container-network = yes")
        machine.restoredNetworkSettings = []
        #expect(try written("hostname: a", machine) == "")
    }

    private func newImage(at address: String = "10.0.0.1") -> MachineFacts {
        var machine = MachineFacts()
        (machine.installation, machine.variables) = (.image, Variables(addresses: [address]))
        return machine
    }

    @Test func aNewMachineOfTheImageHasBothUnlessItDeclines() throws {
        var machine = newImage()
        #expect(try written("hostname: a", machine) == "container-network = yes|firewall = yes")
        #expect(try written("martlet: {firewall: false}", machine) == "container-network = yes")
        machine.stores = ["a"]
        #expect(try written("hostname: a", machine) == nil)
    }

    @Test func thePackageGuardsOnlyTheClusterUnlessItHasClosedEverythingBefore() throws {
        var machine = MachineFacts()
        machine.installation = .debianPackage
        let first = ["container-network = yes", "firewall = yes", "firewall-cluster-only = yes"]
        #expect(try written("hostname: a", machine) == first.joined(separator: "|"))
        machine.networkSettings = first
        #expect(try written("martlet: {firewall: true}", machine) == nil)
        #expect(try written("martlet: {firewall: false}", machine) == "container-network = yes")
        machine.networkSettings = ["firewall = yes"]
        #expect(
            try written("martlet: {firewall: {open: [80]}}", machine)
                == "firewall = yes|firewall-open = 80/tcp")
    }

    @Test func aStoreWithoutTLSAdmitsItsMembersAndPrivateAddresses() throws {
        let text =
            "coreos: {etcd2: {initial-cluster: 'a=http://203.0.113.1:2380,b=http://203.0.113.2:2380'}}"
        let lines = try #require(try written(text, newImage(at: "203.0.113.1"))).split(
            separator: "|")
        #expect(lines.count == 4 && lines[3].hasPrefix("firewall-open = 2390/tcp from 10.0.0.0/8 "))
        #expect(lines[3].hasSuffix(" 203.0.113.1 203.0.113.2"))
    }

    @Test(arguments: [
        ("10.0.0.1", "", false), ("203.0.113.1", "", true),
        ("203.0.113.1", "martlet: {firewall: {open: [all from 203.0.113.0/24]}}", false),
    ])
    func discoveryOnAPublicAddressNeedsItsOwnFirewall(
        address: String, more: String, isRefused: Bool
    ) throws {
        let text =
            "coreos: {etcd2: {discovery: 'https://discovery.test/1f', initial-advertise-peer-urls: 'http://\(address):2380'}}\n"
            + more
        let plan = Plan(
            try #require(read(text).config), for: newImage(at: address), naming: .ensure)
        #expect(plan.diagnostics.contains { $0.kind == .error } == isRefused)
    }

    /// Nil if the file is left alone.
    private func written(_ text: String, _ machine: MachineFacts) throws -> String? {
        let plan = Plan(try #require(read(text).config), for: machine, naming: .ensure)
        return plan.entries.first { $0.path == "/etc/martlet/network.conf" }.map {
            String(decoding: $0.bytes, as: UTF8.self).split(separator: "\n").dropFirst().joined(
                separator: "|")
        }
    }

    @Test(arguments: [
        ("network: maybe", "true or false"), ("network: {range: 10.8.0.1/16}", "invalid range"),
        ("network: {range: 10.8.0.0/24}", "from 8 to 22"),
        ("network: {range: 'fd00::/16'}", "IPv4"),
        ("network: {range: 127.0.0.0/8}", "invalid range"),
        ("firewall: {open: [70000]}", "invalid port"),
        ("firewall: {open: [80 from office]}", "invalid source"),
        ("firewall: {open: [all]}", "needs 'from'"),
    ])
    func mistakes(text: String, words: String) {
        let reading = read("martlet: {\(text)}")
        #expect(
            reading.config == nil && reading.diagnostics.contains { $0.message.contains(words) })
    }
}
