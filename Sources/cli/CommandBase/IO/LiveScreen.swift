package import Base
internal import EventLoop

/// What a look says, for people and for programs.
package protocol LiveReport {
    var json: JSON { get }
    /// At most `rows` lines of at most `columns` letters.
    func lines(columns: Int, rows: Int, _ paint: (String, Terminal.Colour) -> String) -> [String]
}

/// Looks again and again, and shows what there is until 'q': on a terminal in one place, else each look below
/// the one before.
package final class LiveScreen {
    private let session: CommandContext
    private let every: Instant.Span
    private let interrupt: Interrupt
    private let isLive: Bool
    private var isDone = false

    package init(_ session: CommandContext, every: Instant.Span) {
        self.session = session
        self.every = every
        interrupt = Interrupt(session)
        isLive = session.terminal.out.isTerminal && !session.isJSON && session.terminal.beginKeys()
    }

    package func end() {
        interrupt.close()
        if isLive { session.terminal.endKeys() }
    }

    /// `look` ends early when it is told to stop. Without a report it looks again; with `once`, the first report
    /// is the last.
    package func run(
        once: Bool, _ look: (_ stop: () -> Bool) throws(CommandError) -> (any LiveReport)?
    ) throws(CommandError) {
        while !isDone {
            let started = session.loop.now
            let report = try look { self.wantsToGo }
            if isDone { return }
            if let report {
                show(report)
                if once { return }
            }
            pause(until: started + every)
            if session.terminal.writeError != nil { return }
        }
    }

    private func show(_ report: some LiveReport) {
        if session.isJSON {
            session.print(report.json)
        } else {
            let size = session.terminal.size
            let lines = report.lines(
                columns: size.columns, rows: isLive ? size.rows - 1 : .max, session.terminal.paint)
            if isLive {
                session.terminal.paintScreen(lines + ["q quits"])
            } else {
                session.terminal.print(lines.joined(separator: "\n") + "\n")
            }
        }
        session.terminal.flush()
    }

    private func pause(until instant: Instant) {
        while !isDone, session.loop.now < instant {
            let rest = instant.since(session.loop.now)
            _ = session.loop.run(for: min(rest, Limits.keyEvery)) { self.wantsToGo }
        }
    }

    private var wantsToGo: Bool {
        if interrupt.came || (isLive && session.terminal.key() == UInt8(ascii: "q")) {
            isDone = true
        }
        return isDone
    }
}
