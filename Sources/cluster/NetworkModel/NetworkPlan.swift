internal import Base
internal import UnitFiles
package import Wire

/// The records below "\0network/plan/".
package struct NetworkPlan: Equatable, Sendable {
    package struct Endpoint: Hashable, Sendable {
        package var address: String
        package var port: UInt16
        /// The address is a container's own, so all its ports belong to the instance.
        package var isContainer = false

        /// "ADDRESS:PORT", or the address alone for an instance without a port.
        package var place: String {
            guard port != 0 else { return address }
            return (address.contains(":") ? "[\(address)]" : address) + ":\(port)"
        }

        package init(_ address: String, _ port: UInt32, isContainer: Bool = false) {
            (self.address, self.port) = (address, UInt16(truncatingIfNeeded: port))
            self.isContainer = isContainer
        }
    }

    package var head: NetworkHead? {
        didSet { range = head.flatMap { AddressRange(clusterRange: $0.range) } }
    }
    package private(set) var range: AddressRange?
    package var peers: [String: NetworkPeer] = [:]
    package var services: [ServiceID: ServiceRecord] = [:]
    package var ingress: IngressHead?
    package var exposures: [String: HostExposure] = [:]
    /// The setting that makes networks separate containers.
    package var isIsolated = false
    /// The operator has turned that off.
    package var isOpen = false
    /// Those that `up` has isolated in a cluster that began without isolation.
    package var isolatedProjects: Set<String> = []

    package init() {}

    /// Whether networks separate the containers of this namespace from all others.
    package func isolates(_ namespace: String) -> Bool {
        isIsolated || !isOpen && isolatedProjects.contains(namespace)
    }

    package var isolatesAny: Bool { isIsolated || !isOpen && !isolatedProjects.isEmpty }

    /// Whether the project's next `up` isolates it.
    package func wouldIsolate(_ project: String) -> Bool {
        range != nil && !isOpen && !isolates(project)
    }

    /// `value` is nil for a deleted key. Returns the service, if the key is that of one.
    @discardableResult
    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) -> ServiceID? {
        let name = { (prefix: [UInt8]) in
            key.starts(with: prefix)
                ? String(decoding: key.dropFirst(prefix.count), as: UTF8.self) : nil
        }
        if key == SystemKeys.networkHead {
            head = value.flatMap { try? NetworkHead(decoding: $0.span) }
        } else if key == SystemKeys.ingressHead {
            ingress = value.flatMap { try? IngressHead(decoding: $0.span) }
        } else if key == SystemKeys.isolation {
            isIsolated = value != nil
        } else if key == SystemKeys.noIsolation {
            isOpen = value != nil
        } else if let project = name(SystemKeys.isolatedProjects) {
            if value == nil {
                isolatedProjects.remove(project)
            } else {
                isolatedProjects.insert(project)
            }
        } else if let machine = name(SystemKeys.hostExposures) {
            exposures[machine] = value.flatMap { try? HostExposure(decoding: $0.span) }
        } else if let machine = name(SystemKeys.networkPeers) {
            peers[machine] = value.flatMap { try? NetworkPeer(decoding: $0.span) }
        } else if let id = name(SystemKeys.serviceRecords).map({ ServiceID($0) }) {
            services[id] = value.flatMap { try? ServiceRecord(decoding: $0.span) }
            return id
        }
        return nil
    }

    package static func key(ofPeer machine: String) -> [UInt8] {
        SystemKeys.networkPeers + Array(machine.utf8)
    }

    package static func key(ofExposure machine: String) -> [UInt8] {
        SystemKeys.hostExposures + Array(machine.utf8)
    }

    package static func key(of service: ServiceID) -> [UInt8] {
        SystemKeys.serviceRecords + Array(service.description.utf8)
    }

    private var isolationKeys: [[UInt8]] {
        (isIsolated ? [SystemKeys.isolation] : []) + (isOpen ? [SystemKeys.noIsolation] : [])
            + isolatedProjects.sorted().map { SystemKeys.isolatedProjects + $0.utf8 }
    }

    package var keys: [[UInt8]] {
        (head == nil ? [] : [SystemKeys.networkHead])
            + (ingress == nil ? [] : [SystemKeys.ingressHead])
            + isolationKeys
            + exposures.keys.sorted().map(NetworkPlan.key(ofExposure:))
            + peers.keys.sorted().map(NetworkPlan.key(ofPeer:))
            + services.keys.sorted().map(NetworkPlan.key(of:))
    }

    package func subnet(of machine: String) -> AddressRange? {
        peers[machine].flatMap { AddressRange($0.subnet) }
            .flatMap { range?.hasSubnet($0) == true ? $0 : nil }
    }

    package func hasTunnels(_ machine: String) -> Bool {
        peers[machine]?.publicKey.isEmpty == false
    }

    /// A machine behind NAT has no address that others can call, and goes by the one of its tunnel.
    package func isBehindNAT(_ machine: String) -> Bool {
        peers[machine].flatMap { IPv4Address($0.address) }.map { range?.contains($0) } == true
    }

    package func address(of service: ServiceID) -> IPv4Address? {
        services[service].flatMap { IPv4Address($0.address) }
            .flatMap { range?.serviceRange.contains($0) == true ? $0 : nil }
    }

    package func networks(of service: ServiceID) -> [String] {
        let named = services[service]?.networks ?? []
        return named.isEmpty ? UnitNetworks(namespace: service.namespace).names : named
    }

    /// The smallest that any machine allows, so that a packet fits every tunnel.
    package var mtu: UInt32? {
        peers.values.filter { !$0.subnet.isEmpty && $0.mtu > 0 }.map(\.mtu).min()
    }

    /// Where clients on the machine `client` reach the instance: through the tunnel if both machines
    /// have one. Nil if the instance names an address of the range that is not its machine's.
    package func endpoint(of instance: Instance, from client: String) -> Endpoint? {
        let registered = Endpoint(instance.address, instance.port)
        guard let range, hasTunnels(client) else { return registered }
        let subnet = subnet(of: instance.machine)
        if let address = IPv4Address(instance.address), range.contains(address) {
            // Imported registrator and SkyDNS keys belong to no machine.
            let isAllowed = instance.machine.isEmpty || subnet?.contains(address) == true
            return isAllowed ? registered : nil
        }
        guard let subnet, hasTunnels(instance.machine) else { return registered }
        if IPv4Address(instance.containerAddress).map(subnet.contains) == true,
            (1...65_535).contains(instance.containerPort) || !instance.hasPort
        {
            return Endpoint(instance.containerAddress, instance.containerPort, isContainer: true)
        }
        let isLocal = instance.machine == client && IPv4Address(instance.address) != nil
        guard !isLocal, instance.address == peers[instance.machine]?.address else {
            return registered
        }
        return Endpoint(subnet.gateway.description, instance.port)
    }

    /// Whether the text is a WireGuard key: 32 bytes in canonical base64.
    package static func isKey(_ text: String) -> Bool {
        Base64.decode(text).map { $0.count == 32 && Base64.encode($0) == text } == true
    }
}
