internal import Base
internal import NetworkModel
internal import UnitFiles

/// What ip(8), the kernel and nft(8) say about this machine.
package struct HostFacts: Equatable, Sendable {
    private struct LocalNetwork: Equatable {
        var link: String
        var range: AddressRange
    }

    struct PublishedPort: Equatable {
        var port: PortRange
        var container: NetworkPlan.Endpoint
    }

    /// The MTU of the link that has each address.
    private(set) var mtus: [String: UInt32] = [:]
    /// Those at which other machines may reach this one.
    private(set) var ownAddresses: [String] = []
    package private(set) var hasLink = false
    /// Where podman forwards each published port. Two addresses may have the same port.
    private(set) var published: [PublishedPort] = []
    var sources: [String] = []
    private var addresses: [LocalNetwork] = []
    private var routes: [LocalNetwork] = []
    /// The index of each container's link, and of those whose rules have been deleted.
    private(set) var containers: Set<Int64> = []
    private(set) var containersWithoutRules: Set<Int64> = []
    package private(set) var hasPodmanTable = false

    package init() {}

    /// Takes the output of `nft list tables`. podman never deletes its table, and adds a container's
    /// rules only when that starts.
    package mutating func read(tables text: String) {
        let exists = text.contains("inet netavark")
        if hasPodmanTable, !exists { containersWithoutRules = containers }
        hasPodmanTable = exists
    }

    /// Takes the output of `ip -json address`. False if it is not that.
    package mutating func read(links text: String) -> Bool {
        guard let links = (try? JSON(parsing: Array(text.utf8)))?.items else { return false }
        (mtus, addresses, ownAddresses) = ([:], [], [])
        hasLink = links.contains { $0["ifname"]?.text == ContainerNetwork.link }
        let bridged = links.filter { $0["master"]?.text?.hasPrefix("podman") == true }
        containers = Set(bridged.compactMap { $0["ifindex"]?.integer })
        containersWithoutRules.formIntersection(containers)
        for link in links {
            let name = link["ifname"]?.text ?? ""
            let isOwn = !["lo", ContainerNetwork.link].contains(name) && !name.hasPrefix("podman")
            for local in (link["addr_info"]?.items ?? []).compactMap({ $0["local"]?.text }) {
                mtus[local] = link["mtu"]?.integer.map { UInt32(clamping: $0) }
                if isOwn, !local.hasPrefix("fe80:") { ownAddresses.append(local) }
                guard let range = AddressRange(local + "/32") else { continue }
                addresses.append(LocalNetwork(link: name, range: range))
            }
        }
        return true
    }

    /// Takes /proc/net/route, which has addresses as hexadecimal numbers in network byte order.
    package mutating func read(routes text: String) {
        routes = text.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: "\t")
            guard fields.count > 7, let first = UInt32(fields[1], radix: 16),
                let mask = UInt32(fields[7], radix: 16)
            else { return nil }
            let address = IPv4Address(number: UInt32(bigEndian: first))
            return LocalNetwork(
                link: String(fields[0]),
                range: AddressRange(address, prefixLength: mask.nonzeroBitCount))
        }
    }

    /// Takes netavark's table, whose rules end in "tcp dport 8080 dnat ip to 10.88.0.2:80".
    package mutating func read(netavark text: String) {
        published = []
        for line in text.split(separator: "\n") {
            let words = Array(line.split(whereSeparator: \.isWhitespace).suffix(7))
            guard words.count == 7, words[1] == "dport", words[3...5] == ["dnat", "ip", "to"],
                let port = try? PortRange("\(words[2])/\(words[0])"),
                let target = RouteAddress(String(words[6]))
            else { continue }
            published.append(
                PublishedPort(port: port, container: .init(target.host, UInt32(target.port))))
        }
    }

    /// podman removes a bridge with its last container.
    var bridgeSubnets: [AddressRange] {
        routes.filter { $0.link.hasPrefix("podman-") }.map(\.range)
    }

    /// Whether containers run on podman's built-in network.
    var hasBuiltInBridge: Bool {
        routes.contains { $0.link == "podman0" && $0.range == AddressRange("10.88.0.0/16") }
    }

    func hasTunnelRoute(_ range: AddressRange) -> Bool {
        routes.contains(LocalNetwork(link: ContainerNetwork.link, range: range))
    }

    /// Default routes do not count, nor the halves of one that a VPN sets.
    func overlap(with range: AddressRange) -> String? {
        let other = (routes + addresses).first {
            $0.range.prefixLength >= 8 && $0.range.overlaps(range)
                && ![ContainerNetwork.link, "*"].contains($0.link) && !$0.link.hasPrefix("podman-")
        }
        return other.map {
            "the range \(range) overlaps \($0.range) on '\($0.link)'; set another in "
                + "'martlet.network.range'"
        }
    }
}
