import Base
import Client
import ClusterModel
import EventLoop
import Leading
import Logs
import UnitFiles
import UserOperations
import Wire

/// Reads the last log lines of a unit that has failed, before a rollback replaces it.
enum LogTail {
    private static let timeout = Instant.Span.seconds(3)
    private static let interval = Instant.Span.milliseconds(50)
    private static let (lines, lineLength) = (20, 300)

    /// Yields nothing unless the machine answers in time.
    static func read(
        _ query: LogQuery, _ client: Client, in cluster: ClusterView,
        then: @escaping ([String]) -> Void
    ) {
        guard let unit = UnitName(exactly: query.unit) else { return then([]) }
        var found: [LogLine] = []
        let caller = Caller(client, CallPolicy(), from: .commandLine(nil), verb: "journal") { _ in }
        // With a start time, an older journalctl prints the first lines instead of the last.
        let ticket = CallTicket(
            lines: query.isJSON ? 1_000 : UInt32(lines), sinceUs: query.since / 1_000,
            json: query.isJSON, journal: JournalRequest(withSystem: true))
        let reader = JournalReader(caller, [.unit(unit)], ticket, on: .named(query.machine))
        reader.onLines = { found += $0 }
        reader.start(at: cluster)
        let deadline = client.loop.now + timeout
        let poll = Timer(on: client.loop) { [loop = client.loop] timer in
            guard reader.isDone || loop.now >= deadline else { return }
            timer.close()
            reader.close()
            then(
                query.isJSON
                    ? found.map { String(decoding: $0.entry.json, as: UTF8.self) }
                    : found.flatMap(\.journalTexts).suffix(lines).map {
                        String($0.prefix(lineLength))
                    }
            )
        }
        poll.start(every: interval)
    }
}
