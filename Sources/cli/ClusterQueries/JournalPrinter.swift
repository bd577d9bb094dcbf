internal import Base
package import ClusterModel
package import CommandBase
internal import EventLoop
package import Logs
internal import UserOperations
internal import Wire

/// Prints the logs of units, from all machines that have some.
package final class JournalPrinter {
    package enum Style {
        /// The containers' own lines, each after its replica.
        case replicas
        /// With systemd's lines, each after its time and process.
        case journal
    }

    /// What a view needs besides `RecordKind.scheduling`.
    package static let kinds = JournalReader.kinds

    private let options: LogOptions
    private let style: Style
    private let ticket: CallTicket
    private let session: CommandContext
    /// The longest label so far.
    private var width = 0
    private var hasPrinted = false

    package init(_ options: LogOptions, _ style: Style, _ session: CommandContext)
        throws(CommandError)
    {
        var options = options
        if style == .journal { options.system = true }
        (self.options, self.style, self.session) = (options, style, session)
        ticket = try options.ticket(defaultLines: style == .journal ? 10 : 100, session)
    }

    /// Returns false if neither the cluster nor a journal knows any of the units.
    package func print(_ sources: [LogSource], _ view: ClusterView, in namespace: String?)
        throws(CommandError) -> Bool
    {
        let machine = try options.machine.map { (name) throws(CommandError) in
            try session.resolveMachine(name, view)
        }
        let reader = JournalReader(
            try OperationRunner(session).caller(), sources, ticket,
            on: machine.map { .named($0) } ?? .all)
        defer { reader.close() }
        var needed: [String] = []
        reader.onLines = write
        reader.onGap = { [session] gap in
            if gap.isNeeded { needed.append(gap.machine) }
            session.note("\(CommandError(gap.error, session).message); \(gap.outlook)")
        }
        reader.start(at: view, in: namespace)
        let wasInterrupted = wait(for: reader)
        if let failure = reader.failure { throw CommandError(failure, session) }
        guard !wasInterrupted else { return true }
        guard ticket.follow || needed.isEmpty else {
            throw .failed("the logs are incomplete without \(Formatting.names(needed))")
        }
        if reader.hasFoundUnits, !hasPrinted, !options.system, options.grep == nil, ticket.lines > 0
        {
            session.note("no lines; --system also shows those of systemd and podman")
        }
        return reader.hasFoundUnits
    }

    /// Returns true if the user or the reader of the output has ended it.
    private func wait(for reader: JournalReader) -> Bool {
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let end = ticket.journal?.untilUs ?? 0
        let isStopped = { [session] in interrupt.came || session.terminal.writeError != nil }
        func isOver() -> Bool {
            isStopped() || reader.isDone
                || reader.isPresent
                    && (!reader.hasFoundUnits
                        || end != 0 && Loop.wallClock.nanoseconds / 1_000 > end + 1_000_000)
        }
        while !session.loop.run(for: .seconds(1), until: isOver) {}
        return isStopped()
    }

    private func write(_ lines: [LogLine]) {
        var labels: [[String]: String] = [:]
        for line in lines where labels[[line.entry.unit, line.machine]] == nil {
            let label = "\(line.replica) \(line.machine.printable)"
            labels[[line.entry.unit, line.machine]] = label
            width = max(width, label.count)
        }
        labels = labels.mapValues { $0.padded(to: width) + " | " }
        for line in lines {
            guard options.system || line.entry.origin != .outOfMemory else {
                session.note(line.killNotice)
                continue
            }
            hasPrinted = true
            guard !session.isJSON else {
                session.terminal.print(json: line.entry.json + [0x0A])
                continue
            }
            for text in texts(of: line, label: labels[[line.entry.unit, line.machine]] ?? "") {
                session.terminal.print(Array(text.utf8) + [0x0A])
            }
        }
        session.terminal.flush()
    }

    private func texts(of line: LogLine, label: String) -> [String] {
        guard style == .replicas else { return line.journalTexts }
        let time = options.timestamps ? line.timeText + " " : ""
        let process = line.entry.origin == .application ? "" : line.entry.process.printable + ": "
        return line.texts.map { label + time + process + $0 }
    }
}
