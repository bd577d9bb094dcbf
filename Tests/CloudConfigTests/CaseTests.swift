import CloudConfig
import Testing

/// Cloud-configs in the styles that CoreOS users wrote. Tests/Python/test_provision.py applies them.
@Suite struct CaseTests {
    private func requests(_ reading: Reading) -> UnitRequests {
        UnitRequests(reading.draft.units, changed: [], log: CommandLog())
    }

    @Test func files() throws {
        let reading = try read(case: "02-files")
        let plan = try plan(reading)
        #expect(reading.diagnostics.isEmpty && plan.diagnostics.isEmpty && plan.entries.count == 4)
        #expect(
            plan["/opt/bin/greet"]
                == "755 0:0 #!/bin/bash\necho \"hello ${1:-nobody} from $(hostname)\"\n")
        #expect(plan["/home/core/notes/site.txt"] == "600 500:501 address 192.0.2.10\n")
        #expect(plan["/etc/shop/motto"] == "444 0:0 never lands\n")
        #expect(plan["/etc/shop/plain"] == "644 0:0 one line")
    }

    @Test func diskAndNetwork() throws {
        let reading = try read(case: "04-disk-and-network")
        let entries = try plan(reading).entries
        #expect(entries[0].path == "/run/systemd/network/20-back.network")
        #expect(entries.map(\.isVolatile) == [true, false, false])
        #expect(entries.map(\.needsReload) == [false, true, true])
        #expect(requests(reading).starts == ["srv-stock.mount", "prepare-stock.service"])
    }

    @Test func hostNameAndKeys() throws {
        let reading = try read(case: "05-users")
        let plan = try plan(reading)
        #expect(reading.diagnostics.isEmpty)
        #expect(plan.hostName == "birch" && plan["/etc/hostname"] == "644 0:0 birch\n")
        #expect(plan["/home/core/.ssh"] == "700 500:501")
        let keys = try #require(plan["/home/core/.ssh/authorized_keys"])
        #expect(
            keys.hasPrefix("600 500:501") && keys.contains("first@") && !keys.contains("second@"))
    }

    @Test func strayKey() throws {
        let reading = try read(case: "06-early-dialect")
        #expect(reading.config != nil)
        #expect(reading.lines.first == "line 2: warning: unknown key 'role' is ignored")
    }

    @Test func ownUnits() throws {
        let reading = try read(case: "07-own-units")
        let plan = try plan(reading)
        #expect(plan["/etc/systemd/system/systemd-timesyncd.service"] == "mask")
        #expect(
            plan["/etc/systemd/system/shop.service"]?.contains("${COREOS_PRIVATE_IPV4}") == true)
        #expect(reading.draft.units.filter(\.isEnabled).map(\.name) == ["shop.service"])
        #expect(
            requests(reading).commands.map { "\($0.verb) \($0.unit)" } == [
                "stop systemd-timesyncd.service"
            ])
        #expect(requests(reading).starts == ["shop.service", "sweep.timer"])
    }

    @Test func badIndentation() throws {
        let reading = try read(case: "08-bad-indent")
        #expect(reading.config == nil && reading.lines.count == 1)
        #expect(reading.lines[0].hasPrefix("line 9: error: invalid YAML"))
    }

    @Test func clusterAndGzip() throws {
        let plan = try plan(read(case: "09-cluster"), for: machine { $0.addresses = ["fd00::2"] })
        #expect(plan.hostName == "m2")
        #expect(plan["/etc/a"] == "644 0:0 never lands\n" && plan["/etc/b"] == plan["/etc/a"])
        #expect(plan[Paths.caCertificate] == "644 0:0 CERTIFICATE\n")
        #expect(plan[Paths.caKey] == "600 0:0 KEY\n")
        #expect(
            plan[Paths.joinSettings] == """
                600 0:0 # Written by martlet-provision from the cloud-config.
                role = member
                member = m1=10.0.0.1
                member = m2=fd00:0::2
                member = 10.0.0.3
                token = martlet1.0123.s3cret
                store-option = election-ms=2000
                store-option = heartbeat-ms=200

                """)
    }

    @Test(arguments: ["02-files", "05-users", "07-own-units", "08-bad-indent", "09-cluster"])
    func byteOrderMarksAndLineEndsChangeNothing(name: String) throws {
        let bytes = try sample("Cases/\(name).yaml")
        let windows = bytes.flatMap { $0 == 0x0A ? [0x0D, 0x0A] : [$0] }
        let utf16: [UInt8] = [0xFF, 0xFE] + windows.flatMap { [$0, 0] }
        for variant in [windows, [0xEF, 0xBB, 0xBF] + windows, utf16] {
            #expect(Reading(variant, variables: addresses) == Reading(bytes, variables: addresses))
        }
    }

    @Test(arguments: ["02-files", "07-own-units", "09-cluster"])
    func truncatedTextsKeepTheInvariants(name: String) throws {
        let bytes = try sample("Cases/\(name).yaml")
        for count in stride(from: bytes.count, to: 0, by: -5) {
            #expect(brokenInvariant(Array(bytes.prefix(count))) == nil)
        }
    }
}
