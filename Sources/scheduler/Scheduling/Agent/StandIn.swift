internal import ClusterModel
internal import Records
internal import Wire

/// Decides which units stop on a machine whose scheduler is not running.
///
/// The leader takes such a machine for lost, starts its units elsewhere, and orders them to stop here.
/// Only that order stops a unit. It is left in the store for the next agent to confirm.
package struct StandIn: Equatable, Sendable {
    /// The keys to watch.
    package let prefix: [UInt8]
    private var units: Set<String>

    /// `saved` has the names of the units whose assignments the last agent has saved.
    package init(machine: String, saved: [String]) {
        (prefix, units) = (SystemKeys.assignments(of: machine), Set(saved))
    }

    /// Each unit is returned once.
    package mutating func unitsToStop(after update: WatchUpdate) -> [String] {
        let pairs: [KeyValue] =
            switch update {
            case .snapshot(let pairs): pairs
            case .changes(let events): events.filter { $0.type == .put }.compactMap(\.kv)
            case .interrupted: []
            }
        let names = pairs.filter { Assignment(stored: $0.value)?.target == .gone }
            .map { $0.name(after: prefix) }
        return names.compactMap { units.remove($0) }
    }
}
