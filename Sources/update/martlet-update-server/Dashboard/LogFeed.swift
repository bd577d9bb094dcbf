import Base
import Client
import ClusterModel
import Dashboard
import EventLoop
import Logs
import UserOperations
import Wire

/// Sends logs to a page as server-sent events, until either side ends that. A failure is its last event.
final class LogFeed {
    let caller: Caller
    private let stream: EventStream
    /// Each event is then a line of the journal, and not an object.
    private let isPlainText: Bool
    private var reader: JournalReader?

    init(
        _ operations: DashboardOperations, as session: Sessions.Session, isPlainText: Bool,
        into open: () throws(Refusal) -> EventStream
    ) throws(Refusal) {
        weak var feed: LogFeed?
        let (caller, end) = try operations.begin("journal", as: session) { feed?.send(note: $0) }
        do { stream = try open() } catch {
            end()
            throw error
        }
        (self.caller, self.isPlainText) = (caller, isPlainText)
        feed = self
        stream.onClose = { [self] in
            reader.take()?.close()
            end()
        }
    }

    func start(
        _ source: LogSource, _ ticket: CallTicket, _ view: ClusterView, in namespace: String?
    ) {
        guard stream.onClose != nil else { return }
        reader = JournalReader(caller, [source], ticket, on: .all)
        reader?.onLines = { [unowned self] lines in
            // A page keeps no more, and a burst that it cannot take would end the stream.
            let kept = lines.suffix(Limits.logBurst)
            if kept.count < lines.count {
                send(note: "\(lines.count - kept.count) earlier lines are left out")
            }
            for line in kept { send(line) }
        }
        reader?.onGap = { [unowned self] in send(note: "\($0.error.message); \($0.outlook)")
        }
        reader?.onFailure = { [unowned self] in end(.failure($0)) }
        reader?.onPresent = { [unowned self] in
            if !isPlainText { stream.send(JSON(["present": .bool(true)])) }
            if !ticket.follow { caller.client.loop.nextTurn(stream.close) }
        }
        reader?.start(at: view, in: namespace)
    }

    func end(_ result: Result<Never, OperationError>) {
        if case .failure(let error) = result { send(note: error.message) }
        caller.client.loop.nextTurn(stream.close)
    }

    private func send(note: String) {
        stream.send(isPlainText ? .string("martlet: \(note)") : JSON(["note": .string(note)]))
    }

    private func send(_ line: LogLine) {
        guard !isPlainText else {
            for text in line.journalTexts { stream.send(.string(text)) }
            return
        }
        guard line.entry.origin != .outOfMemory else { return send(note: line.killNotice) }
        let process =
            line.entry.origin == .application ? "" : TerminalText.escape(line.entry.process) + ": "
        stream.send(
            JSON([
                "time_ms": .count(line.entry.timeUs / 1_000), "replica": .string(line.replica),
                "machine": .string(line.machine),
                "text": .string(process + line.texts.joined(separator: "\n")),
            ]))
    }
}
