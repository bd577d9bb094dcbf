import Base
import Client
import EventLoop
import HTTP
import KeysAPI
import Wire

/// Serves `/v2/keys`: GET in `get`, watches in `watch`, and PUT, POST and DELETE in `putOrDelete`.
/// It makes the store call in a `KeysPlan`, and caches GET responses until their keys change.
final class V2KeysHandler {
    /// The interval between attempts to reach an unavailable store.
    private static let retryInterval = Instant.Span.seconds(1)

    /// How long to wait for the store before serving a stale response.
    private static let staleTimeout = Instant.Span.milliseconds(250)

    /// The maximum number of request targets with an encoded response.
    private static let encodedResponses = 10_000

    private struct EncodedResponse {
        var key: V2ResponseCache.Key
        var version: V2ResponseCache.Version?
        var reply: Reply?
    }

    private let client: Client
    /// The cluster ID, which every response carries, even one that does not come from the store.
    private let clusterID: () -> UInt64
    private var cluster: UInt64 { watchedCluster ?? clusterID() }
    private var watchedCluster: UInt64?
    private var cache = V2ResponseCache()
    private var encodedResponses: [String: EncodedResponse] = [:]
    private var invalidationWatch: TreeWatch?
    private var watches: [SharedWatch.Place: SharedWatch] = [:]
    /// The index of the latest write made through this daemon.
    private var acknowledged: UInt64 = 0
    /// Set when a read gets no response; one read per second then probes the store.
    private var isStoreUnavailable = false
    private var nextTry = Instant.zero

    /// - Parameter client: the client whose responses are cached and whose watches are shared.
    init(_ client: Client, clusterID: @escaping () -> UInt64) {
        self.client = client
        self.clusterID = clusterID
    }

    /// Watches the whole tree to invalidate the cache, unless it already does. The store also ends
    /// this watch when the client loses its access.
    private func watchForInvalidation() {
        guard invalidationWatch == nil else { return }
        var hasBegun = false
        invalidationWatch = client.watchTree(
            TreeWatchRequest(path: [UInt8(ascii: "/")], recursive: true),
            CallPolicy(timeout: nil, rounds: nil),
            onCreated: { [weak self] response in
                if !hasBegun { self?.cache.removeAll(before: response.index) }
                hasBegun = true
                self?.watchedCluster = response.clusterID
                self?.cache.apply(response)
            },
            onAnswer: { [weak self] in self?.cache.apply($0) },
            then: { [weak self] outcome in
                if outcome.failure?.isClusterChange == true { self?.forgetIndexes() }
                // Events may have been missed, so no cached response can be trusted.
                self?.cache.removeAll()
                self?.invalidationWatch = nil
            })
    }

    /// The indexes of a restored store may be lower than those seen before.
    private func forgetIndexes() {
        cache = V2ResponseCache()
        encodedResponses = [:]
        acknowledged = 0
    }

    static func accessLevel(_ method: String) -> Authenticator.AccessLevel {
        method == "GET" || method == "HEAD" ? .read : .write
    }

    /// - Parameter line: the authenticated user's store client, or the daemon's.
    func serve(_ request: KeysRequest, _ exchange: Exchange, by line: Client) {
        guard Route.keysMethods.contains(request.method) else {
            return exchange.answer(Route.refuse(allowing: Route.keysMethods))
        }
        switch KeysPlan(request, cluster: cluster, wallClock: Loop.wallClock) {
        case .answer(let answer): exchange.answer(answer)
        case .ask(let ask, _) where ask.action == .get: get(ask, exchange, line)
        case .ask(let ask, let hidesNodes): putOrDelete(ask, hidesNodes, exchange, line)
        case .watch(let watch, let streams): self.watch(watch, streams, exchange, line)
        }
    }

    func refuse(_ refusal: Authenticator.Denial, _ exchange: Exchange) {
        switch refusal {
        case .crossOrigin: exchange.answer(.foreign)
        case .notAllowed, .noCredentials, .wrongCredentials:
            exchange.answer(KeysAnswer(unauthorized: cluster))
        case .unavailable(let why):
            exchange.answer(KeysAnswer(unavailable: why, cluster: cluster))
        }
    }

    // MARK: GET

    /// The encoded response to an earlier GET of the same target, if it is still valid.
    func cachedReply(_ target: String) -> Reply? {
        let now = client.loop.now
        guard let glance = encodedResponses[target],
            let mark = cache.version(of: glance.key, at: now)
        else {
            return nil
        }
        if mark == glance.version { return glance.reply }
        guard let answer = cache.answer(to: glance.key, at: now) else { return nil }
        let reply = Reply(answer.status, answer.headers.map { ($0.name, $0.value) }, answer.body)
        encodedResponses[target] = EncodedResponse(key: glance.key, version: mark, reply: reply)
        return reply
    }

    private func remember(_ target: String, _ look: V2ResponseCache.Key) {
        if encodedResponses.count >= V2KeysHandler.encodedResponses { encodedResponses = [:] }
        encodedResponses[target] = EncodedResponse(key: look)
    }

    private func get(_ ask: TreeRequest, _ exchange: Exchange, _ line: Client) {
        guard ask.serializable, line === client else {
            return list(ask, line) { exchange.answer(self.httpResponse($0)) }
        }
        let look = V2ResponseCache.Key(ask)
        let now = client.loop.now
        if let answer = cache.answer(to: look, at: now) { return exchange.answer(answer) }
        guard let old = cache.staleAnswer(to: look) else {
            return fetchAndCache(ask, look, exchange.target, CallPolicy()) { exchange.answer($0) }
        }
        // With a stale response available, do not wait long for an unresponsive store.
        guard isStoreUnavailable else {
            let policy = CallPolicy(timeout: V2KeysHandler.staleTimeout, rounds: 1)
            return fetchAndCache(ask, look, exchange.target, policy) { exchange.answer($0) }
        }
        exchange.answer(old)
        guard now >= nextTry else { return }
        nextTry = now + V2KeysHandler.retryInterval
        fetchAndCache(ask, look, exchange.target, CallPolicy()) { _ in }
    }

