internal import Catalog
package import NetworkModel
package import Wire

/// The plan and the instances, as last heard from the store.
///
/// A machine's instances leave the store when its discovery is down, although they still run. They
/// are remembered as lost until that daemon is back, and used if their service has no other.
package struct NetworkRecords: Sendable {
    private struct Lost {
        var instance: Instance
        /// Its machine's discovery was running at the last review.
        var isSuspect = false
    }

    let machine: String
    private(set) var catalog = Catalog()
    private var values: [[UInt8]: [UInt8]] = [:]
    private var lost: [[UInt8]: Lost] = [:]
    /// The local discovery knows this machine's instances first, and also without the store.
    private var hasLocalSource = false

    /// A healthy instance has changed or left, so clients may be sent to one that is stopping.
    package var hasWithdrawal = false

    package static let prefixes = [SystemKeys.networkPlan, SystemKeys.services, SystemKeys.nodes]

    package init(machine: String) { self.machine = machine }

    package var plan: NetworkPlan { catalog.plan }

    /// The machines whose discovery runs.
    package var machineNames: [String] { catalog.nodes.map(\.name) }

    /// The instances that get new connections; nil if the service has none in any condition.
    package func routable(_ id: ServiceID) -> [Instance]? {
        catalog[id].instances.isEmpty ? nil : catalog[id].routable
    }

    /// `value` is nil for a deleted key.
    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        if !hasLocalSource || !isOwnInstance(key) { set(key, value) }
    }

    /// Deletes the records below the prefix that a new reading of the store does not have.
    package mutating func keep(only keys: Set<[UInt8]>, under prefix: [UInt8]) {
        for key in sortedKeys where key.starts(with: prefix) && !keys.contains(key) {
            apply(key, nil)
        }
    }

    package mutating func setLocalInstances(_ saved: SavedRecords) {
        hasLocalSource = true
        let keys = Set(saved.records.map(\.key))
        for key in sortedKeys where isOwnInstance(key) && !keys.contains(key) { set(key, nil) }
        for record in saved.records where isOwnInstance(record.key) {
            set(record.key, record.value)
        }
    }

    private var sortedKeys: [[UInt8]] { values.keys.sorted { $0.lexicographicallyPrecedes($1) } }

    private func isOwnInstance(_ key: [UInt8]) -> Bool {
        key.starts(with: SystemKeys.services)
            && key.split(separator: UInt8(ascii: "/")).dropFirst(2).first?
                .elementsEqual(machine.utf8) == true
    }

    private mutating func set(_ key: [UInt8], _ value: [UInt8]?) {
        guard values[key] != value else { return }
        if key.starts(with: SystemKeys.services) {
            let id = String(decoding: key.dropFirst(SystemKeys.services.count), as: UTF8.self)
            if catalog.instance(id)?.condition == .healthy { hasWithdrawal = true }
            let gone = value == nil && !isOwnInstance(key) ? catalog.instance(id) : nil
            lost[key] = gone.flatMap { $0.condition == .healthy ? Lost(instance: $0) : nil }
        }
        values[key] = value
        catalog.note(key, value)
    }

    /// Forgets the lost instances that their machine has deregistered. It takes two reviews, because the
    /// end of a machine's record may arrive after that of its instances. True if it forgot any.
    package mutating func review() -> Bool {
        guard !lost.isEmpty else { return false }
        let (count, online) = (lost.count, Set(catalog.nodes.map(\.name)))
        lost = lost.compactMapValues { [plan] entry in
            let machine = entry.instance.machine
            let isSuspect = online.contains(machine) || plan.peers[machine] == nil
            return isSuspect && entry.isSuspect
                ? nil : Lost(instance: entry.instance, isSuspect: isSuspect)
        }
        // An instance that has been replaced must not return when its successor restarts.
        lost = lost.filter { [catalog] _, entry in
            !catalog[entry.instance.serviceID].instances.contains {
                $0.unit == entry.instance.unit && $0.since > entry.instance.since
            }
        }
        return lost.count != count
    }

    package var lostInstances: [ServiceID: [Instance]] {
        let sorted = lost.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        return Dictionary(grouping: sorted.map(\.value.instance), by: \.serviceID)
    }

    /// What a restart needs. Lost instances are in it, and become lost again when the store is read.
    package var saved: SavedRecords {
        let current = sortedKeys.filter { !$0.starts(with: SystemKeys.nodes) }
            .map { SavedRecord(key: $0, value: values[$0]!) }
        let needed = lost.filter { catalog[$0.value.instance.serviceID].instances.isEmpty }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }
        return SavedRecords(
            records: current + needed.map { SavedRecord(key: $0, value: $1.instance.encoded) })
    }
}
