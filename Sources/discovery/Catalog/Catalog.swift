/// The service catalog: all instances by service, and which of them receive traffic.
///
/// - `Catalog` holds the instances, each under a unique ID, and the machines. Records come from the
///   store (`note`, `keep`) or from another source (`set`).
/// - `Service.routable` selects the instances that get new connections.
///
/// Invariants:
/// - Instances are sorted by ID, whatever the order in which they arrived.
/// - A draining instance is routable only if no other instance is.
/// - If failing instances outnumber healthy ones, the checks are distrusted and the last good set
///   stays routable.
///
/// Imports: `Wire`, `Base`. Never: sockets, clocks, the store.
internal import Base
package import Wire

package struct Catalog: Equatable, Sendable {
    private var services: [String: Service] = [:]
    /// In order.
    package private(set) var names: [String] = []
    package private(set) var nodes: [NodeRecord] = []

    package init() {}

    /// A service that nobody offers is empty.
    package subscript(name: String) -> Service { services[name] ?? Service() }

    // MARK: What the store says

    /// A record as the store has it; `value` is nil when it is gone. Names the service whose instances
    /// have changed. What cannot be read is treated as gone: nobody is sent to it.
    @discardableResult
    package mutating func note(_ key: [UInt8], _ value: [UInt8]?) -> String? {
        if key.starts(with: SystemKeys.nodes) {
            note(node: key, value)
            return nil
        }
        guard key.starts(with: SystemKeys.services) else { return nil }
        let id = String(decoding: key.dropFirst(SystemKeys.services.count), as: UTF8.self)
        let name = String(id.prefix { $0 != "/" })
        let instance = value.flatMap { try? Instance(decoding: $0.span) }
        let isSound = instance?.service == name && instance.map(Catalog.isSound) == true
        return set(id, of: name, isSound ? instance : nil) ? name : nil
    }

    private static func isSound(_ instance: Instance) -> Bool {
        (1...65_535).contains(instance.port) && !instance.address.isEmpty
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
        return names.filter { name in
            let gone = self[name].entries.filter { entry in
                entry.isFromStore && !keys.contains(SystemKeys.services + Array(entry.id.utf8))
            }
            for entry in gone { set(entry.id, of: name, nil) }
            return !gone.isEmpty
        }
    }

    // MARK: What anybody says

    /// An instance from another source than the store's records: `id` must tell its source. Returns
    /// whether anything has changed.
    @discardableResult
    package mutating func set(
        _ id: String, of name: String, _ instance: Instance?, isFromStore: Bool = true
    ) -> Bool {
        var service = self[name]
        guard service.set(id, instance, isFromStore: isFromStore) else { return false }
        if service.entries.isEmpty {
            services[name] = nil
            names.removeAll { $0 == name }
        } else {
            if services[name] == nil {
                names.insert(name, at: names.firstIndex { $0 > name } ?? names.count)
            }
            services[name] = service
        }
        return true
    }
}
