internal import EventLoop
internal import Glibc

/// Ctrl-C, or a polite request to end, as something to look at.
package final class Interrupt {
    package private(set) var came = false
    /// The signal that came last.
    package private(set) var number = SIGINT
    private var signals: [Signals] = []
    private let terminal: Terminal
    package var onCome: (() -> Void)?

    package init(_ session: CommandContext) {
        let loop = session.loop
        terminal = session.terminal
        terminal.interrupt = { [weak self] in self?.arrive(SIGINT) }
        for number in [SIGINT, SIGTERM] {
            guard
                let signal = try? Signals(on: loop, number, { [weak self] in self?.arrive(number) })
            else { continue }
            signals.append(signal)
        }
    }

    private func arrive(_ number: Int32) {
        self.number = number
        came = true
        onCome?()
    }

    package func close() {
        terminal.interrupt = nil
        for signal in signals { signal.close() }
    }
}
