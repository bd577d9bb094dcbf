import Base
import Daemon
import EventLoop
import Scheduling

/// Runs a core with the event loop's clock and one of its timers.
final class CoreRunner<Machine: Core> {
    var perform: (Machine.Effect) -> Void = { _ in }
    /// Called after each tick, with the time that it took.
    var onTick: (Instant.Span) -> Void = { _ in }
    private var driver: Driver<Machine>!
    private var timer: Timer?

    init(_ core: Machine, on loop: Loop) {
        driver = Driver(
            core, clock: { Time(now: loop.now, wall: Loop.wallClock.nanoseconds) },
            arm: { [unowned self] in $0 == .never ? timer?.stop() : timer?.start(at: $0) },
            perform: { [unowned self] in perform($0) })
        timer = Timer(on: loop) { [weak self] _ in self?.tick() }
    }

    private func tick() {
        let began = Loop.clock
        driver.tick()
        onTick(Loop.clock.since(began))
    }

    var core: Machine { driver.core }

    func send(_ event: Machine.Event) { if timer != nil { driver.send(event) } }

    /// Later events are dropped.
    func close() { timer.take()?.close() }
}

extension Log {
    func write(_ line: LogLine) {
        switch line.level {
        case .info: info(line.text)
        case .notice: notice(line.text)
        case .warning: warning(line.text)
        case .error: error(line.text)
        }
    }
}
