/// The ports that a unit takes on machines. A host port is bound on every address, so a route cannot
/// listen on the same number.
package struct PortClaims {
    private let name: UnitName
    private let hostPorts: [UInt16]
    /// Those of TCP routes.
    private let routePorts: [UInt16]
    /// Such as "127.1.0.1:80/tcp".
    private let routes: [String]

    package init(_ text: String, of name: UnitName) {
        let file = UnitFile(text)
        self.name = name
        hostPorts = UnitSpec(file, of: name).ports
        routes = file.settings.filter { $0.isServiceOption && $0.key == "Meta.Route" }.map {
            setting in
            let terms = setting.value.split(separator: ",")
            return "\(terms.first ?? "")/\(terms.contains("transport=udp") ? "udp" : "tcp")"
        }
        routePorts = routes.filter { $0.hasSuffix("/tcp") }.compactMap {
            $0.dropLast("/tcp".count).split(separator: ":").last.flatMap { UInt16($0) }
        }
    }

    package var isEmpty: Bool { hostPorts.isEmpty && routes.isEmpty }

    /// Why one of `new` cannot have its route: a unit of another namespace has that address.
    package static func sharedRoute(of new: [PortClaims], with others: [PortClaims]) -> String? {
        var owners: [String: UnitName] = [:]
        for claims in others + new {
            for route in claims.routes where owners[route] == nil { owners[route] = claims.name }
        }
        for claims in new {
            for route in claims.routes where owners[route]?.namespace != claims.name.namespace {
                return
                    "the route \(route) of '\(claims.name)' belongs to '\(owners[route]!)', and two "
                    + "namespaces cannot share a service; choose another address, or use its name"
            }
        }
        return nil
    }

    /// A warning for each port that one of `new` shares between a route and a host port, with
    /// itself, another of them or one of `others`.
    package static func conflicts(of new: [PortClaims], with others: [PortClaims]) -> [String] {
        var (publishers, routes) = ([UInt16: UnitName](), [UInt16: UnitName]())
        for claims in others + new {
            for port in claims.hostPorts { publishers[port] = claims.name }
            for port in claims.routePorts { routes[port] = claims.name }
        }
        return Set(new.flatMap { $0.hostPorts + $0.routePorts }).sorted().compactMap { port in
            guard let publisher = publishers[port], let route = routes[port] else { return nil }
            return "the route of '\(route)' and a host port of '\(publisher)' both use \(port). "
                + "On each machine only the first can open, and a container's host port then also "
                + "gets the route's connections; change one of the two"
        }
    }
}
