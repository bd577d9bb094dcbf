import CloudConfig
import PlatformData
import Testing

@Suite struct PlatformTests {
    @Test func azureHasAStandardAddressAFoldedKeyAndCustomData() throws {
        var azure = service([
            "/instance": """
            {"compute": {"name": "vm", "publicKeys": [{"keyData": "\(key.prefix(64))\\r\\n\(key.dropFirst(64))\\r\\n"}]},
             "network": {"interface": [{"ipv4": {"ipAddress": [{"privateIpAddress": "10.0.0.4", "publicIpAddress": ""}]}}]}}
            """,
            "/loadbalancer": """
            {"loadbalancer": {"publicIpAddresses": [{"frontendIpAddress": "[2001:db8::9]", "privateIpAddress": "[fd00::4]"},
             {"frontendIpAddress": "203.0.113.9", "privateIpAddress": "10.0.0.4"}]}}
            """, "/userData": "", "/machine": "<GoalState/>",
        ])
        let xml = "<ns1:Set><ns1:CustomData>\n\(encodedUserData)\n</ns1:CustomData></ns1:Set>"
        let custom = try MetadataService.customData(in: Array(xml.utf8))
        let data = try azure.azure { custom }
        #expect(data.text == userData && data.findings == [])
        #expect(data.metadata?.sshKeys == [key])
        #expect(data.metadata?.addresses[.publicIPv4] == "203.0.113.9")
    }

    @Test(arguments: [encodedUserData, "#cloud-config\n"])
    func hetznerHasStaticIPv6(text: String) throws {
        let data = try service([
            "/userdata": text,
            "/metadata": """
            network-config:
              version: 1
              config: [{type: physical, name: eth0, subnets: [{type: dhcp}, {address: "2001:db8::1/64", gateway: "fe80::1"}]}]
            """,
        ]).hetzner()
        #expect(data.text == userData)
        #expect(data.metadata?.addresses == [.publicIPv6: "2001:db8::1"])
        #expect(
            data.file("eth0.network", has: "DHCP=ipv4", "Address=2001:db8::1/64", "Gateway=fe80::1")
        )
    }

    @Test func onlyDigitalOceansPublicAddressHasAGateway() throws {
        let subnet = { (start: String) in
            #"{"ip_address": "\#(start).5", "netmask": "255.255.240.0", "gateway": "\#(start).1"}"#
        }
        let data = try service([
            "/v1.json": """
            {"interfaces": {"private": [{"mac": "02:00:00:00:00:02", "ipv4": \(subnet("10.1.0"))}],
             "public": [{"mac": "02:00:00:00:00:01", "ipv4": \(subnet("203.0.113")), "anchor_ipv4": \(subnet("10.2.0"))}]},
             "dns": {"nameservers": ["192.0.2.53"]}}
            """
        ]).digitalOcean()
        #expect(
            data.file(
                "public0.network", has: "Address=10.2.0.5/20", "Gateway=203.0.113.1",
                "DNS=192.0.2.53"))
        #expect(!data.file("public0.network", has: "Gateway=10.2.0.1"))
        #expect(data.file("private0.network", has: "Address=10.1.0.5/20"))
        #expect(!data.file("private0.network", has: "[Route]"))
    }

    @Test(arguments: [("TRUE", "", 0), ("", "true", 0), ("false", "TRUE", 1), ("", "", 1)])
    func osLoginTurnsTheKeysOff(instance: String, project: String, keys: Int) throws {
        var gce = service([
            "/hostname": "vm", "project/attributes/ssh-keys": "admin:\(key)",
            "instance/attributes/enable-oslogin": instance,
            "project/attributes/enable-oslogin": project,
        ])
        let data = try gce.gce()
        #expect(data.metadata?.sshKeys.count == keys)
        #expect(data.found(.warning, "OS Login") == (keys == 0))
    }

    @Test(arguments: ["guestinfo.userdata", "guestinfo.coreos.config.data"])
    func vmware(name: String) throws {
        var variables = [
            name: encodedUserData + "\n", name + ".encoding": "base64\n",
            "guestinfo.metadata":
                "public-keys-data: \(key)\nnetwork: {version: 2, ethernets: {ens192: {addresses: [192.0.2.5/24]}}}",
        ]
        let data = try #require(try SourceData.vmware { variables[$0] })
        #expect(data.text == userData && data.metadata?.sshKeys == [key])
        #expect(data.file("ens192.network", has: "Address=192.0.2.5/24"))
        variables[name] = "#cloud-config"
        #expect(throws: Diagnostic(.error, "'\(name)' is not valid base64")) {
            try SourceData.vmware { variables[$0] }
        }
        #expect(try SourceData.vmware { _ in nil } == nil)
    }

    @Test func malformedMetadataKeepsItsKeysAndTheAddressesOfAnEarlierBoot() throws {
        let yaml = "hostname: [\npublic-keys:\n- \(key)\nregion: }"
        let stored = Metadata(hostName: "old", sshKeys: [], addresses: [.privateIPv4: "10.0.0.4"])
        for data in [
            try seed(metadata: yaml), try service(["/metadata": yaml]).hetzner(),
            try drive(["meta_data.json": #"{"public_keys": {"a": "\#(key)"}, "host"#]),
            try service(["/v1.json": "<html>", "/public-keys": key]).digitalOcean(),
            try service(["/meta_data.json": "", "/public-keys/": "0=a", "/openssh-key": key])
                .openStack(),
        ] {
            #expect(data.found(.error, data.name))
            #expect(data.metadata?.sshKeys == [key])
            #expect(data.metadata?.replacing(stored).addresses == stored.addresses)
        }
        #expect(try seed().metadata?.replacing(stored).addresses == [:])
    }

    @Test func aKeyThatIsCutOffGetsAWarning() throws {
        let data = try seed(metadata: "public-keys: [\(key.prefix(60))]")
        #expect(data.metadata?.sshKeys == [] && data.found(.warning, "cut off"))
    }

    @Test(arguments: [
        "## template: jinja\n",
        "Content-Type: text/jinja2\nMIME-Version: 1.0\n\n##Template:Jinja\r\n",
    ])
    func aTemplateIsRefusedByName(head: String) {
        let reading = Reading(
            Array((head + "#cloud-config\nruncmd: ['echo {{ v1.region }}']").utf8),
            variables: .examples)
        #expect(reading.config == nil)
        #expect(reading.diagnostics.first?.message.contains("Jinja") == true)
    }
}
