internal import Base
internal import UnitFiles
package import Wire

/// A service belongs to the namespace of its units. It is written "web", or "shop:web".
package struct ServiceID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Empty for units that have none.
    package let namespace: String
    package let name: String

    package init(namespace: String, name: String) {
        (self.namespace, self.name) = (namespace, name)
    }

    package init(_ text: String) {
        let colon = text.utf8.firstIndex(of: UInt8(ascii: ":"))
        namespace = colon.map { String(text[..<$0]) } ?? ""
        name = colon.map { String(text[text.utf8.index(after: $0)...]) } ?? text
    }

    package init(_ name: String, of unit: String) {
        self.init(namespace: ServiceID.namespace(of: unit), name: name)
    }

    /// From "db.shop", "db.shop.svc" or a name below that. Nil for other names.
    package init?(domainName: String) {
        let labels = domainName.split(separator: ".").prefix { $0 != "svc" }.map(String.init)
        guard labels.count == 2 else { return nil }
        self.init(namespace: labels[1] == "default" ? "" : labels[1], name: labels[0])
    }

    /// Only systemd's units have one: registrator's IDs contain colons too.
    package static func namespace(of unit: String) -> String {
        let end = unit.utf8.firstIndex { $0 == UInt8(ascii: ":") || $0 == UInt8(ascii: "@") }
        guard let end, unit.utf8[end] == UInt8(ascii: ":"), unit.hasSuffix(".service") else {
            return ""
        }
        return String(unit[..<end])
    }

    /// The name of the service that the containers of its namespace reach under a name with dots:
    /// "db--internal" for "db.internal". A name that is too long for a label ends in its hash.
    package static func name(forDotted domainName: String) -> String {
        let name = domainName.lowercased().split(separator: ".").joined(separator: "--")
        guard name.utf8.count > longestLabel else { return name }
        let hash = Hex.id(Hash64.of(Array(name.utf8)))
        return "\(name.prefix(longestLabel - hash.count - 1))-\(hash)"
    }

    private static let longestLabel = 63

    package var description: String { namespace.isEmpty ? name : "\(namespace):\(name)" }

    package static func < (left: ServiceID, right: ServiceID) -> Bool {
        (left.name, left.namespace) < (right.name, right.namespace)
    }
}

extension Instance {
    package var serviceID: ServiceID { ServiceID(service, of: unit) }

    package var route: String? { labels.first { $0.name == "Route" }?.value }

    /// False with `Port=none`: it has only an address.
    package var hasPort: Bool { port != 0 }

    /// Its ports at the service's address. A port of the machine may be another on each, so that of the
    /// route counts too.
    package var servicePorts: [UInt16] {
        guard hasPort else { return [] }
        let route = route.flatMap { RouteAddress($0) }
        if let route, route.isImported { return [route.port] }
        guard containerPort == 0 else { return [UInt16(clamping: containerPort)] }
        return Set([UInt16(clamping: port), route?.port].compactMap { $0 }).sorted()
    }

    /// Its unit publishes the container's port under another number, which was not allocated.
    package var hasChosenHostPort: Bool {
        port != containerPort && !HostPorts.range.contains(UInt16(clamping: port))
    }

    /// The label of its own DNS name: "web-1" for "shop:web@1.service".
    package var hostName: String {
        let namespace = ServiceID.namespace(of: unit)
        let stem = unit.dropFirst(namespace.isEmpty ? 0 : namespace.count + 1)
            .dropLast(unit.hasSuffix(".service") ? ".service".count : 0)
        return String(stem.lowercased().map { "@.".contains($0) ? "-" : $0 })
    }
}

/// The address of a Route label.
package struct RouteAddress: Hashable, Sendable {
    package let host: String
    package let port: UInt16
    package let isUDP: Bool

    private static let imported = AddressRange("127.128.0.0/10")!

    package init?(_ label: String) {
        let terms = label.split(separator: ",")
        // A port alone is one of 127.0.0.1.
        guard let address = terms.first.map({ $0.contains(":") ? $0 : "127.0.0.1:" + $0 }),
            let colon = address.lastIndex(of: ":"),
            let port = UInt16(address[colon...].dropFirst()), port > 0
        else { return nil }
        (host, self.port, isUDP) = (
            String(address[..<colon]), port, terms.contains("transport=udp")
        )
    }

    /// Each port of an imported Kubernetes Service is a service, and all have their routes on one
    /// address in this range.
    package var isImported: Bool { IPv4Address(host).map(RouteAddress.imported.contains) == true }
}
