internal import Base
internal import NetworkModel
internal import UnitFiles
internal import Wire

/// The connections that isolation would refuse. The kernel notes them in sets while it is off.
///
/// Each is judged again when it is reported, so that it leaves the list once a file has allowed it.
package struct Crossings: Equatable, Sendable {
    /// The client's MAC address; the destination's IP or MAC address; the protocol and port, if known.
    private var entries: Set<[String]> = []

    private static let options = "flags dynamic, timeout; timeout 7d; size 4096;"
    private static let mostPerClient = 50
    private static let most = 500

    static let routedSets = [("ip", "ipv4_addr"), ("ip6", "ipv6_addr")].map {
        "crossings-\($0) { type ether_addr . \($1) . inet_proto . inet_service; \(options) }"
    }
    static let routedRules = AddressFamily.allCases.flatMap { family in
        ["tcp", "udp"].map {
            "meta l4proto \($0) update @crossings-\(family.rawValue) { ether saddr . "
                + "ct original \(family.rawValue) daddr . meta l4proto . ct original proto-dst }"
        }
    }
    static let bridgeSets = ["crossings { type ether_addr . ether_addr; \(options) }"]
    /// Only the first packet of a TCP connection says who the client is.
    static let bridgeRules = ["tcp flags & (syn | ack) == syn", "meta l4proto udp"].map {
        "\($0) update @crossings { ether saddr . ether daddr }"
    }

    /// The command of `nft --json` that lists them.
    package static let listing = [
        "\(ContainerNetwork.isolationTable) crossings-ip",
        "\(ContainerNetwork.isolationTable) crossings-ip6",
        "\(ContainerNetwork.bridgeTable) crossings",
    ].map { "list set \($0)" }

    package init() {}

    /// Takes the output of each command of `listing`.
    package init(listed texts: [String]) {
        let objects = texts.flatMap {
            (try? JSON(parsing: Array($0.utf8)))?["nftables"]?.items ?? []
        }
        for element in objects.flatMap({ $0["set"]?["elem"]?.items ?? [] }) {
            let key = (element["elem"]?["val"] ?? element)["concat"]?.items ?? []
            let words = key.compactMap { $0.text ?? $0.integer.map { String($0) } }
            if [2, 4].contains(words.count) { entries.insert(words) }
        }
    }

    var isEmpty: Bool { entries.isEmpty }

    /// `containers` includes those that have ended.
    func connections(_ containers: [LocalContainer], _ destinations: Destinations)
        -> [CrossingConnection]
    {
        var local: [String: LocalContainer] = [:]
        for container in containers {
            for key in container.links.flatMap({ [$0.mac, $0.linkLocalAddress] + $0.addresses }) {
                local[key] = container
            }
        }
        var (found, counts) = ([CrossingConnection](), [String: Int]())
        for entry in entries.sorted(by: { $0.lexicographicallyPrecedes($1) })
        where found.count < Crossings.most {
            let port = entry.count == 4 ? try? PortRange("\(entry[3])/\(entry[2])") : nil
            guard let client = local[entry[0]],
                counts[client.unit, default: 0] < Crossings.mostPerClient,
                let target = Crossings.target(
                    entry[1], port, of: client.networks, local[entry[1]], destinations)
            else { continue }
            counts[client.unit, default: 0] += 1
            found.append(
                CrossingConnection(
                    client: Crossings.title(client.unit), target: Crossings.title(target),
                    port: port?.description ?? ""))
        }
        return found
    }

    private static func title(_ unit: String) -> String {
        unit == "-" ? "a container without a unit" : unit
    }

    /// Nil if the client may connect to it by now.
    private static func target(
        _ address: String, _ port: PortRange?, of client: UnitNetworks, _ local: LocalContainer?,
        _ destinations: Destinations
    ) -> String? {
        if let owner = local.map({ (name: $0.unit, networks: $0.networks.names) })
            ?? destinations.owner(of: address)
        {
            return client.sharesOne(of: owner.networks) ? nil : owner.name
        }
        guard let port else { return nil }
        let number = port.numbers.lowerBound
        if IPv4Address(address)?.isLoopback == true {
            return client.usesClusterAPIs ? nil : "the cluster's APIs or a route"
        }
        guard let machine = destinations.machines.first(where: { $0.addresses.contains(address) })
        else { return address }
        let isPublic = machine.publicPorts.contains {
            $0.isUDP == port.isUDP && $0.numbers.contains(number)
        }
        let isAllowed =
            client.usesClusterAPIs && !HostPorts.range.contains(number)
            || isPublic && !client.isInternal
        return isAllowed ? nil : "the machine \(machine.name)"
    }
}
