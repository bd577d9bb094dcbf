import Base

/// One machine's clocks, for one life of its member. The monotonic one starts anywhere, runs a little too
/// fast or too slow, stands still while the machine is suspended, and never goes back. The one on the
/// wall goes as it does, and is set now and then.
struct LocalClock {
    /// The clock showed `shown` at `since`.
    private var since = Moment.zero
    private var shown: UInt64
    /// Parts per million that it is too fast.
    private let drift: Int64
    /// What the clock on the wall is ahead of the other.
    private var ahead: UInt64

    /// The most that a clock is off, in parts per million.
    static let largestDrift = 500
    /// How much such a clock may be wrong about a span.
    static func error(in span: Instant.Span) -> Instant.Span {
        Instant.Span(nanoseconds: span.nanoseconds / 1_000_000 * UInt64(largestDrift) + 1_000)
    }

    /// Some time in 2026, in nanoseconds since 1970.
    private static let epoch: UInt64 = 1_780_000_000_000_000_000

    init(offset: UInt64, drift: Int = 0, at now: Moment = .zero) {
        shown = now.nanoseconds + offset
        since = now
        self.drift = Int64(drift)
        ahead = LocalClock.epoch - offset
    }

    @inline(__always)
    func instant(at moment: Moment) -> Instant {
        let passed = Int64(moment.since(since).nanoseconds)
        return Instant(nanoseconds: shown + UInt64(passed + passed * drift / 1_000_000))
    }

    /// Nil for an instant that never comes.
    func moment(of instant: Instant) -> Moment? {
        guard instant != .never else { return nil }
        let wait = instant.nanoseconds - min(instant.nanoseconds, shown)
        guard drift != 0, wait > 0, wait < 1 << 52 else {
            return since + Instant.Span(nanoseconds: min(wait, 1 << 62))
        }
        let correction = Int64(wait) * drift / (1_000_000 + drift)
        // Two more, so that rounding never makes it early.
        return since + Instant.Span(nanoseconds: UInt64(Int64(wait) - correction + 2))
    }

    func wall(at moment: Moment) -> UInt64 { instant(at: moment).nanoseconds + ahead }

    /// The machine is suspended until then.
    mutating func stop(from now: Moment, until end: Moment) {
        shown = instant(at: now).nanoseconds
        since = end
    }

    /// It is woken before its time.
    mutating func resume(at now: Moment) { since = min(since, now) }

    /// Somebody sets the clock on the wall.
    mutating func set(ahead seconds: Int) {
        ahead = UInt64(Int64(ahead) + Int64(seconds) * 1_000_000_000)
    }
}
