internal import EventLoop

/// An IP address of this machine, and the interface that has it.
package struct InterfaceAddress: Equatable, Sendable {
    package var interface: String
    package var address: String

    package init(interface: String, address: String) {
        self.interface = interface
        self.address = address
    }

    /// Link-local addresses, container bridges, the tunnel between containers and the floating address of
    /// the ingress are not the machine's.
    package var isMachineAddress: Bool {
        !address.hasPrefix("fe80:") && interface != "martlet0" && !interface.hasSuffix(":vip")
            && !["podman", "docker", "cni-podman"].contains(where: interface.hasPrefix)
    }

    /// `setting` is an IP address, a range in CIDR notation or the name of an interface.
    func matches(_ setting: String) -> Bool {
        let parts = setting.split(separator: "/", maxSplits: 1).map(String.init)
        guard let wanted = parts.first.flatMap({ SocketAddress(literal: $0, port: 0) })?.octets
        else { return interface == setting }
        guard let own = SocketAddress(literal: address, port: 0)?.octets, own.count == wanted.count,
            let bits = parts.count == 2 ? Int(parts[1]) : own.count * 8,
            (0...own.count * 8).contains(bits)
        else { return false }
        return (0..<bits).allSatisfy { bit in
            let difference: UInt8 = own[bit / 8] ^ wanted[bit / 8]
            return difference & (UInt8(0x80) >> (bit % 8)) == 0
        }
    }
}

/// Chooses the address by which the cluster knows a machine.
package struct AddressRule: Equatable, Sendable {
    /// It holds the value of `martlet.address`.
    package static let settingFile = "/etc/martlet/address"
    /// It holds the address that martlet-provision has chosen, which is in the machine's certificate.
    package static let choiceFile = "/run/martlet-address/current"

    package var setting: String?
    package var interfaces: [InterfaceAddress]

    package init(setting: String?, interfaces: [InterfaceAddress]) {
        self.setting = setting
        self.interfaces = interfaces
    }

    /// Of the addresses that the setting allows, returns the one among `members`, or else the one from
    /// which the machine reaches a member, or else the first. `source` looks up the route to a host.
    package func choose(members: [String], source: (String) -> String?) -> String? {
        let allowed = interfaces.filter { setting.map($0.matches) ?? true }.map(\.address)
        guard allowed.count > 1 else { return allowed.first }
        if let listed = members.first(where: allowed.contains) { return listed }
        for member in members {
            if let address = source(member), allowed.contains(address) { return address }
        }
        return allowed.first
    }
}
