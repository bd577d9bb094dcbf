/// The service catalog: all instances by service, and which of them receive traffic.
///
/// - `Catalog` holds the instances, each under a unique ID, and the machines. Records come from the
///   store (`note`, `keep`) or from another source (`set`).
/// - `Service.routable` selects the instances that get new connections.
///
/// Invariants:
/// - Two namespaces never share a service. Changes are reported by its name alone.
/// - Instances are sorted by ID, whatever the order in which they arrived.
/// - A draining instance is routable only if no other instance is.
/// - If failing instances outnumber healthy ones, the checks are distrusted and the last good set
///   stays routable, beside the healthy ones.
///
/// Imports: `NetworkModel`, `Wire`, `Base`. Never: sockets, clocks, the store.
internal import Base
package import NetworkModel
package import Wire

package struct Catalog: Equatable, Sendable {
    private var entries: [ServiceID: Service] = [:]
    private var byName: [String: [ServiceID]] = [:]
    /// Those that have an instance or that a stored unit declares, in order.
    package private(set) var services: [ServiceID] = []
    package private(set) var nodes: [NodeRecord] = []
    package private(set) var plan = NetworkPlan()

    package init() {}

    /// Each service under its shortest name.
    package var names: [String] {
        services.map { resolve($0.name) == $0 ? $0.name : $0.description }
    }

    package func services(named name: String) -> [ServiceID] { byName[name] ?? [] }

    /// A name without a namespace means the service that has none, or else the only one of that name.
    package func resolve(_ name: String) -> ServiceID? {
        guard let all = byName[name] else {
            let id = ServiceID(name)
            return services(named: id.name).contains(id) ? id : nil
        }
        return all.count == 1 || all[0].namespace.isEmpty ? all[0] : nil
    }

    /// A service that does not exist is empty.
    package subscript(name: String) -> Service { resolve(name).map { self[$0] } ?? Service() }
    package subscript(id: ServiceID) -> Service { entries[id] ?? Service() }

    /// `id` is the key of a record, without its prefix.
    package func instance(_ id: String) -> Instance? {
        services(named: String(id.prefix { $0 != "/" })).lazy.flatMap { self[$0].entries }
            .first { $0.id == id }?.instance
    }

    /// The service's Route label, unless a namesake in another namespace had that address first.
    package func route(of id: ServiceID) -> String? {
        let label = self[id].entries.lazy.compactMap(\.instance.route).first
        guard let label else {
            return plan.services[id].flatMap { $0.route.isEmpty ? nil : $0.route }
        }
        let taken = services(named: id.name).filter { $0 != id }
            .compactMap { RouteAddress(plan.services[$0]?.route ?? "") }
        return RouteAddress(label).map(taken.contains) == true ? nil : label
    }

    // MARK: What the store says

    /// A record as the store has it; `value` is nil when it is gone. Names the service whose instances
    /// have changed. What cannot be read is treated as gone: nobody is sent to it.
    @discardableResult
    package mutating func note(_ key: [UInt8], _ value: [UInt8]?) -> String? {
        if key.starts(with: SystemKeys.nodes) {
            note(node: key, value)
            return nil
        }
        guard key.starts(with: SystemKeys.services) else {
            guard let service = plan.apply(key, value) else { return nil }
            updateLists(service)
            return service.name
        }
        let id = String(decoding: key.dropFirst(SystemKeys.services.count), as: UTF8.self)
        let name = String(id.prefix { $0 != "/" })
        let instance = value.flatMap { try? Instance(decoding: $0.span) }
        let isSound = instance.map { Catalog.isSound($0, under: id) } == true
        return set(id, of: name, isSound ? instance : nil) ? name : nil
    }

    /// The key says which machine has written the record.
    private static func isSound(_ instance: Instance, under id: String) -> Bool {
        instance.port <= 65_535 && !instance.address.isEmpty
            && id.split(separator: "/").prefix(2) == [instance.service[...], instance.machine[...]]
    }

    private mutating func note(node key: [UInt8], _ value: [UInt8]?) {
        let name = String(decoding: key.dropFirst(SystemKeys.nodes.count), as: UTF8.self)
        nodes.removeAll { $0.name == name }
        guard let node = value.flatMap({ try? NodeRecord(decoding: $0.span) }), node.name == name
        else { return }
        nodes.insert(node, at: nodes.firstIndex { $0.name > name } ?? nodes.count)
    }

    /// Of the records under `prefix` only those with these keys are left: the store was read anew. Names
    /// the services that changed by that.
    package mutating func keep(only keys: Set<[UInt8]>, under prefix: [UInt8]) -> [String] {
        guard prefix != SystemKeys.nodes else {
            nodes.removeAll { !keys.contains(SystemKeys.nodes + Array($0.name.utf8)) }
            return []
        }
        guard prefix == SystemKeys.services else {
            return plan.keys.filter { $0.starts(with: prefix) && !keys.contains($0) }
                .compactMap { note($0, nil) }
        }
        return services.filter { service in
            let gone = self[service].entries.filter { entry in
                entry.isFromStore && !keys.contains(SystemKeys.services + Array(entry.id.utf8))
            }
            for entry in gone { set(entry.id, of: service.name, nil) }
            return !gone.isEmpty
        }.map(\.name)
    }

    // MARK: What anybody says

    /// An instance from another source than the store's records: `id` must tell its source. Returns
    /// whether anything has changed.
    @discardableResult
    package mutating func set(
        _ id: String, of name: String, _ instance: Instance?, isFromStore: Bool = true
    ) -> Bool {
        let owner = instance.map { ServiceID(name, of: $0.unit) }
        var isChanged = false
        for key in services(named: name).filter({ $0 != owner }) + [owner].compactMap({ $0 }) {
            var service = entries.removeValue(forKey: key) ?? Service()
            if service.set(id, key == owner ? instance : nil, isFromStore: isFromStore) {
                isChanged = true
            }
            entries[key] = service.entries.isEmpty ? nil : service
            updateLists(key)
        }
        return isChanged
    }

    private mutating func updateLists(_ id: ServiceID) {
        let exists = entries[id] != nil || plan.services[id]?.declared == true
        guard exists != services(named: id.name).contains(id) else { return }
        let namesakes = services(named: id.name).filter { $0 != id } + (exists ? [id] : [])
        byName[id.name] = namesakes.isEmpty ? nil : namesakes.sorted()
        if exists {
            services.insert(id, at: services.lastIndex { $0 < id }.map { $0 + 1 } ?? 0)
        } else {
            services.removeAll { $0 == id }
        }
    }
}
