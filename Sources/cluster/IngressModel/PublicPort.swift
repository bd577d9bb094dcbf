internal import Base
internal import ClusterModel
internal import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
package import Wire

/// Ports at which clients outside the cluster reach a unit: those of `Public=` or `IngressPort=`.
package struct PublicPort: Equatable, Sendable {
    package let unit: String
    let numbers: ClosedRange<UInt16>
    let isUDP: Bool
    /// The one address that they are published on; nil for all.
    let address: String?
    let isOfIngress: Bool
    /// Empty for a unit that has none.
    package let namespace: String
    /// A change asks for them.
    var isWanted = false

    private init(_ ports: PortRange, of unit: String, at address: String?, isOfIngress: Bool) {
        self.unit = unit
        numbers = ports.numbers
        isUDP = ports.isUDP
        self.address = address
        self.isOfIngress = isOfIngress
        namespace = ServiceID.namespace(of: unit)
    }

    package static func all(of unit: String, _ desired: DesiredUnitRecord) -> [PublicPort] {
        let served =
            desired.text.utf8.contains("IngressPort".utf8)
            ? DomainClaim.all(of: unit, desired).compactMap(\.domain.port) : []
        return served.map { PublicPort($0, of: unit, at: nil, isOfIngress: true) }
            + published(by: unit, desired)
    }

    private static func published(by unit: String, _ desired: DesiredUnitRecord) -> [PublicPort] {
        guard desired.text.utf8.contains("Public".utf8), let name = UnitName(exactly: unit) else {
            return []
        }
        let file = UnitFile(desired.text)
        let spec = UnitSpec(file, of: name)
        let varies = file.settings.contains { $0.key == "Public" && $0.value.contains("%") }
        let count = varies && name.isTemplate ? desired.instanceCount(spec) ?? 0 : 0
        let opened =
            count == 0
            ? spec.publicPorts
            : (1...count).flatMap { spec.resolved(for: name.instance($0)).publicPorts }
        let publications = file.settings.filter { $0.key == "PublishPort" }.compactMap {
            Publication($0.value)
        }
        var seen: Set<PortRange> = []
        return opened.filter { seen.insert($0).inserted }.flatMap { ports -> [PublicPort] in
            let bound = publications.filter {
                $0.ports.isUDP == ports.isUDP && $0.ports.numbers.overlaps(ports.numbers)
            }
            let addresses: [String?] =
                bound.isEmpty ? [nil] : bound.filter { !$0.isLoopback }.map(\.address)
            return addresses.map {
                PublicPort(ports, of: unit, at: $0, isOfIngress: false)
            }
        }
    }

    /// Such as "1883/tcp" or "6000-6010/udp": what this has in common with the other.
    func text(sharedWith other: PublicPort) -> String {
        let shared = numbers.clamped(to: other.numbers)
        return "\(shared.lowerBound)" + (shared.count > 1 ? "-\(shared.upperBound)" : "")
            + (isUDP ? "/udp" : "/tcp")
    }

    /// The pairs of different namespaces that one client could reach, in the order of their ports.
    static func clashes(among ports: [PublicPort]) -> [(PublicPort, PublicPort)] {
        let key = { (port: PublicPort) in (port.isUDP ? 1 : 0, port.numbers.lowerBound, port.unit) }
        var open: [PublicPort] = []
        var found: [(PublicPort, PublicPort)] = []
        for port in ports.sorted(by: { key($0) < key($1) }) {
            open.removeAll { $0.isUDP != port.isUDP || !$0.numbers.overlaps(port.numbers) }
            for other in open
            where other.namespace != port.namespace
                && (other.address == nil || port.address == nil || other.address == port.address)
            {
                found.append((other, port))
            }
            open.append(port)
        }
        return found
    }
}

/// The machine's side of a `PublishPort=`, which is `[ADDRESS:]HOST-PORTS:PORTS[/udp]`.
private struct Publication {
    let ports: PortRange
    /// Nil for all, and for one that is known only on the machine.
    let address: String?

    init?(_ value: String) {
        let parts = value.split(separator: ":", omittingEmptySubsequences: false).dropLast()
        guard let host = parts.last,
            let ports = try? PortRange(String(host) + (value.hasSuffix("/udp") ? "/udp" : ""))
        else { return nil }
        let text = parts.dropLast().joined(separator: ":").lowercased().filter {
            !"[]".contains($0)
        }
        let isLiteral = text.allSatisfy { $0.isHexDigit || ".:".contains($0) }
        self.ports = ports
        address = isLiteral && !["", "0.0.0.0", "::"].contains(text) ? text : nil
    }

    var isLoopback: Bool { address == "::1" || address?.hasPrefix("127.") == true }
}
