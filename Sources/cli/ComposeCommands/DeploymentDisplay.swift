internal import Base
internal import CommandBase
internal import EventLoop
internal import Projects

/// Prints a line whenever a service reaches another state. A terminal also gets a line that changes.
final class DeploymentDisplay {
    private let session: CommandContext
    private let began: Instant
    /// Each state is printed once, because a service that keeps failing goes through them again.
    private var printed: Set<[String]> = []
    private var isRollingBack = false
    private var lastLine: Instant
    /// What the deployment waits for.
    private(set) var open: String?

    private static let silence = Instant.Span.seconds(20)

    init(_ session: CommandContext) {
        (self.session, began, lastLine) = (session, session.loop.now, session.loop.now)
    }

    func show(_ progress: DeploymentProgress) {
        if let cause = progress.rollback, !isRollingBack {
            (isRollingBack, printed) = (true, [])
            print("rolling back: \(cause)")
        }
        for line in progress.lines
        where printed.insert([line.service, line.state, "\(line.count)"]).inserted {
            print(line.text)
        }
        let unfinished = progress.lines.filter { !$0.isDone }
        let next = (unfinished.first { $0.state != "waiting" } ?? unfinished.first)?.text
        if next != open, let next { session.terminal.show(bar: next.printable) }
        open = next
    }

    func remind() {
        guard session.loop.now.since(lastLine) >= DeploymentDisplay.silence else { return }
        print(open ?? "waiting for the leading scheduler")
    }

    private func print(_ text: String) {
        lastLine = session.loop.now
        let seconds = lastLine.since(began).nanoseconds / 1_000_000_000
        session.terminal.printError("[\(seconds) s] \(TerminalText.escape(text))")
    }
}
