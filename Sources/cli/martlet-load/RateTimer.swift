import Base
import CLinux
import EventLoop
import Glibc

/// Calls a closure at a fixed rate, passing the time at which each tick was due. The event loop's
/// timers have millisecond resolution, which is longer than most requests take.
final class RateTimer {
    /// The shortest timer interval, in nanoseconds. Closer ticks are delivered together.
    private static let minimumInterval: UInt64 = 100_000

    /// The error message for when `init` fails.
    static let failureMessage = "cannot create a timer; check 'ulimit -n'"

    private let descriptor: Int32
    private var readiness: Readiness?

    /// Fails if the process is out of file descriptors.
    init?(on loop: Loop, rate: Int, _ beat: @escaping (_ due: Instant) -> Void) {
        let (start, rate) = (Loop.clock, UInt64(rate))
        descriptor = martlet_ticker(
            max(RateTimer.minimumInterval, (1_000_000_000 + rate - 1) / rate))
        guard descriptor >= 0 else { return nil }
        var next: UInt64 = 1
        var due: Instant { start + Instant.Span(nanoseconds: next * 1_000_000_000 / rate) }
        readiness = try? Readiness(on: loop, descriptor, .readable) { [descriptor] in
            var ticks: UInt64 = 0
            unsafe _ = read(descriptor, &ticks, 8)
            let now = Loop.clock
            while due <= now {
                beat(due)
                next += 1
            }
        }
        guard readiness != nil else { return nil }
    }

    deinit {
        readiness?.close()
        if descriptor >= 0 { close(descriptor) }
    }
}
