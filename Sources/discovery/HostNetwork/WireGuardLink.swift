internal import Base
package import NetworkModel
internal import UnitFiles
internal import Wire

/// A machine's WireGuard link, and the podman network behind it.
package struct WireGuardLink: Equatable, Sendable {
    package struct Peer: Equatable, Sendable {
        package let name: String
        let key: String
        /// Nil for a machine behind NAT. WireGuard answers to where its packets come from.
        let endpoint: String?
        package let subnet: AddressRange
    }

    package let range: AddressRange
    package let subnet: AddressRange
    package let mtu: UInt32
    /// In the order of their names.
    package let peers: [Peer]
    private let isOnIPv6: Bool
    private let isBehindNAT: Bool
    /// The peer through which a machine behind NAT reaches the others that are.
    private let relay: String?

    /// Seconds. Routers forget a UDP flow after 30 or more.
    private static let keepalive = 20

    init(
        of machine: String, _ plan: NetworkPlan, range: AddressRange, subnet: AddressRange,
        mtu: UInt32?, avoiding unreachable: [String] = []
    ) {
        (self.range, self.subnet) = (range, subnet)
        isOnIPv6 = AddressFamily(address: plan.peers[machine]?.address ?? "") == .ipv6
        let smallest = [mtu, plan.mtu].compactMap { $0 }.min() ?? NetworkLimits.defaultMTU
        self.mtu = max(smallest, NetworkLimits.mtu.lowerBound)
        isBehindNAT = plan.isBehindNAT(machine)
        peers = plan.peers.sorted { $0.key < $1.key }.compactMap { name, peer in
            guard name != machine, NetworkPlan.isKey(peer.publicKey),
                let subnet = plan.subnet(of: name),
                let family = AddressFamily(address: peer.address)
            else { return nil }
            let host = family == .ipv4 ? peer.address : "[\(peer.address)]"
            let endpoint = plan.isBehindNAT(name) ? nil : "\(host):\(ContainerNetwork.port)"
            guard endpoint != nil || peer.address == subnet.gateway.description else { return nil }
            return Peer(name: name, key: peer.publicKey, endpoint: endpoint, subnet: subnet)
        }
        let open = isBehindNAT ? peers.filter { $0.endpoint != nil }.map(\.name) : []
        relay = open.first { !unreachable.contains($0) } ?? open.first
    }

    /// The input of `wg syncconf`, which leaves the sessions of unchanged peers alone.
    package func configuration(privateKey: String) -> String {
        let hidden = isBehindNAT ? peers.filter { $0.endpoint == nil } : []
        let sections = peers.filter { !isBehindNAT || $0.endpoint != nil }.map { peer in
            let subnets = ([peer] + (peer.name == relay ? hidden : [])).map(\.subnet.description)
            return "[Peer]\nPublicKey = \(peer.key)\n"
                + (peer.endpoint.map { "Endpoint = \($0)\n" } ?? "")
                + "AllowedIPs = \(subnets.joined(separator: ", "))\n"
                + (isBehindNAT ? "PersistentKeepalive = \(WireGuardLink.keepalive)\n" : "")
        }
        return "[Interface]\nPrivateKey = \(privateKey)\nListenPort = \(ContainerNetwork.port)\n"
            + sections.joined()
    }

    /// The input of `ip -batch`. Peers drop any source outside the subnet, so the route names one.
    package func linkCommands(replacing old: AddressRange?) -> String {
        let device = "dev \(ContainerNetwork.link)"
        return (old == subnet ? "" : "address flush \(device)\n") + """
            link set \(device) mtu \(mtu) up
            address replace \(subnet.gateway)/32 \(device)
            route replace \(range) \(device) src \(subnet.gateway)

            """
    }

    package func isRouted(_ facts: HostFacts) -> Bool { facts.hasTunnelRoute(range) }

    /// As `podman network create` would write it. That command refuses a subnet in which the machine
    /// has an address, and needs far more rights than the daemon has.
    func podmanNetwork(id: String) -> String {
        let leases = NetworkLimits.dynamicHosts
        // This subnet is for the outside world and for published ports, and is not routed in tunnels.
        let prefix = "fd6d:6172:746d:\(String(subnet.first.number >> 8 & 0xFFFF, radix: 16))::"
        let local = isOnIPv6 ? #", {"subnet": "\#(prefix)/64", "gateway": "\#(prefix)1"}"# : ""
        return """
            {
              "name": "\(subnet.podmanNetwork)",
              "id": "\(id)",
              "driver": "bridge",
              "network_interface": "\(subnet.bridge)",
              "subnets": [{
                "subnet": "\(subnet)",
                "gateway": "\(subnet.gateway)",
                "lease_range": {
                  "start_ip": "\(subnet[leases.lowerBound])",
                  "end_ip": "\(subnet[leases.upperBound])"
                }
              }\(local)],
              "ipv6_enabled": \(isOnIPv6),
              "dns_enabled": false,
              "options": {"mtu": "\(mtu)"},
              "ipam_options": {"driver": "host-local"}
            }

            """
    }

    /// A drop-in for containers.conf(5).
    package var podmanSettings: String {
        """
        # Written by \(ContainerNetwork.unit).
        [containers]
        # As with Docker, a service's bare name comes before the machine's search domains.
        dns_options = ["ndots:0"]

        [network]
        default_network = "\(subnet.podmanNetwork)"

        """
    }
}
