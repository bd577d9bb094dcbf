package import NetworkModel
internal import UnitFiles

/// Where this machine's rules deliver UDP.
///
/// The kernel applies them only to a flow's first datagram, and each further one renews that choice.
/// So a flow that disagrees with them must be deleted. The same holds for the repeated SYN of a TCP
/// connection, which would wait two minutes for an instance that has gone.
///
/// An established connection stays with its instance, which may be draining, unless that machine is
/// silent. Its client would then retransmit for a quarter of an hour. Without the flow, its next packet
/// reaches another instance or the refusal, and is answered with a reset.
package struct DatagramRoutes: Equatable, Sendable {
    package struct End: Hashable, Sendable {
        let address: IPv4Address
        let port: UInt16

        package init(_ address: IPv4Address, _ port: UInt16) {
            (self.address, self.port) = (address, port)
        }
    }

    /// The instances behind one service address.
    private struct Instances: Equatable {
        var containers: Set<IPv4Address> = []
        var ports: Set<End> = []
    }

    private let serviceRange: AddressRange
    private let ownAddresses: Set<IPv4Address>
    private let silentSubnets: [AddressRange]
    private var services: [IPv4Address: Instances] = [:]
    private var published: [UInt16: Set<End>] = [:]

    init(serviceRange: AddressRange, silentSubnets: [AddressRange], _ facts: HostFacts) {
        (self.serviceRange, self.silentSubnets) = (serviceRange, silentSubnets)
        ownAddresses = Set(facts.mtus.keys.compactMap { IPv4Address($0) })
        for forward in facts.published where forward.port.isUDP {
            guard let address = IPv4Address(forward.container.address) else { continue }
            published[forward.port.numbers.lowerBound, default: []].insert(
                End(address, forward.container.port))
        }
    }

    /// A container with an address of its own gets UDP on every port, whatever it has declared.
    mutating func add(_ endpoint: NetworkPlan.Endpoint, to service: IPv4Address) {
        guard let address = IPv4Address(endpoint.address) else { return }
        if endpoint.isContainer {
            services[service, default: Instances()].containers.insert(address)
        } else {
            services[service, default: Instances()].ports.insert(End(address, endpoint.port))
        }
    }

    /// The ingress forwards a port of this machine to these.
    mutating func forward(_ port: UInt16, to endpoints: [NetworkPlan.Endpoint]) {
        let ends = endpoints.compactMap { end in IPv4Address(end.address).map { End($0, end.port) }
        }
        published[port, default: []].formUnion(ends)
    }

    /// A flow without a translation is delivered to its own destination.
    package func isStale(sentTo destination: End, deliveredTo target: End, isEstablished: Bool)
        -> Bool
    {
        if isEstablished, !silentSubnets.contains(where: { $0.contains(target.address) }) {
            return false
        }
        if serviceRange.contains(destination.address) {
            guard let instances = services[destination.address] else { return true }
            return !instances.containers.contains(target.address)
                && !instances.ports.contains(target)
        }
        return ownAddresses.contains(destination.address)
            && published[destination.port]?.contains(target) == false
    }
}
