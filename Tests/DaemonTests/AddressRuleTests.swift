import Daemon
import Testing

@Suite struct AddressRuleTests {
    private func choose(_ setting: String? = nil, member: String, route: String?) -> String? {
        let interfaces = [("eth0", "192.0.2.1"), ("eth1", "10.0.0.130"), ("eth1", "fd00::1")]
        return AddressRule(setting: setting, interfaces: interfaces.map(InterfaceAddress.init))
            .choose(members: [member]) { _ in route }
    }

    @Test func theListedAddressComesBeforeTheRouteAndThatBeforeTheFirst() {
        #expect(choose(member: "10.0.0.130", route: "192.0.2.1") == "10.0.0.130")
        #expect(choose(member: "fd00::2", route: "fd00::1") == "fd00::1")
        #expect(choose(member: "10.0.0.2", route: nil) == "192.0.2.1")
        #expect(choose(member: "10.88.0.2", route: "10.88.0.1") == "192.0.2.1")
    }

    @Test(arguments: [
        ("10.0.0.130", "10.0.0.130"), ("10.0.0.128/25", "10.0.0.130"), ("10.0.0.0/25", ""),
        ("eth1", "10.0.0.130"), ("fd00:0::/64", "fd00::1"), ("eth2", ""), ("10.0.0.130/33", ""),
    ])
    func theSettingOverridesBoth(setting: String, expected: String) {
        let chosen = choose(setting, member: "192.0.2.1", route: "192.0.2.1") ?? ""
        #expect(chosen == expected)
    }

    @Test(arguments: ["martlet0", "podman-martlet", "podman0", "docker0"])
    func containerNetworksAreNotTheMachines(_ interface: String) {
        #expect(!InterfaceAddress(interface: interface, address: "10.1.0.1").isMachineAddress)
    }
}
