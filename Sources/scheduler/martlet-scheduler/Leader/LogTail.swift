import Base
import Client
import ClusterModel
import EventLoop
import Leading
import UnitFiles
import UserOperations
import Wire

/// Reads the last log lines of a unit that has failed, before a rollback replaces it.
enum LogTail {
    private static let timeout = Instant.Span.seconds(3)
    private static let interval = Instant.Span.milliseconds(50)
    private static let (lines, lineLength) = (20, 300)

    /// Yields what has arrived in time, which may be nothing.
    static func read(
        _ query: LogQuery, _ client: Client, in cluster: ClusterView,
        then: @escaping ([String]) -> Void
    ) {
        guard let unit = UnitName(exactly: query.unit) else { return then([]) }
        var text: [UInt8] = []
        let caller = Caller(client, CallPolicy(), from: .commandLine(nil), verb: "journal") { _ in }
        // With a start time, an older journalctl prints the first lines instead of the last.
        var ticket = CallTicket(lines: 1_000, json: query.isJSON)
        ticket.sinceUs = query.since / 1_000
        let reader = JournalReader(caller, unit, ticket) { text += $0 }
        reader.connect(at: cluster, on: query.machine)
        let deadline = client.loop.now + timeout
        let poll = Timer(on: client.loop) { [loop = client.loop] timer in
            guard reader.isDone || loop.now >= deadline else { return }
            timer.close()
            reader.close()
            let all = text.split(separator: 0x0A)
            let kept = query.isJSON ? all : all.suffix(lines).map { $0.prefix(lineLength) }
            then(kept.map { String(decoding: $0, as: UTF8.self) })
        }
        poll.start(every: interval)
    }
}
