// Public although nobody outside sees them, as in `Base.Bytes`: else each comparison is three calls.

/// Who. 0 is nobody.
public struct MemberID: RawRepresentable, Hashable, Comparable, Sendable {
    public var rawValue: UInt64

    @inlinable
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable public static var none: MemberID { MemberID(0) }

    @inlinable
    public static func < (left: MemberID, right: MemberID) -> Bool {
        left.rawValue < right.rawValue
    }
}

/// The number of a reign. At most one member leads in each.
public struct Term: RawRepresentable, Hashable, Comparable, Sendable {
    public var rawValue: UInt64

    @inlinable
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable public static var zero: Term { Term(0) }

    @inlinable
    public var next: Term { Term(rawValue + 1) }

    @inlinable
    public static func < (left: Term, right: Term) -> Bool { left.rawValue < right.rawValue }
}

/// A place in the log. The first entry has 1.
public struct LogIndex: RawRepresentable, Hashable, Comparable, Sendable {
    public var rawValue: UInt64

    @inlinable
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable public static var zero: LogIndex { LogIndex(0) }

    @inlinable
    public var next: LogIndex { LogIndex(rawValue + 1) }

    /// The place before; there must be one.
    @inlinable
    public var previous: LogIndex { LogIndex(rawValue - 1) }

    /// How many places lie from `earlier`, which must not be above, to here.
    @inlinable
    public func after(_ earlier: LogIndex) -> Int { Int(rawValue - earlier.rawValue) }

    @inlinable
    public static func + (index: LogIndex, count: Int) -> LogIndex {
        LogIndex(UInt64(Int64(index.rawValue) + Int64(count)))
    }

    @inlinable
    public static func - (index: LogIndex, count: Int) -> LogIndex { index + -count }

    @inlinable
    public static func < (left: LogIndex, right: LogIndex) -> Bool {
        left.rawValue < right.rawValue
    }
}
