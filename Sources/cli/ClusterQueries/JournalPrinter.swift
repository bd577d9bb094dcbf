internal import Base
package import ClusterModel
package import CommandBase
internal import EventLoop
package import Logs
internal import NetworkModel
internal import UserOperations
internal import Wire

/// Prints the logs of units or the access log, from all machines that have some.
package final class JournalPrinter {
    package enum Style {
        /// The containers' own lines, each after its replica.
        case replicas
        /// With systemd's lines, each after its time and process.
        case journal
        /// The access log, each line after its time and machine.
        case requests
    }

    /// What a view needs besides `RecordKind.scheduling`.
    package static let kinds = JournalReader.kinds

    private let selection: LogSelection
    private let style: Style
    private var ticket: CallTicket
    private var showsTimes = false
    private let session: CommandContext
    /// The longest label so far.
    private var width = 0
    private var hasPrinted = false

    private init(_ selection: LogSelection, style: Style, _ session: CommandContext)
        throws(CommandError)
    {
        (self.selection, self.style, self.session) = (selection, style, session)
        ticket = try selection.ticket(defaultLines: style == .journal ? 10 : 100, session)
    }

    package convenience init(_ options: LogOptions, _ style: Style, _ session: CommandContext)
        throws(CommandError)
    {
        try self.init(options.selection, style: style, session)
        ticket.journal?.withSystem = options.system || style == .journal
        showsTimes = options.timestamps
    }

    /// `domain` is empty for all.
    package convenience init(
        _ selection: LogSelection, requestsFor domain: String, _ session: CommandContext
    ) throws(CommandError) {
        try self.init(selection, style: .requests, session)
        ticket.journal?.requests = RequestQuery(domain: domain)
    }

    private var withSystem: Bool { ticket.journal?.withSystem == true }

    /// Returns false if neither the cluster nor a journal knows any of the units.
    package func print(_ sources: [LogSource], _ view: ClusterView, in namespace: String?)
        throws(CommandError) -> Bool
    {
        guard let hasUnits = try read(sources, on: .all, view, in: namespace) else { return true }
        if hasUnits, !hasPrinted, !withSystem, selection.grep == nil, ticket.lines > 0 {
            session.note("no lines; --system also shows those of systemd and podman")
        }
        return hasUnits
    }

    /// A view without the kind `network` counts every machine as an ingress machine.
    package func printRequests(_ view: ClusterView, in namespace: String?) throws(CommandError) {
        let chosen = view.ingress.settings.selector.isEmpty ? nil : view.network.ingress?.machines
        let found = try read([.requests(of: namespace)], on: .ingress(chosen), view, in: namespace)
        if found != nil, !hasPrinted, ticket.lines > 0 { session.note("no requests found") }
    }

    /// Returns whether any of the units is known, and nil after an interruption.
    private func read(
        _ sources: [LogSource], on machines: JournalReader.Machines, _ view: ClusterView,
        in namespace: String?
    ) throws(CommandError) -> Bool? {
        let machine = try selection.machine.map { (name) throws(CommandError) in
            try session.resolveMachine(name, view)
        }
        let reader = JournalReader(
            try OperationRunner(session).caller(), sources, ticket,
            on: machine.map { .named($0) } ?? machines)
        defer { reader.close() }
        var needed: [String] = []
        reader.onLines = style == .requests ? writeRequests : write
        reader.onGap = { [session] gap in
            if gap.isNeeded { needed.append(gap.machine) }
            session.note("\(CommandError(gap.error, session).message); \(gap.outlook)")
        }
        reader.start(at: view, in: namespace)
        let wasInterrupted = wait(for: reader)
        if let failure = reader.failure { throw CommandError(failure, session) }
        guard !wasInterrupted else { return nil }
        guard ticket.follow || needed.isEmpty else {
            throw .failed("the logs are incomplete without \(Formatting.names(needed))")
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
            guard withSystem || line.entry.origin != .outOfMemory else {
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

    private func writeRequests(_ lines: [LogLine]) {
        for line in lines {
            let head = "\(line.timeText) \(line.machine.printable) "
            let text = head + TerminalText.escape(line.entry.message)
            guard line.entry.origin == .application else {
                session.terminal.flush()
                session.note(text)
                continue
            }
            hasPrinted = true
            if session.isJSON {
                session.terminal.print(json: line.entry.json + [0x0A])
            } else {
                session.terminal.print(Array(text.utf8) + [0x0A])
            }
        }
        session.terminal.flush()
    }

    private func texts(of line: LogLine, label: String) -> [String] {
        guard style == .replicas else { return line.journalTexts }
        let time = showsTimes ? line.timeText + " " : ""
        let process = line.entry.origin == .application ? "" : line.entry.process.printable + ": "
        return line.texts.map { label + time + process + $0 }
    }
}
