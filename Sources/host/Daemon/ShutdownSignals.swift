package import EventLoop
internal import Glibc

/// Handles SIGTERM and SIGINT. The first signal starts a graceful shutdown, and a second forces the
/// exit.
package final class ShutdownSignals {
    private var signals: [Signals] = []
    package private(set) var wasReceived = false
    private let orderly: () -> Void
    private let forced: () -> Void

    /// `orderly` is called on the first signal. `forced` is called on each later one, and
    /// by default exits immediately.
    package init(
        on loop: Loop, orderly: @escaping () -> Void,
        forced: @escaping () -> Void = { _exit(1) }
    ) throws(LoopFailure) {
        self.orderly = orderly
        self.forced = forced
        for number in [SIGTERM, SIGINT] {
            let signal = try Signals(on: loop, number) { self.received() }
            signal.unreference()
            signals.append(signal)
        }
    }

    private func received() {
        guard !wasReceived else { return forced() }
        wasReceived = true
        orderly()
    }

    package func close() {
        for signal in signals { signal.close() }
        signals = []
    }
}
