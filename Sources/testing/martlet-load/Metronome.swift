import Base
import CLinux
import EventLoop
import Glibc

/// Tells of each beat at a rate, with the time at which it was due. The loop's own timers count whole
/// milliseconds, which is more than most calls take.
final class Metronome {
    /// Beats that are closer than this are told of together.
    private static let finest: UInt64 = 100_000

    /// For people, when none could be made.
    static let lack = "no timer could be made; see 'ulimit -n'"

    private let descriptor: Int32
    private var readiness: Readiness?

    /// Nil when the process has no descriptor left.
    init?(on loop: Loop, rate: Int, _ beat: @escaping (_ due: Instant) -> Void) {
        let (start, rate) = (Loop.clock, UInt64(rate))
        descriptor = martlet_ticker(max(Metronome.finest, (1_000_000_000 + rate - 1) / rate))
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