    /// Reads from the store and caches the response; falls back to a stale one on failure.
    private func fetchAndCache(
        _ ask: TreeRequest, _ look: V2ResponseCache.Key, _ target: String, _ policy: CallPolicy,
        then: @escaping (KeysAnswer) -> Void
    ) {
        list(ask, client, policy) { [self] outcome in
            guard case .success(let response) = outcome else {
                isStoreUnavailable = outcome.failure?.code == nil
                if outcome.failure?.isDenial == true { cache.removeAll() }
                guard isStoreUnavailable, let answer = cache.staleAnswer(to: look) else {
                    return then(httpResponse(outcome))
                }
                return then(answer)
            }
            guard !cache.isBehind(response) else {
                return readWithQuorum(ask, response, look, then)
            }
            isStoreUnavailable = false
            let answer = KeysAnswer(response)
            // Without a leader the member may be behind: mark the response stale, do not cache it.
            guard !response.leaderless else { return then(answer.stale) }
            watchForInvalidation()
            cache.store(answer, response, for: look, at: client.loop.now)
            remember(target, look)
            then(answer)
        }
    }

    /// Repeats the read with a quorum, because the member has not applied a write that was
    /// acknowledged here. If the member has no leader, this is tried once, with a short timeout.
    private func readWithQuorum(
        _ ask: TreeRequest, _ response: TreeResponse, _ look: V2ResponseCache.Key,
        _ then: @escaping (KeysAnswer) -> Void
    ) {
        let old = cache.staleAnswer(to: look) ?? KeysAnswer(response).stale
        guard !response.leaderless || !isStoreUnavailable else { return then(old) }
        var again = ask
        again.serializable = false
        let policy =
            response.leaderless ? CallPolicy(timeout: V2KeysHandler.retryInterval) : CallPolicy()
        list(again, client, policy) { [self] outcome in
            isStoreUnavailable = response.leaderless && outcome.failure != nil
            then(isStoreUnavailable ? old : httpResponse(outcome))
        }
    }

    /// Reads in one frame if the response fits, otherwise in parts.
    private func list(
        _ ask: TreeRequest, _ line: Client, _ policy: CallPolicy = CallPolicy(),
        then: @escaping Client.Then<TreeResponse>
    ) {
        line.tree(ask, policy) { outcome in
            guard outcome.failure?.code == .frameTooLarge else { return then(outcome) }
            line.list(ask, then: then)
        }
    }

    func httpResponse(_ outcome: Result<TreeResponse, ClientFailure>) -> KeysAnswer {
        switch outcome {
        case .success(let response): KeysAnswer(response)
        case .failure(let failure): KeysAnswer(failure, cluster: cluster)
        }
    }

    // MARK: PUT, POST and DELETE

    private func putOrDelete(
        _ ask: TreeRequest, _ hidesNodes: Bool, _ exchange: Exchange, _ line: Client
    ) {
        // Use a shorter timeout if the store is known to be unavailable.
        let policy =
            isStoreUnavailable ? CallPolicy(timeout: V2KeysHandler.retryInterval) : CallPolicy()
        line.tree(ask, policy) { [self] outcome in
            guard case .success(let response) = outcome else {
                return exchange.answer(httpResponse(outcome))
            }
            isStoreUnavailable = false
            if response.failure == nil {
                acknowledged = max(acknowledged, response.index)
                cache.acknowledge(response)
            }
            exchange.answer(KeysAnswer(response, hidesNodes: hidesNodes))
        }
    }

    // MARK: Watches

    private func watch(
        _ request: TreeWatchRequest, _ streams: Bool, _ exchange: Exchange, _ line: Client
    ) {
        let place = SharedWatch.Place(path: request.path, isRecursive: request.recursive)
        let shared = watches[place]
        guard line === client, shared?.reaches(request.waitIndex) ?? (request.waitIndex == 0) else {
            return watchAlone(request, streams, exchange, line)
        }
        let watch =
            shared ?? SharedWatch(client, place) { [weak self] in self?.watches[place] = nil }
        watches[place] = watch
        watch.join(exchange, from: request.waitIndex, streams: streams, after: acknowledged)
    }

    /// Opens a separate watch, for a past index or an authenticated user. The headers are sent at
    /// once because they carry the index at which the watch starts.
    private func watchAlone(
        _ request: TreeWatchRequest, _ streams: Bool, _ exchange: Exchange, _ line: Client
    ) {
        var hasBegun = false
        let watch = line.watchTree(
            request,
            onCreated: { response in
                guard !hasBegun else { return }
                hasBegun = true
                exchange.begin(200, KeysAnswer.headers(response))
            },
            onAnswer: { exchange.send(KeysAnswer.event($0)) },
            then: { [weak self] outcome in
                switch outcome {
                case .success(let last) where hasBegun:
                    if last.failure == nil { exchange.send(KeysAnswer.event(last)) }
                    exchange.end()
                case .failure where hasBegun: exchange.disconnect()
                case .success, .failure:
                    if let self {
                        exchange.answer(httpResponse(outcome))
                    } else {
                        exchange.disconnect()
                    }
                }
            })
        exchange.onDisconnect { watch.cancel() }
    }
}

extension Exchange {
    func answer(_ answer: KeysAnswer) {
        self.answer(answer.status, answer.headers.map { ($0.name, $0.value) }, answer.body)
    }
}
