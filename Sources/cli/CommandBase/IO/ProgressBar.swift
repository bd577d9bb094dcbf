internal import Base
internal import EventLoop

/// A progress bar, as text.
package struct ProgressBar: Equatable, Sendable {
    package var verb: String
    package var done: Int64
    /// Nil if unknown.
    package var total: Int64?
    package var keys: Int
    package var milliseconds: UInt64
    /// The unit of the count and rate next to the bar.
    package var unit = Unit.keys

    package enum Unit: Equatable, Sendable {
        case keys
        /// `done` is a number of bytes.
        case bytes
    }

    package init(
        _ verb: String, done: Int64, total: Int64?, keys: Int = 0, milliseconds: UInt64,
        unit: Unit = .keys
    ) {
        self.unit = unit
        self.verb = verb
        self.done = done
        self.total = total
        self.keys = keys
        self.milliseconds = milliseconds
    }

    package var text: String {
        let tail = "\(count(Int64(keys))), \(rate)/s"
        guard let total, total > 0 else { return "\(verb)  \(tail)" }
        let part = min(100, done * 100 / total)
        let filled = Int(part) / 5
        let bar = String(repeating: "#", count: filled) + String(repeating: ".", count: 20 - filled)
        return "\(verb)  [\(bar)]  \(part) %  \(tail)"
    }

    private func count(_ keys: Int64) -> String {
        unit == .keys ? Formatting.count(Int(keys), "key") : Formatting.size(done)
    }

    private var rate: String {
        let amount = unit == .keys ? Int64(keys) : done
        let (product, _) = amount.multipliedReportingOverflow(by: 1000)
        let rate = milliseconds > 0 ? product / Int64(clamping: milliseconds) : 0
        return unit == .keys ? Formatting.count(rate) : Formatting.size(rate)
    }
}

/// Redraws a `ProgressBar` periodically if standard error is a terminal.
package final class ProgressReporter {
    private let session: CommandContext
    private var timer: Timer?
    private let started: Instant
    private let verb: String
    private let unit: ProgressBar.Unit
    private let state: () -> (done: Int64, total: Int64?, keys: Int)

    package init(
        _ session: CommandContext, _ verb: String, unit: ProgressBar.Unit = .keys,
        _ state: @escaping () -> (done: Int64, total: Int64?, keys: Int)
    ) {
        self.session = session
        self.verb = verb
        self.unit = unit
        self.state = state
        started = session.loop.now
        guard session.terminal.err.isTerminal else { return }
        let timer = Timer(on: session.loop) { [weak self] _ in self?.draw() }
        timer.start(every: Limits.progressEvery)
        self.timer = timer
    }

    package var milliseconds: UInt64 { session.loop.now.since(started).nanoseconds / 1_000_000 }

    private func draw() {
        let (done, total, keys) = state()
        let bar = ProgressBar(
            verb, done: done, total: total, keys: keys, milliseconds: milliseconds, unit: unit)
        session.terminal.show(bar: bar.text)
    }

    package func end() {
        timer?.close()
        timer = nil
        session.terminal.eraseBar()
    }
}
