import Base
import Takeover
import Testing

@Suite struct HostCheckTests {
    private func check(_ changes: [String: String?], kit own: Kit? = kit) throws -> HostCheck {
        try HostCheck(report(changes), kit: own, authorities: ["ca"])
    }

    @Test(
        arguments: [
            (["system": "fedora"], "not Debian or Ubuntu"), (["systemd": nil], "with systemd"),
            (["architecture": "aarch64"], "is aarch64"), (["container": ""], "is a container"),
            (["secure-boot": "  1"], "Secure Boot is on"),
            (["memory": "480000"], "has 468 MiB of memory"),
            (["available-memory": "200000", "grub": nil], "too little free memory"),
            (["free-space": "150000"], "195 MiB free"), (["keys": "0"], "ssh-copy-id"),
            (["driver": "eth0 e1000e"], "'e1000e', which this kit lacks. Build one with"),
            (["driver": "sda megaraid_sas"], "'sda' needs the driver"),
            (["connection": "198.51.100.1 50000 203.0.113.1 2222"], "on port 2222"),
            (["connection": "100.64.0.1 50000 100.64.0.2 22"], "on a tunnel"),
            (["joined": "", "authority": "other"], "already in another cluster"),
            (
                ["joined": "", "authority": "own", "own-machines": "[{},{}]"],
                "already in another cluster"
            ),
            (["store": ""], "which does not answer"),
            (
                ["system": "martlet", "store": "", "own-units": "[{}]", "own-keys": "0"],
                "with 1 unit and 0 keys"
            ),
            (["system": "martlet", "in-memory": ""], "'martlet install'"),
            (["disks": disks(("sda", "a"), ("sdb", "a"))], "the same partition table ID"),
            (
                ["disks": disks(("sda", "a"), ("sdb", "b")), "system-device": nil],
                "runs from none of its disks"
            ),
            (
                [
                    "disks": disks(("sda", "a"), ("sdb", "b")),
                    "system-device": "dm-0 lvm\nsda disk\nsdb disk",
                ], "spans /dev/sda (40.0 GiB) and /dev/sdb"
            ),
            (
                [
                    "disks": disks(("sda", "a"), ("sdb", "b")),
                    "system-device": "md2 raid1\nsda disk\nsdb disk",
                ], "raid1 device 'md2'"
            ),
        ] as [([String: String?], String)])
    func aMachineIsRefusedWithItsReason(changes: [String: String?], words: String) {
        #expect(refusal { try check(changes) }.contains(words))
    }

    @Test(
        arguments: [
            [:], ["system": "ubuntu\ndebian"], ["secure-boot": "0"], ["system-device": nil],
            ["disks": disks(("sdb", "b"), ("sda", "a")), "driver": "sdb uas\neth1 e1000e"],
            ["available-memory": "200000"], ["system-device": "dm-0 lvm\nsda3 part\nsda disk"],
        ] as [[String: String?]])
    func theDiskOfTheSystemIsErased(changes: [String: String?]) throws {
        #expect(try check(changes).disk?.name == "sda")
    }

    @Test(
        arguments: [
            ["store": "", "own-units": "[]", "own-keys": "0"], ["authority": "other"],
            [
                "authority": "own", "joined": "", "own-machines": "[{}]", "own-units": "[]",
                "own-keys": "0",
            ],
            ["authority": "other", "joined": "", "removed": ""], ["authority": "ca", "joined": ""],
        ] as [[String: String?]])
    func aMachineOfTheImageNeedsNoKit(changes: [String: String?]) throws {
        #expect(try check(changes.merging(["system": "martlet"]) { $1 }, kit: nil).disk == nil)
        #expect(refusal { try check([:], kit: nil) }.contains("compose/kit"))
    }

    @Test func theDiskIsFoundUnderAnotherName() throws {
        let arguments = kit.kernelArguments(for: try #require(try check([:]).disk))
        let id = try #require(arguments.firstMatch(of: /martlet.takeover=(\S+)/)).1
        var live: [String: String?] = [
            "system": "martlet", "in-memory": "", "takeover": String(id),
        ]
        live["disks"] = disks(("sda", "data"), ("sdb", "aa-11"))
        #expect(try check(live).disk?.name == "sdb")
        live["disks"] = disks(("sda", "data"))
        #expect(refusal { try check(live) }.contains("No disk was written"))
    }

    @Test func noOutputCrashesIt() {
        var generator = SeededGenerator(seed: 1, name: "takeover")
        let whole = Array(output().utf8)
        var checked = 0
        for _ in 0..<300 {
            var bytes = whole
            for _ in 0..<4 {
                bytes[Int.random(in: bytes.indices, using: &generator)] = Array(
                    "-9 \n\"@[}:/x".utf8
                ).randomElement(using: &generator)!
            }
            guard let report = HostReport(String(decoding: bytes, as: UTF8.self)) else { continue }
            _ = try? Layout([SurveyedHost("a", report, dialled: nil)], joining: nil)
            _ = KeptFiles(of: report)
            if (try? HostCheck(report, kit: kit, authorities: [])) != nil { checked += 1 }
        }
        #expect((1..<300).contains(checked))
    }
}
