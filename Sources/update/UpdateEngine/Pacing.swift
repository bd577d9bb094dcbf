package import Base

/// The pauses that keep an update out of the applications' way.
package enum Pacing {
    /// What keeps `bytes`, which took `elapsed`, within `rate` bytes a second.
    package static func pause(after bytes: Int, in elapsed: Instant.Span, rate: Int?)
        -> Instant.Span
    {
        let due = rate.map { UInt64(bytes) * 1_000_000 / UInt64($0) * 1_000 } ?? 0
        return Instant.Span(nanoseconds: due - min(due, elapsed.nanoseconds))
    }

    /// After work that took `elapsed`: as long again, and once more for each 2 % of the time in which
    /// other programs waited for IO, but three times at most.
    package static func pause(afterWorking elapsed: Instant.Span, pressure: Int) -> Instant.Span {
        Instant.Span(nanoseconds: elapsed.nanoseconds * UInt64(min(3, 1 + max(0, pressure) / 2)))
    }

    /// The whole percent of "some avg10" in a file of pressure stall information; 0 if it has none.
    package static func pressure(in text: String) -> Int {
        Int(text.trimmingPrefix("some avg10=").prefix(while: \.isNumber)) ?? 0
    }
}
