internal import Base
package import CommandBase
internal import EventLoop

/// Shows that a builder is at work, and keeps its output for a failure.
package final class BuildDisplay {
    package enum Style: Sendable {
        /// One changing line on a terminal, and in a log a line now and then.
        case brief
        /// All of the builder's output.
        case plain
        case quiet
    }

    private let session: CommandContext
    private let subject: String
    private let style: Style
    private var output: [UInt8] = []
    private var step = ""
    private var timer: Timer?

    private static let redraw = Instant.Span.milliseconds(200)
    private static let reminder = Instant.Span.seconds(15)
    /// Bytes of the output that are kept at least, from its end.
    private static let keptBytes = 1 << 20

    /// `subject` is such as "'web'".
    package init(_ subject: String, _ style: Style, _ session: CommandContext) {
        (self.subject, self.style, self.session) = (subject, style, session)
    }

    func begin() {
        let isOneLine = style == .brief && session.terminal.err.isTerminal
        if style != .quiet, !isOneLine { session.note("building \(subject)") }
        guard style == .brief else { return }
        if isOneLine { session.terminal.show(bar: "building \(subject)") }
        let began = session.loop.now
        timer = Timer(on: session.loop) { [unowned self] _ in
            let seconds = session.loop.now.since(began).nanoseconds / 1_000_000_000
            let text = "building \(subject) (\(seconds) s)" + (step.isEmpty ? "" : ": \(step)")
            if isOneLine { session.terminal.show(bar: text) } else { session.note("still \(text)") }
        }
        timer?.start(every: isOneLine ? BuildDisplay.redraw : BuildDisplay.reminder)
    }

    func add(_ bytes: [UInt8]) {
        guard style != .plain else { return write(bytes) }
        output += bytes
        if output.count > 2 * BuildDisplay.keptBytes {
            output = Array(output.suffix(BuildDisplay.keptBytes))
        }
        let lines = bytes.split(separator: UInt8(ascii: "\n"))
        step = lines.map { String(decoding: $0, as: UTF8.self) }.last(where: isStep) ?? step
    }

    func end(hasFailed: Bool) {
        timer.take()?.close()
        session.terminal.eraseBar()
        guard hasFailed, let last = output.last else { return }
        write(output + (last == UInt8(ascii: "\n") ? [] : [UInt8(ascii: "\n")]))
    }

    private func write(_ bytes: [UInt8]) { _ = session.terminal.err.write(bytes) }

    /// Such as "[1/2] STEP 2/3: RUN make", "Step 2/3 : RUN make" or BuildKit's "#5 [2/3] RUN make".
    private func isStep(_ line: String) -> Bool {
        let words = line.split(separator: " ", maxSplits: 2).prefix(2)
        return words.contains("STEP") || words.first == "Step"
            || line.hasPrefix("#") && words.last?.hasPrefix("[") == true
    }
}
