internal import Base
internal import ClusterModel
internal import NetworkModel
internal import Projects
internal import ServiceRegistration
internal import UnitFiles
internal import Wire

/// The records of the services that stored units declare or that have instances.
struct ServiceAllocation: Sendable {
    private struct Parsed: Sendable {
        var desired: DesiredUnitRecord
        var routes: [(id: ServiceID, route: String)]
        var networks: [String] = []
        var confinement: Confinement?
    }

    private var parsed: [String: Parsed] = [:]
    private var deploying: [String: (unit: ProjectUnit, networks: [String])] = [:]
    private var unusedSince: [ServiceID: Instant] = [:]

    /// Clients may still have the address of a service that is gone, and it may come back.
    private static let retention = Instant.Span.seconds(3_600)

    mutating func records(_ view: ClusterView, range: AddressRange?, at now: Instant)
        -> [ServiceID: ServiceRecord]
    {
        let old = view.network.services
        var records = declarations(view)
        ServiceAllocation.resolveSharedRoutes(&records, old)
        guard let range else { return records }
        for instance in view.instances.keys where ServiceRegistration.isName(instance.service) {
            let id = instance.serviceID
            if records[id] == nil { records[id] = ServiceRecord(networks: old[id]?.networks ?? []) }
        }
        let unused = old.keys.filter { records[$0] == nil }.sorted()
        unusedSince = Dictionary(uniqueKeysWithValues: unused.map { ($0, unusedSince[$0] ?? now) })
        let hasRoom = records.count + unused.count <= range.serviceRange.count - 2
        for id in unused where hasRoom && now.since(unusedSince[id]!) < ServiceAllocation.retention
        {
            records[id] = ServiceRecord(networks: old[id]?.networks ?? [])
        }
        ServiceAllocation.assignAddresses(&records, old, in: range.serviceRange)
        return records
    }

    private mutating func declarations(_ view: ClusterView) -> [ServiceID: ServiceRecord] {
        var records: [ServiceID: ServiceRecord] = [:]
        var current: [String: Parsed] = [:]
        var networks: [ServiceID: Set<String>] = [:]
        followDeployments(view)
        for (unit, desired) in view.desiredStates.sorted(by: { $0.key < $1.key }) {
            let confinement = view.confinements[ServiceID.namespace(of: unit)]
            let entry =
                parsed[unit].flatMap {
                    $0.desired == desired && $0.confinement == confinement ? $0 : nil
                } ?? ServiceAllocation.parse(unit, desired, confinement)
            current[unit] = entry
            for (id, _) in entry.routes {
                networks[id, default: []].formUnion(
                    entry.networks + (deploying[unit]?.networks ?? []))
            }
            for (id, route) in entry.routes where records[id]?.route.isEmpty != false {
                records[id] = ServiceRecord(declared: true, route: route)
            }
        }
        parsed = current
        for (id, names) in networks
        where names.sorted() != UnitNetworks(namespace: id.namespace).names {
            records[id]?.networks = names.sorted()
        }
        return records
    }

    /// During a deployment a service is in its old and its new networks, because its clients are not
    /// all replaced at the same moment as it is.
    private mutating func followDeployments(_ view: ClusterView) {
        let earlier = exchange(&deploying, with: [:])
        let active = Set(view.projects.filter(\.value.isActive).keys)
        guard !active.isEmpty else { return }
        for (unit, record) in view.projectUnits
        where active.contains(ServiceID.namespace(of: unit)) {
            guard let name = UnitName(exactly: unit) else { continue }
            let confinement = view.confinements[ServiceID.namespace(of: unit)]
            let texts = [record.before?.text, record.wanted?.text].lazy.compactMap { $0 }
                .filter { confinement?.fault(in: $0, of: name) == nil }
            deploying[unit] =
                earlier[unit].flatMap { $0.unit == record ? $0 : nil }
                ?? (record, texts.flatMap { ServiceAllocation.networks($0, of: name) })
        }
    }

    private static func networks(_ text: String, of name: UnitName) -> [String] {
        let named = text.contains(UnitNetworks.section) ? UnitSpec(text, of: name).networks : nil
        return (named ?? UnitNetworks(namespace: ServiceID.namespace(of: name.description))).names
    }

    /// A unit that its confinement refuses declares nothing. It could take a route or enter a network.
    private static func parse(
        _ unit: String, _ desired: DesiredUnitRecord, _ confinement: Confinement?
    ) -> Parsed {
        guard let name = UnitName(exactly: unit),
            confinement?.fault(in: desired.text, of: name) == nil
        else { return Parsed(desired: desired, routes: [], confinement: confinement) }
        let services = ServiceSections.declared(in: desired.text, of: name) {
            desired.instanceCount(UnitSpec(desired.text, of: name)) ?? 0
        }
        let routes = services.map { service in
            (
                ServiceID(service.name, of: unit),
                service.labels.first { $0.name == "Route" }?.value ?? ""
            )
        }
        return Parsed(
            desired: desired, routes: routes, networks: networks(desired.text, of: name),
            confinement: confinement)
    }

    /// A route stays with the namespace that had it first, so that all machines agree on its service.
    private static func resolveSharedRoutes(
        _ records: inout [ServiceID: ServiceRecord], _ old: [ServiceID: ServiceRecord]
    ) {
        let claims = records.keys.sorted().compactMap { id in
            RouteAddress(records[id]!.route).map {
                (id: id, address: $0, isHeld: RouteAddress(old[id]?.route ?? "") == $0)
            }
        }
        var owners: [RouteAddress: String] = [:]
        for (id, address, _) in claims.filter(\.isHeld) + claims.filter({ !$0.isHeld }) {
            if owners[address] == nil { owners[address] = id.namespace }
            if owners[address] != id.namespace { records[id]?.route = "" }
        }
    }

    /// A new address is derived from the name, so that it is rarely one that another service has had.
    private static func assignAddresses(
        _ records: inout [ServiceID: ServiceRecord], _ old: [ServiceID: ServiceRecord],
        in range: AddressRange
    ) {
        let all = records.keys.sorted()
        let ids = all.filter { records[$0]!.declared } + all.filter { !records[$0]!.declared }
        let owners = ids.map { id in
            RouteAddress(records[id]!.route)
                .flatMap { $0.isImported ? "\(id.namespace) \($0.host)" : nil } ?? id.description
        }
        var (addresses, taken) = ([String: IPv4Address](), Set<IPv4Address>())
        for (id, owner) in zip(ids, owners) where addresses[owner] == nil {
            guard let address = IPv4Address(old[id]?.address ?? ""), range.contains(address),
                taken.insert(address).inserted
            else { continue }
            addresses[owner] = address
        }
        let count = range.count - 2
        for (id, owner) in zip(ids, owners) {
            if addresses[owner] == nil, taken.count < count {
                let start = Int(Hash64.of(Array(owner.utf8)) % UInt64(count))
                addresses[owner] = (0..<count).lazy.map { range[UInt32(1 + (start + $0) % count)] }
                    .first { taken.insert($0).inserted }
            }
            records[id]?.address = addresses[owner]?.description ?? ""
        }
    }
}
