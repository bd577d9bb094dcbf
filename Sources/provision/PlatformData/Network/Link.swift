internal import CloudConfig

/// The settings of a network card, a bond, a bridge or a VLAN.
struct Link: Equatable, Sendable {
    enum Kind: String, Sendable { case card, bond, bridge, vlan }

    /// All parts that are given must match.
    struct Match: Equatable, Sendable {
        var macAddress: String?
        var name: String?
        var drivers: [String] = []
    }

    /// Other links refer to it by this name. It names the interface, except for a card.
    var name: String
    var kind: Kind
    var match = Match()
    /// The ports of a bond or a bridge, or the one link that carries a VLAN.
    var lower: [String] = []
    /// The port that a bond prefers.
    var primary: String?
    /// Lines for the section of its kind in systemd.netdev(5).
    var options: [String] = []
    /// The MAC address that it is given.
    var macAddress: String?
    var mtu: Int?
    var isOptional = false
    var dhcp4 = false
    var dhcp6 = false
    var dhcp4Options: [String] = []
    var dhcp6Options: [String] = []
    var acceptsAdvertisements: Bool?
    var addresses: [IPPrefix] = []
    var routes: [Route] = []
    /// The lines of each [RoutingPolicyRule].
    var rules: [[String]] = []
    var resolver = Resolver()

    var isAddressed: Bool { dhcp4 || dhcp6 || acceptsAdvertisements == true || !addresses.isEmpty }

    func reaches(_ address: AddressLiteral) -> Bool { addresses.contains { $0.contains(address) } }

    mutating func addGateway(_ field: Field?, metric: Field? = nil) throws(Diagnostic) {
        guard let gateway = try field?.gateway() else { return }
        routes.append(Route(gateway: gateway, metric: try metric?.number()))
    }
}

struct Route: Equatable, Sendable {
    /// Nil for the default route.
    var destination: IPPrefix?
    var gateway: AddressLiteral?
    var metric: Int?
    /// Further lines for [Route].
    var options: [String] = []
}

extension Route {
    init(to target: Field, mask: Field?, via: Field?, metric: Field?) throws(Diagnostic) {
        self.init(gateway: try via?.gateway(), metric: try metric?.number())
        if target.text == "default" {
            guard gateway != nil else { throw target.error("needs a gateway") }
            return
        }
        let prefix = try target.prefix(mask: mask)
        if gateway?.isIPv4 == true, !prefix.address.isIPv4 {
            throw target.error("is an IPv6 network, but its gateway has an IPv4 address")
        }
        let hasLength = mask != nil || target.text?.contains("/") == true
        destination =
            prefix.address.isZero && !hasLength ? IPPrefix(prefix.address.text, mask: "0") : prefix
    }
}

/// Name servers and search domains.
struct Resolver: Equatable, Sendable {
    var servers: [String] = []
    var domains: [String] = []

    mutating func read(_ field: Field, servers serverKey: String, domains domainKey: String? = nil)
        throws(Diagnostic)
    {
        servers += try field.words(serverKey, "an IP address") { AddressLiteral($0)?.text }
        if let domainKey {
            domains += try field.words(domainKey, "a domain name") {
                Names.consists($0, ofAlphanumericsAnd: "-_.~") ? $0 : nil
            }
        }
        guard servers.count + domains.count <= Limits.items else {
            throw field.error("makes more than \(Limits.items) name servers and domains")
        }
    }
}
