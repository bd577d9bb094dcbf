import Base
import Client
import EventLoop
import Fleet
import HTTP
import Wire

/// Serves fleet's HTTP API v1 on a unix socket. Anyone who can open the socket controls every unit
/// in the cluster.
///
/// The cluster state is cached and watched from the first request until 60 seconds after the last
/// one, so that listing many pages causes no extra reads from the store.
final class FleetDesk {
    private struct Made {
        var prefix: [UInt8]
        var revision: Int64
        var exchange: Exchange
        var answer: FleetAnswer
    }

    private let client: Client
    private var server: Server?
    private var timer: Timer?
    private var replicas: [Replica] = []
    private var book = UnitBook()
    /// The modification revision of each key that this server may write.
    private var revisions: [[UInt8]: Int64] = [:]
    private var missing = 0
    /// Why the cache is stale; nil while it is current.
    private var trouble: String?
    /// Requests that arrived before the cache was loaded.
    private var early: [Exchange] = []
    /// Writes that are committed but not yet in the cache.
    private var made: [Made] = []
    /// The revision that the cache has reached, for each watched prefix.
    private var heard: [[UInt8]: Int64] = [:]

    private static let patience = Instant.Span.seconds(60)
    /// How often a write is attempted when it conflicts with other writes.
    private static let attempts = 5
    private static let connections = 256

    init(_ client: Client, _ path: String, group: String?) throws(LoopFailure) {
        self.client = client
        timer = Timer(on: client.loop) { [weak self] _ in self?.rest() }
        let server = Server(on: client.loop, connections: FleetDesk.connections) { [weak self] in
            self?.enter($0)
        }
        try server.open(.unix(path), for: Listener.Access(group: group))
        self.server = server
    }

    func close() {
        server?.close()
        timer?.close()
        rest()
    }

    // MARK: Cache

    private func enter(_ exchange: Exchange) {
        timer?.start(after: FleetDesk.patience)
        if replicas.isEmpty { follow() }
        if let trouble { return exchange.answer(.unavailable(trouble)) }
        if missing > 0 { early.append(exchange) } else { serve(exchange, attempt: 1) }
    }

    private func follow() {
        missing = UnitBook.sources.count
        replicas = UnitBook.sources.map { prefix in
            var isMissing = true
            return client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] notice in
                guard let self else { return }
                if case .whole = notice, isMissing {
                    isMissing = false
                    missing -= 1
                }
                hear(notice, prefix)
            }
        }
    }

    private func hear(_ notice: Replica.Notice, _ prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, let revision):
            book.forget(prefix)
            for pair in pairs { note(pair.key, pair) }
            trouble = nil
            settle(prefix, revision)
        case .changed(let events, let revision):
            for event in events {
                guard let pair = event.kv else { continue }
                note(pair.key, event.type == .put ? pair : nil)
            }
            settle(prefix, revision)
        case .fresh: trouble = nil
        case .stale(let why):
            trouble = why
            dismiss(why)
        }
        guard missing == 0, trouble == nil else { return }
        for exchange in early { serve(exchange, attempt: 1) }
        early = []
    }

    private func note(_ key: [UInt8], _ pair: KeyValue?) {
        book.note(key, pair?.value)
        if key.starts(with: SystemKeys.units) || key.starts(with: SystemKeys.marks) {
            revisions[key] = pair?.modRevision
        }
    }

    /// Answers a write only once the cache includes it, so that clients read their own writes.
    private func settle(_ prefix: [UInt8], _ revision: Int64) {
        heard[prefix] = revision
        let (done, rest) = (made.filter(isHeard), made.filter { !isHeard($0) })
        made = rest
        for change in done { change.exchange.answer(change.answer) }
    }

    private func isHeard(_ change: Made) -> Bool {
        change.revision <= heard[change.prefix] ?? 0
    }

    /// Answers everything that waits for the store: queued requests fail, committed writes succeed.
    private func dismiss(_ why: String) {
        for exchange in early { exchange.answer(.unavailable(why)) }
        for change in made { change.exchange.answer(change.answer) }
        early = []
        made = []
    }

    /// Drops the cache and its watches.
    private func rest() {
        for replica in replicas { replica.cancel() }
        dismiss("the fleet API was idle or is shutting down")
        replicas = []
        book = UnitBook()
        revisions = [:]
        heard = [:]
        trouble = nil
        missing = 0
    }

    // MARK: Requests

    private func serve(_ exchange: Exchange, attempt: Int) {
        let request = FleetRequest(
            method: exchange.method, target: exchange.target,
            contentType: exchange.header("Content-Type"), body: exchange.body)
        switch FleetPlan(request, book) {
        case .answer(let answer): exchange.answer(answer)
        case .write(let changes, let answer): write(changes, answer, exchange, attempt)
        }
    }

    private func write(
        _ changes: [FleetPlan.Change], _ answer: FleetAnswer, _ exchange: Exchange, _ attempt: Int
    ) {
        let request = TxnRequest(
            compare: changes.map {
                Compare(target: .mod, key: $0.key, number: revisions[$0.key] ?? 0)
            },
            success: changes.map { change in
                let deed: Operation.Choice =
                    change.value.map { .put(PutRequest(key: change.key, value: $0)) }
                    ?? .deleteRange(DeleteRangeRequest(key: change.key))
                return Operation(operation: deed)
            },
            failure: changes.map { Operation(operation: .range(RangeRequest(key: $0.key))) })
        client.transact(request, Patience()) { [weak self] outcome in
            guard let self else { return }
            switch outcome {
            case .success(let done) where done.succeeded:
                let prefix = UnitBook.sources.first { changes[0].key.starts(with: $0) }!
                made.append(
                    Made(
                        prefix: prefix, revision: done.header?.revision ?? 0, exchange: exchange,
                        answer: answer))
                settle(prefix, heard[prefix] ?? 0)
            case .success(let other) where attempt < FleetDesk.attempts:
                // Another client wrote first: plan the request again with the current values.
                for (change, found) in zip(changes, other.responses) {
                    guard case .range(let range)? = found.response else { continue }
                    note(change.key, range.kvs.first)
                }
                serve(exchange, attempt: attempt + 1)
            case .success:
                exchange.answer(
                    .unavailable("too many concurrent changes to the same object; retry"))
            case .failure(let failure): exchange.answer(.unavailable(failure.message))
            }
        }
    }
}

extension Exchange {
    fileprivate func answer(_ answer: FleetAnswer) {
        var headers: [(String, String)] = []
        if !answer.allowed.isEmpty {
            headers.append(("Allow", answer.allowed.joined(separator: ", ")))
        }
        if let text = answer.text {
            headers.append(("Content-Type", "text/plain; version=0.0.4; charset=utf-8"))
            return self.answer(answer.status, headers, Array(text.utf8))
        }
        guard let json = answer.json else { return self.answer(answer.status, headers, []) }
        var body: [UInt8] = []
        json.write(into: &body)
        headers.append(("Content-Type", "application/json"))
        self.answer(answer.status, headers, body + [0x0A])
    }
}
