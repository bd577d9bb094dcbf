internal import Base

/// Tells a newly founded cluster from a restored one. Both have a new store ID.
package struct Founding: Equatable, Sendable {
    /// The ID of the store; 0 if it is unknown.
    package var cluster: UInt64
    /// The ID with which the cluster was founded; 0 if that was not recorded.
    package var id: UInt64

    package init(cluster: UInt64, id: UInt64) { (self.cluster, self.id) = (cluster, id) }

    /// `record` is the value of `SystemKeys.founding`.
    package init(cluster: UInt64, record: [UInt8]?) {
        let id = record.flatMap { UInt64(String(decoding: $0, as: UTF8.self), radix: 16) }
        self.init(cluster: cluster, id: id ?? 0)
    }

    package var record: [UInt8] { Array(Hex.id(id).utf8) }

    /// Whether this cluster began empty beside the known one. A restored one is never a stranger,
    /// because only an operator restores.
    package func isStranger(to known: UInt64) -> Bool {
        known != 0 && cluster != 0 && cluster != known && cluster == id
    }
}
