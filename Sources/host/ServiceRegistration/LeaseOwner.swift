internal import Base

/// Identifies a daemon's own records in the store, independently of the machine name. All its lease
/// IDs share a prefix that is stable across restarts.
package struct LeaseOwner: Equatable, Sendable {
    /// The upper 39 bits identify the owner, the lower 24 the lease.
    private static let serialMask: UInt64 = 0xFF_FFFF
    private let prefix: UInt64

    /// - Parameter holder: a string that is unique to this daemon.
    package init(_ holder: String) {
        prefix = Hash64.of(Array(holder.utf8)) & UInt64(Int64.max) & ~LeaseOwner.serialMask
    }

    /// A new lease ID, from any random number.
    package func lease(_ random: UInt64) -> Int64 {
        Int64(prefix | random & LeaseOwner.serialMask | 1)
    }

    /// Whether a record with this lease belongs to this daemon or, without a lease, to no one.
    package func owns(_ lease: Int64) -> Bool {
        lease == 0 || UInt64(bitPattern: lease) & ~LeaseOwner.serialMask == prefix
    }
}
