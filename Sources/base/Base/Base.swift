/// Types shared by all targets: time, seeded random numbers, checksums, byte buffers, JSON, text
/// decoding and escaping, number formats, and IP addresses.
///
/// Everything here is deterministic. An `Instant` is passed in, never read from a clock; a
/// `SeededGenerator` is seeded by its caller; a checksum depends only on its input.
///
/// Imports: `CChecksum`. Never: clocks, files, sockets, the system's randomness.

/// A point on one machine's monotonic clock, in nanoseconds since a start that is not told.
/// Public although nobody outside sees it, as in `Bytes`: else each comparison is three calls.
public struct Instant: Comparable, Hashable, Sendable {
    public var nanoseconds: UInt64

    @inlinable
    public init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

    @inlinable public static var zero: Instant { Instant(nanoseconds: 0) }
    /// Later than anything that happens.
    @inlinable public static var never: Instant { Instant(nanoseconds: .max) }

    @inlinable
    public static func < (left: Instant, right: Instant) -> Bool {
        left.nanoseconds < right.nanoseconds
    }

    /// The instant `span` later, or `never` when that is out of range.
    @inlinable
    public static func + (start: Instant, span: Span) -> Instant {
        let (sum, overflow) = start.nanoseconds.addingReportingOverflow(span.nanoseconds)
        return Instant(nanoseconds: overflow ? .max : sum)
    }

    /// How long after `earlier` this is; zero when it is not.
    @inlinable
    public func since(_ earlier: Instant) -> Span {
        Span(nanoseconds: nanoseconds > earlier.nanoseconds ? nanoseconds - earlier.nanoseconds : 0)
    }

    /// A length of time, in nanoseconds.
    public struct Span: Comparable, Hashable, Sendable {
        public var nanoseconds: UInt64

        @inlinable
        public init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

        @inlinable
        public static func milliseconds(_ count: UInt64) -> Span {
            Span(nanoseconds: count &* 1_000_000)
        }

        @inlinable
        public static func seconds(_ count: UInt64) -> Span {
            Span(nanoseconds: count &* 1_000_000_000)
        }

        @inlinable
        public static func < (left: Span, right: Span) -> Bool {
            left.nanoseconds < right.nanoseconds
        }
    }
}
