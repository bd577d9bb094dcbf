internal import Base
internal import ClusterModel
internal import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
package import Wire

/// Ports at which clients outside the cluster reach a unit: those of a `PortOpening` or of `IngressPort=`.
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
        let mayPublish = ["Publi", "-p"].contains { desired.text.utf8.contains($0.utf8) }
        guard mayPublish, let name = UnitName(exactly: unit) else { return [] }
        let file = UnitFile(desired.text)
        let varies = file.settings.contains { $0.key.hasPrefix("Publi") && $0.value.contains("%") }
        let count =
            varies && name.isTemplate ? desired.instanceCount(UnitSpec(file, of: name)) ?? 0 : 0
        var seen: Set<PortRange> = []
        return (count == 0 ? [name] : (1...count).map { name.instance($0) }).flatMap { instance in
            let publications = Publication.all(in: file, of: instance)
            let opened = PortOpening.all(in: file, of: instance).filter(\.isOpen).map(\.ports)
            return opened.filter { seen.insert($0).inserted }.flatMap { ports in
                addresses(of: ports, in: publications).map {
                    PublicPort(ports, of: unit, at: $0, isOfIngress: false)
                }
            }
        }
    }

    private static func addresses(of ports: PortRange, in publications: [Publication]) -> [String?]
    {
        let bound = publications.filter { $0.host.overlaps(ports) }
        guard !bound.isEmpty else { return [nil] }
        return bound.filter { !$0.isLoopback }.map {
            $0.address?.isUnspecified == false ? $0.address?.description : nil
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
