internal import Base
package import CommandBase
internal import EventLoop
package import Projects

/// Shows a deployment. A terminal has one line for each service, which changes in place. A log gets
/// a line when a service first fails, and when it is done.
package final class DeploymentDisplay {
    private let session: CommandContext
    private let began: Instant
    /// Each is printed once, because a service that keeps failing goes through its states again.
    private var printed: Set<[String]> = []
    private var lines: [DeploymentProgress.Line] = []
    private var isRollingBack = false
    private var obstacle: String?
    private var lastLine: Instant

    private static let silence = Instant.Span.seconds(20)

    package init(_ session: CommandContext) {
        (self.session, began, lastLine) = (session, session.loop.now, session.loop.now)
    }

    /// What the deployment waits for.
    package var open: String? { obstacle ?? awaited?.text }

    private var awaited: DeploymentProgress.Line? {
        let unfinished = lines.filter { !$0.isDone }
        return unfinished.first { $0.state != .waiting } ?? unfinished.first
    }

    package func show(_ progress: DeploymentProgress) {
        if let cause = progress.rollback, !isRollingBack {
            (isRollingBack, printed, lines) = (true, [], [])
            print("rolling back: \(cause)")
        }
        guard progress.outcome == nil else { return finish() }
        if exchange(&obstacle, with: progress.obstacle) != obstacle, let obstacle {
            print("\(obstacle); it keeps trying")
        }
        guard exchange(&lines, with: progress.lines) != lines else { return }
        guard !session.terminal.canRedraw else { return draw() }
        for line in lines
        where (line.isDone || line.isFailing)
            && printed.insert([line.service, line.state.rawValue]).inserted
        {
            print(line.text)
        }
    }

    /// Prints the last log lines of the service that has failed.
    package func show(log: [String]) {
        session.terminal.eraseBar()
        if !log.isEmpty { session.note("the last log lines of the service that failed:") }
        for line in log { session.terminal.printError("  " + TerminalText.escape(line)) }
    }

    package func remind() {
        if session.terminal.canRedraw, !lines.isEmpty { return draw() }
        guard session.loop.now.since(lastLine) >= DeploymentDisplay.silence else { return }
        print(open ?? "waiting for the leading scheduler")
        if let slow = awaited, slow.state == .starting, printed.insert(["logs"]).inserted {
            print("for its output, run 'martlet compose logs \(slow.service)'")
        }
    }

    /// If the screen is too small for all, the services that are done give way.
    private func draw() {
        let room = max(1, session.terminal.size.rows - 1)
        let shown = lines.count <= room ? lines : Array(lines.filter { !$0.isDone }.prefix(room))
        session.terminal.show(bars: shown.map(row))
    }

    /// The lines of the services that are done stay on the screen.
    private func finish() {
        guard session.terminal.canRedraw else { return }
        for line in lines where line.isDone {
            session.terminal.printError(TerminalText.escape(row(line)))
        }
        lines = []
    }

    private func row(_ line: DeploymentProgress.Line) -> String {
        let width = lines.map(\.service.count).max() ?? 0
        return line.service.padded(to: width + 2)
            + line.state.rawValue + (line.detail.isEmpty ? "" : " (\(line.detail))")
    }

    private func print(_ text: String) {
        lastLine = session.loop.now
        let seconds = lastLine.since(began).nanoseconds / 1_000_000_000
        session.terminal.printError("[\(seconds) s] \(TerminalText.escape(text))")
    }
}
