package import Wire

/// All who offer one thing.
package struct Service: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        var id: String
        var instance: Instance
        var isFromStore: Bool
        /// Was well when most were.
        var wasGood = false
    }

    /// In the order of their names.
    private(set) var entries: [Entry] = []
    /// Most look dead, which is not believed.
    package private(set) var isDoubted = false

    package init() {}

    package var instances: [Instance] { entries.map(\.instance) }

    /// Names and instances, in order.
    package var named: [(id: String, instance: Instance)] { entries.map { ($0.id, $0.instance) } }

    /// The instances that get new connections: the healthy ones and, while most are failing, also those
    /// that were healthy before. Draining ones get them only if there is no other.
    package var routable: [Instance] {
        let good = entries.filter { $0.instance.condition == .healthy || isDoubted && $0.wasGood }
            .filter { $0.instance.condition != .draining }
        guard good.isEmpty else { return good.map(\.instance) }
        return entries.filter { $0.instance.condition == .draining }.map(\.instance)
    }

    mutating func set(_ id: String, _ instance: Instance?, isFromStore: Bool) -> Bool {
        let place = entries.firstIndex { $0.id >= id } ?? entries.count
        let old = place < entries.count && entries[place].id == id ? entries[place] : nil
        guard old?.instance != instance else { return false }
        if old != nil { entries.remove(at: place) }
        if let instance {
            entries.insert(
                Entry(
                    id: id, instance: instance, isFromStore: isFromStore,
                    wasGood: old?.wasGood ?? false), at: place)
        }
        judge()
        return true
    }

    private mutating func judge() {
        let failing = entries.count { $0.instance.condition == .failing }
        let healthy = entries.count { $0.instance.condition == .healthy }
        isDoubted = failing > healthy && entries.contains { $0.wasGood }
        guard !isDoubted else { return }
        for place in entries.indices {
            entries[place].wasGood = entries[place].instance.condition == .healthy
        }
    }
}
