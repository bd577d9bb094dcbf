import CloudConfig
import Testing

@Suite struct AddressTests {
    @Test(arguments: ["10.0.0.1", "10.0.0.0/8", "fd00::1", "fd00::/64", "eth1", "bond0.12"])
    func aSettingIsSaved(_ setting: String) {
        let file = read("martlet: {address: '\(setting)'}").config?.files.first
        #expect(file?.path == "/etc/martlet/address")
        #expect(file?.content == Array("\(setting)\n".utf8))
    }

    @Test(arguments: [
        "10.0.0", "10.0.0.0/33", "10.0.0.0/", "10.0.0.1:80", "127.0.0.1", "::", "lo", "eth0/8",
        "a b",
    ])
    func anInvalidSettingIsRefused(_ setting: String) {
        #expect(read("martlet: {address: '\(setting)'}").config == nil)
    }

    @Test(arguments: [("fd00::1", true), ("10.0.0.1", false)])
    func podmanGetsIPv6InAnIPv6Cluster(member: String, hasFile: Bool) {
        let config = read("martlet: {cluster: {role: worker, members: ['\(member)'], token: t}}")
            .config
        #expect(config?.files.contains { $0.path.hasSuffix("/podman.json") } == hasFile)
    }
}
