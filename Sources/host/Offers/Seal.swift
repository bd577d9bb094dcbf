internal import Base

/// By which a machine's daemon knows its own records in the store, whatever the machine is called: leases
/// that it asks for begin alike in every life of it.
package struct Seal: Equatable, Sendable {
    /// 39 bits say whose a lease is, the last 24 which one.
    private static let rest: UInt64 = 0xFF_FFFF
    private let mark: UInt64

    /// - Parameter holder: what tells this daemon from all others.
    package init(_ holder: String) {
        mark = Hash64.of(Array(holder.utf8)) & UInt64(Int64.max) & ~Seal.rest
    }

    /// The number of a new lease; `chance` is any.
    package func lease(_ chance: UInt64) -> Int64 { Int64(mark | chance & Seal.rest | 1) }

    /// Whether a record is ours, or nobody's: one without a lease has no owner who lives.
    package func fits(_ lease: Int64) -> Bool {
        lease == 0 || UInt64(bitPattern: lease) & ~Seal.rest == mark
    }
}
