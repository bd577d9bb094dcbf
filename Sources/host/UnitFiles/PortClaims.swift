/// The ports that a unit takes on machines. A host port is bound on every address, so a route cannot
/// listen on the same number.
package struct PortClaims {
    private let name: UnitName
    private let hostPorts: [UInt16]
    /// Those of TCP routes.
    private let routePorts: [UInt16]

    package init(_ text: String, of name: UnitName) {
        let file = UnitFile(text)
        self.name = name
        hostPorts = UnitSpec(file, of: name).ports
        routePorts = file.settings.filter { $0.isServiceOption && $0.key == "Meta.Route" }
            .compactMap { setting in
                let terms = setting.value.split(separator: ",")
                guard !terms.contains("transport=udp") else { return nil }
                return terms.first?.split(separator: ":").last.flatMap { UInt16($0) }
            }
    }

    package var isEmpty: Bool { hostPorts.isEmpty && routePorts.isEmpty }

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
