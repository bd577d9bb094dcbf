import Base
import DNS
import Daemon
import DiscoveryConfig
import EventLoop
import Names

/// Forwards queries for external names and caches the answers. Equal queries share one request.
final class Forwarder {
    /// Gets nil if no server answered.
    typealias Then = (RelayedAnswer?) -> Void

    /// Limits on queries in flight and on the clients of one; further clients get SERVFAIL.
    private static let maxQueries = 1_000
    private static let maxWaiters = 100
    /// How often each server is tried for one query.
    private static let rounds = 2

    private let loop: Loop
    private let log: Log
    private var configured: NameServers
    private var servers = UpstreamServers<SocketAddress>()
    private var cache = UpstreamCache()
    private var queries: [[UInt8]: (query: UpstreamQuery, waiters: [Then])] = [:]
    private var probes: [SocketAddress: UpstreamQuery] = [:]

    init(on loop: Loop, _ options: DNSOptions, _ log: Log) {
        self.loop = loop
        self.log = log
        configured = NameServers(options, log)
    }

    /// Reads resolv.conf, and logs if it names no usable server.
    func refreshServers() { servers.configure(configured.current(at: loop.now)) }

    /// `then` is called once, perhaps at once.
    func ask(_ question: Question, byStream: Bool, then: @escaping Then) {
        if let known = cache.answer(question, at: loop.now) { return then(known) }
        let key = question.essence + [byStream ? 1 : 0]
        if let count = queries[key]?.waiters.count {
            guard count < Forwarder.maxWaiters else { return then(nil) }
            return queries[key]!.waiters.append(then)
        }
        refreshServers()
        guard queries.count < Forwarder.maxQueries else { return then(nil) }
        for server in servers.takeProbes(at: loop.now) { probe(server, with: question) }
        let attempts = Array(repeatElement(servers.order, count: Forwarder.rounds).joined())
        let query = makeQuery(question, attempts, byStream: byStream)
        queries[key] = (query, [then])
        query.start { [weak self] answer in
            guard let self else { return }
            if let answer { cache.store(answer, for: question, at: loop.now) }
            for waiter in queries.removeValue(forKey: key)?.waiters ?? [] { waiter(answer) }
        }
    }

    private func probe(_ server: SocketAddress, with question: Question) {
        probes[server]?.close()
        let query = makeQuery(question, [server], byStream: false)
        probes[server] = query
        query.start { [weak self] _ in self?.probes[server] = nil }
    }

    private func makeQuery(
        _ question: Question, _ attempts: [SocketAddress], byStream: Bool
    ) -> UpstreamQuery {
        UpstreamQuery(on: loop, question, attempts, byStream: byStream) { [weak self] in
            self?.record($0, $1)
        }
    }

    private func record(_ server: SocketAddress, _ contact: UpstreamQuery.Contact) {
        switch contact {
        case .responded:
            guard servers.responded(server, at: loop.now) else { return }
            log.info("the upstream DNS server \(server.address) responds again")
        case .failed(let reason, let start):
            guard servers.failed(server, since: start, at: loop.now) else { return }
            let advice =
                servers.order.count > 1
                ? "trying the other servers first"
                : "check that it is up and does not forward to this machine, or set --dns-upstream"
            log.warning(
                "the upstream DNS server \(server.address) does not respond: \(reason); \(advice)")
        }
    }

    func close() {
        for query in queries.values.map(\.query) + probes.values { query.close() }
        (queries, probes) = ([:], [:])
    }
}
