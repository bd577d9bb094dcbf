import Base
import Daemon
import EventLoop
import Glibc
import UpdateEngine

/// Cuts the work of one thread into short slices with pauses between them, so that another program's
/// write or wake-up waits for one slice at most. Unlike a priority, it needs neither cgroup weights
/// nor an IO scheduler, and cannot starve.
final class Pacer {
    private let isStopping: () -> Bool
    private var resumed = Loop.clock
    /// Nanoseconds of work since the last pause.
    private var worked: UInt64 = 0
    private var pressure = (percent: 0, until: Instant.zero)

    init(isStopping: @escaping () -> Bool) { self.isStopping = isStopping }

    /// The time since the last `step` was spent waiting, and earns no pause.
    func resume() { resumed = Loop.clock }

    /// Call after each slice of work.
    func step() {
        let now = Loop.clock
        worked += now.since(resumed).nanoseconds
        resumed = now
        guard worked >= Limits.shortestWork.nanoseconds, !isStopping() else { return }
        if now >= pressure.until { pressure = (Self.foreignPressure, now + Limits.pressurePoll) }
        let elapsed = Instant.Span(nanoseconds: exchange(&worked, with: 0))
        Self.sleep(Pacing.pause(afterWorking: elapsed, pressure: pressure.percent))
        resume()
    }

    static func sleep(_ span: Instant.Span) {
        if span.nanoseconds > 0 { usleep(UInt32(clamping: span.nanoseconds / 1_000)) }
    }

    /// The IO pressure of the machine without that of this daemon, in percent.
    private static var foreignPressure: Int {
        Pacing.pressure(in: BootDisk.text(of: "/proc/pressure/io"))
            - Pacing.pressure(
                in: BootDisk.text(of: "/sys/fs/cgroup/\(ProcessFacts.controlGroup)/io.pressure"))
    }
}
