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
        let file = try #require(read(text).config).files.first {
            $0.path == "/etc/martlet/network.conf"
        }
        let lines = String(decoding: file?.content ?? [], as: UTF8.self).split(separator: "\n")
            .dropFirst()
        #expect(lines.joined(separator: "|") == expected)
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
