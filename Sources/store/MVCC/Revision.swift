// Public although nobody outside sees them, as in `Base.Bytes`: else each comparison is three calls.

/// A point in the store's history. Every write that changes something makes one; an empty store is
/// at 1.
public struct Revision: RawRepresentable, Hashable, Comparable, Sendable {
    public var rawValue: Int64

    @inlinable
    public init(rawValue: Int64) { self.rawValue = rawValue }

    /// In a query: the newest. In facts: none, because the key does not exist.
    @inlinable public static var zero: Revision { Revision(rawValue: 0) }
    /// An empty store's.
    @inlinable public static var first: Revision { Revision(rawValue: 1) }

    @inlinable
    public static func < (left: Revision, right: Revision) -> Bool {
        left.rawValue < right.rawValue
    }

    /// The one after this.
    @inlinable
    public var next: Revision { Revision(rawValue: rawValue + 1) }
}

/// The name of a lease, shown as sixteen hexadecimal digits.
public struct LeaseID: RawRepresentable, Hashable, Comparable, Sendable,
    CustomStringConvertible
{
    public var rawValue: Int64

    @inlinable
    public init(rawValue: Int64) { self.rawValue = rawValue }

    @inlinable public static var none: LeaseID { LeaseID(rawValue: 0) }

    public var description: String {
        let digits = String(UInt64(bitPattern: rawValue), radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    @inlinable
    public static func < (left: LeaseID, right: LeaseID) -> Bool { left.rawValue < right.rawValue }
}

/// The entry of the replicated log up to which a state was applied.
package struct Mark: Equatable, Sendable {
    package var index: UInt64
    package var term: UInt64

    package init(index: UInt64, term: UInt64) {
        self.index = index
        self.term = term
    }

    package static let zero = Mark(index: 0, term: 0)
}

/// What is known of a key beside its value. All zero in a key that does not exist.
package struct Facts: Equatable, Sendable {
    /// When the key was created, since it last did not exist.
    package var create: Revision
    /// When it was last put.
    package var mod: Revision
    /// 1 when created, then up by one with every put.
    package var version: Int64
    package var lease: LeaseID

    @inlinable
    package init(create: Revision, mod: Revision, version: Int64, lease: LeaseID) {
        self.create = create
        self.mod = mod
        self.version = version
        self.lease = lease
    }

    package static let absent = Facts(create: .zero, mod: .zero, version: 0, lease: .none)
}

/// A pair that is kept: key, value and facts.
package struct Record: Equatable, Sendable {
    package var key: [UInt8]
    package var value: [UInt8]
    package var facts: Facts

    package init(key: [UInt8], value: [UInt8], facts: Facts) {
        self.key = key
        self.value = value
        self.facts = facts
    }
}
