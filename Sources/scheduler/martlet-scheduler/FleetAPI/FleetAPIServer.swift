import Base
import Client
import ClusterModel
import EventLoop
import Fleet
import HTTP
import Wire

/// Serves fleet's HTTP API v1 on a unix socket. Anyone who can open the socket controls every unit
/// in the cluster.
///
/// The cluster state is cached and watched from the first request until 60 seconds after the last
/// one, so that listing many pages causes no extra reads from the store.
final class FleetAPIServer {
    private struct CommittedWrite {
        var prefix: [UInt8]
        var revision: Int64
        var exchange: Exchange
        var answer: FleetResponse
    }

    private let client: Client
    private var server: Server?
    private var timer: Timer?
    private var replicas: [Replica] = []
    private var cluster = ClusterView()
    /// The modification revision of each key that this server may write.
    private var revisions: [[UInt8]: Int64] = [:]
    private var missing = 0
    /// Why the cache is stale; nil while it is current.
    private var staleReason: String?
    /// Requests that arrived before the cache was loaded.
    private var queuedRequests: [Exchange] = []
    /// Writes that are committed but not yet in the cache.
    private var committedWrites: [CommittedWrite] = []
    /// The revision that the cache has reached, for each watched prefix.
    private var watchedRevisions: [[UInt8]: Int64] = [:]

    private static let idleTimeout = Instant.Span.seconds(60)
    /// How often a write is attempted when it conflicts with other writes.
    private static let attempts = 5
    private static let connections = 256

    init(_ client: Client, _ path: String, group: String?) throws(LoopFailure) {
        self.client = client
        timer = Timer(on: client.loop) { [weak self] _ in self?.dropCache() }
        let server = Server(on: client.loop, connections: FleetAPIServer.connections) {
            [weak self] in
            self?.accept($0)
        }
        try server.open(.unix(path), for: Listener.Access(group: group))
        self.server = server
    }

    func close() {
        server?.close()
        timer?.close()
        dropCache()
    }

    // MARK: Cache

    private func accept(_ exchange: Exchange) {
        timer?.start(after: FleetAPIServer.idleTimeout)
        if replicas.isEmpty { startWatching() }
        if let staleReason { return exchange.answer(.unavailable(staleReason)) }
        if missing > 0 { queuedRequests.append(exchange) } else { serve(exchange, attempt: 1) }
    }

    private func startWatching() {
        missing = RecordKind.scheduling.count
        replicas = RecordKind.scheduling.map { kind in
            let prefix = kind.prefix
            var isMissing = true
            return client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] notice in
                guard let self else { return }
                if case .whole = notice, isMissing {
                    isMissing = false
                    missing -= 1
                }
                handle(notice, kind)
            }
        }
    }

    private func handle(_ notice: Replica.Notice, _ kind: RecordKind) {
        switch notice {
        case .whole(let pairs, let revision):
            cluster.removeAll(kind)
            for pair in pairs { apply(pair.key, pair) }
            staleReason = nil
            answerCachedWrites(kind.prefix, revision)
        case .changed(let events, let revision):
            for event in events {
                guard let pair = event.kv else { continue }
                apply(pair.key, event.type == .put ? pair : nil)
            }
            answerCachedWrites(kind.prefix, revision)
        case .fresh: staleReason = nil
        case .stale(let why):
            staleReason = why
            answerWaiting(why)
        }
        guard missing == 0, staleReason == nil else { return }
        for exchange in queuedRequests { serve(exchange, attempt: 1) }
        queuedRequests = []
    }

    private func apply(_ key: [UInt8], _ pair: KeyValue?) {
        cluster.apply(key, pair?.value)
        if key.starts(with: SystemKeys.units) || key.starts(with: SystemKeys.machineMarks) {
            revisions[key] = pair?.modRevision
        }
    }

    /// Answers a write only once the cache includes it, so that clients read their own writes.
    private func answerCachedWrites(_ prefix: [UInt8], _ revision: Int64) {
        watchedRevisions[prefix] = revision
        let (done, rest) = (
            committedWrites.filter(isCached), committedWrites.filter { !isCached($0) }
        )
        committedWrites = rest
        for change in done { change.exchange.answer(change.answer) }
    }

    private func isCached(_ change: CommittedWrite) -> Bool {
        change.revision <= watchedRevisions[change.prefix] ?? 0
    }

    /// Answers everything that waits for the store: queued requests fail, committed writes succeed.
    private func answerWaiting(_ why: String) {
        for exchange in queuedRequests { exchange.answer(.unavailable(why)) }
        for change in committedWrites { change.exchange.answer(change.answer) }
        queuedRequests = []
        committedWrites = []
    }

    /// Drops the cache and its watches.
    private func dropCache() {
        for replica in replicas { replica.cancel() }
        answerWaiting("the fleet API was idle or is shutting down")
        replicas = []
        cluster = ClusterView()
        revisions = [:]
        watchedRevisions = [:]
        staleReason = nil
        missing = 0
    }

    // MARK: Requests

    private func serve(_ exchange: Exchange, attempt: Int) {
        let request = FleetRequest(
            method: exchange.method, target: exchange.target,
            contentType: exchange.header("Content-Type"), body: exchange.body)
        switch FleetPlan(request, cluster) {
        case .answer(let answer): exchange.answer(answer)
        case .write(let changes, let answer): write(changes, answer, exchange, attempt)
        }
    }

    private func write(
        _ changes: [FleetPlan.Change], _ answer: FleetResponse, _ exchange: Exchange, _ attempt: Int
    ) {
        let request = TxnRequest(
            compare: changes.map {
                Compare(target: .mod, key: $0.key, number: revisions[$0.key] ?? 0)
            },
            success: changes.map { change in
                let action: Operation.Choice =
                    change.value.map { .put(PutRequest(key: change.key, value: $0)) }
                    ?? .deleteRange(DeleteRangeRequest(key: change.key))
                return Operation(operation: action)
            },
            failure: changes.map { Operation(operation: .range(RangeRequest(key: $0.key))) })
        client.transact(request, CallPolicy()) { [weak self] outcome in
            guard let self else { return }
            switch outcome {
            case .success(let done) where done.succeeded:
                let prefix = RecordKind(key: changes[0].key)!.prefix
                committedWrites.append(
                    CommittedWrite(
                        prefix: prefix, revision: done.header?.revision ?? 0, exchange: exchange,
                        answer: answer))
                answerCachedWrites(prefix, watchedRevisions[prefix] ?? 0)
            case .success(let other) where attempt < FleetAPIServer.attempts:
                // Another client wrote first: plan the request again with the current values.
                for (change, found) in zip(changes, other.responses) {
                    guard case .range(let range)? = found.response else { continue }
                    apply(change.key, range.kvs.first)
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
    fileprivate func answer(_ answer: FleetResponse) {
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
