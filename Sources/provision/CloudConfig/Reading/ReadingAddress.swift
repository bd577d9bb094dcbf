internal import YAML

/// Reads `martlet.address`, and prepares podman for a cluster with IPv6 addresses.
extension Reader {
    /// The daemons follow the file without a restart.
    mutating func readAddress(_ value: YAML?) {
        guard let value, let setting = oneLine(value, "address") else { return }
        guard Reader.isAddressSetting(setting) else {
            return error(
                value.line,
                "'martlet.address' must be an IP address that other machines can reach, a range "
                    + "such as 10.0.0.0/24, or the name of an interface")
        }
        generate("/etc/martlet/address", [setting], line: value.line)
    }

    private static func isAddressSetting(_ text: String) -> Bool {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard !Names.isLoopback(parts[0]), !["0.0.0.0", "::", "lo"].contains(text) else {
            return false
        }
        guard Names.isAddress(parts[0]) else {
            return text.utf8.count < 16 && text.first?.isLetter == true
                && text.allSatisfy { $0.isLetter || $0.isNumber || "-_.".contains($0) }
        }
        guard parts.count == 2, let bits = UInt8(parts[1]) else { return parts.count == 1 }
        return bits <= (text.contains(":") ? 128 : 32)
    }

    /// podman's built-in network has only IPv4, and so publishes no port on an IPv6 address. This file
    /// has that network's ID, bridge and subnet, and adds an IPv6 subnet.
    mutating func addIPv6Bridge(for members: [CloudConfig.Member], line: Int) {
        guard !members.isEmpty, members.allSatisfy({ $0.address.contains(":") }) else { return }
        let network = """
            {
              "name": "podman",
              "id": "2f259bab93aaaaa2542ba43ef33eb990d0999ee1b9924b557b7be53c0b7a1bb9",
              "driver": "bridge",
              "network_interface": "podman0",
              "subnets": [
                {"subnet": "10.88.0.0/16", "gateway": "10.88.0.1"},
                {"subnet": "fd6d:6172:746c:88::/64", "gateway": "fd6d:6172:746c:88::1"}
              ],
              "ipv6_enabled": true,
              "ipam_options": {"driver": "host-local"}
            }
            """
        generate("/etc/containers/networks/podman.json", [network], line: line)
    }
}
