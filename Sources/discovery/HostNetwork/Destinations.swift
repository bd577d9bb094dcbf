internal import Catalog
internal import NetworkModel
internal import UnitFiles
internal import Wire

/// What the addresses of the cluster belong to: a network, or a machine.
struct Destinations {
    struct Machine {
        let name: String
        let addresses: [String]
        let publicPorts: [PortRange]
    }

    struct Members {
        var services: [String] = []
        var containers: [String] = []
        /// The ports of machines that DNS gives for instances.
        var hostPorts: [(address: String, port: PortRange)] = []
    }

    let range: AddressRange
    let machines: [Machine]
    private let records: NetworkRecords
    private let lost: [ServiceID: [Instance]]
    private var services: [String: [ServiceID]] = [:]
    /// The containers of other machines that have no fixed address.
    private var announced: [ContainerNetworks] = []

    /// `own` is newer than the plan's copy of it.
    init(_ records: NetworkRecords, range: AddressRange, own: HostExposure) {
        (self.records, self.range, lost) = (records, range, records.lostInstances)
        let plan = records.plan
        machines = Set(plan.peers.keys).union([records.machine]).sorted().map { name in
            let exposure = name == records.machine ? own : plan.exposures[name] ?? HostExposure()
            let peer = plan.peers[name] ?? NetworkPeer()
            let addresses =
                [peer.address, plan.subnet(of: name)?.gateway.description ?? ""] + peer.sources
                + exposure.addresses
            return Machine(
                name: name, addresses: addresses.filter { AddressFamily(address: $0) != nil },
                publicPorts: exposure.publicPorts.compactMap { try? PortRange($0) })
        }
        for id in plan.services.keys {
            for name in plan.networks(of: id) { services[name, default: []].append(id) }
        }
        for (name, exposure) in plan.exposures where name != records.machine {
            guard let subnet = plan.subnet(of: name) else { continue }
            announced += exposure.containers.filter {
                IPv4Address($0.address).map(subnet.contains) == true
            }
        }
    }

    private func instances(of id: ServiceID) -> [Instance] {
        records.catalog[id].instances + (lost[id] ?? [])
    }

    /// The lists are in no order.
    func members(of network: String) -> Members {
        var members = Members()
        members.containers = announced.filter { $0.networks.contains(network) }.map(\.address)
        add(services[network] ?? [], to: &members)
        return members
    }

    /// The same for all that is of these namespaces.
    func members(ofProjects projects: Set<String>) -> Members {
        var members = Members()
        members.containers = announced.filter {
            projects.contains(ServiceID.namespace(of: $0.unit))
        }.map(\.address)
        add(records.plan.services.keys.filter { projects.contains($0.namespace) }, to: &members)
        return members
    }

    private func add(_ services: [ServiceID], to members: inout Members) {
        for id in services {
            if let address = records.plan.address(of: id) {
                members.services.append(address.description)
            }
            for instance in instances(of: id) { add(instance, to: &members) }
        }
    }

    private func add(_ instance: Instance, to members: inout Members) {
        guard let endpoint = records.plan.endpoint(of: instance, from: records.machine) else {
            return
        }
        if endpoint.isContainer { members.containers.append(endpoint.address) }
        guard !endpoint.isContainer || instance.hasChosenHostPort,
            let number = UInt16(exactly: instance.port), number > 0
        else { return }
        let port = PortRange(number, isUDP: instance.transport == .udp)
        members.hostPorts.append((instance.address, port))
        if !endpoint.isContainer { members.hostPorts.append((endpoint.address, port)) }
    }

    /// The service or the container of another machine that has this address.
    func owner(of address: String) -> (name: String, networks: [String])? {
        let plan = records.plan
        for id in plan.services.keys.sorted() {
            if plan.services[id]?.address == address { return ("\(id)", plan.networks(of: id)) }
            if let instance = instances(of: id).first(where: { $0.containerAddress == address }) {
                return (instance.unit, plan.networks(of: id))
            }
        }
        return announced.first { $0.address == address }.map { ($0.unit, $0.networks) }
    }
}
