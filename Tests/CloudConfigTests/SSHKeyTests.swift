import CloudConfig
import Testing

@Suite struct SSHKeyTests {
    private let cut = String(sampleKey.dropLast(20))
    private let path = "/home/core/.ssh/authorized_keys"

    @Test(arguments: [
        sampleKey,
        "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDLenJl1WYhs0eacmkjK+QYVCS41fnvd2FrHX7Qz58VmFzCdt5ojl9fXl35fjdiM3QoDT2fIa7WsSGLIOoGCW6tKKDiPKyAbBR3dIhSYFcHL8hCTjyHiwvihQM1gMV9/DhnOdIRMMqfxLoWWcyxER4CSccTBmEwNBDvMMZWZbwJjw==",
        "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBE9uA5FKxfTEzlwKvHaamsOd3yhZNwqkySs683MqOWdPsrxGEb8ATinDLOX63/RFbOcSW2RYxV3ECNRM0ra6mlk=",
    ])
    func onlyAWholeKeyIsValid(key: String) {
        #expect(Names.isSSHKey(key) && Names.isSSHKey("command=\"a b\",no-pty \(key)\ta comment"))
        #expect((0..<key.count).filter { Names.isSSHKey(String(key.prefix($0))) } == [])
        #expect(
            !Names.isSSHKey(key + "AAAA") && !Names.isSSHKey("ssh-dss\(key.drop { $0 != " " })"))
    }

    @Test func aCutKeyWarnsAndRemovesNoOther() throws {
        let reading = read("ssh_authorized_keys: [\(cut)]")
        #expect(reading.diagnostics.map(\.kind) == [.warning])
        #expect(try #require(reading.config).sshKeys == nil)
    }

    @Test func thePlatformsKeysReplaceItsEarlierOnesDespiteInvalidUserData() {
        var facts = machine()
        func install(_ keys: [String]) -> String {
            facts.platformKeys = keys
            let plan = SSHKeyPlan(read("hostname: [").draft, for: facts, onlyAdding: true)
            for entry in plan.entries { facts.files[entry.path] = entry }
            return String(decoding: facts.files[path]?.bytes ?? [], as: UTF8.self)
        }
        let first = install([sampleKey + " one"])
        #expect(first.contains(" one") && install([]) == first)
        #expect(install([sampleKey + " two"]) == first.replacing(" one", with: " two"))
    }
}
