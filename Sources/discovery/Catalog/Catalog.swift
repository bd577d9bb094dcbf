/// Which programs offer what, on which machine, and who of them is asked.
///
/// Picture the board in a hospital's hall that says which doctors are in. The porter moves the names as
/// he hears of them; whoever asks at the desk is sent to somebody who is in. When the board suddenly
/// says that nearly everybody is out, the porter doubts the board, not the doctors, and goes on sending
/// people to those who were there a moment ago.
///
/// - `Catalog` holds all instances by service; records come from the store (`put`, `delete`) or from
///   elsewhere (`set`), each under a name of its own.
/// - `Service` says who may be sent to: `routable`.
///
/// Invariants:
/// - Instances are in the order of their names, whatever the order in which they came.
/// - Nobody who goes (`draining`) is sent to while anybody else is there.
/// - More than half that look dead at once are not believed: the last good set goes on.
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
