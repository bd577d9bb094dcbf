import Base
import Catalog
import Client
import DNS
import Daemon
import DiscoveryConfig
import EventLoop
import Names
import NetworkModel
import Prometheus
import UnitFiles

/// The DNS server. It answers for the cluster's domains from the catalog and the SkyDNS records,
/// and forwards other queries upstream.
final class DNSServer {
    private let loop: Loop
    private let log: Log
    private let feed: CatalogFeed
    private let forwarder: Forwarder
    private var resolver: NameResolver
    private var answerCache = AnswerCache(seed: Loop.seed())
    private var sky: SkyFeed?
    private let hostView = DNSView(nil)
    private var rotation = 0
    /// Called for each query that fails because this machine has left the container network.
    var onLostService: ((String) -> Void)?
    private var responses = ResponseCounts()
    private var forwarded = 0
    private var forwardFailures = 0

    /// - Parameter given: sockets from systemd's socket activation.
    init(
        on loop: Loop, _ client: Client, _ feed: CatalogFeed, _ options: DNSOptions,
        _ given: [Int32], _ log: Log
    ) {
        self.loop = loop
        self.log = log
        self.feed = feed
        resolver = NameResolver(domain: options.domain, skyDomain: options.skyDomain)
        resolver.machine = feed.machine
        resolver.serial = UInt32(truncatingIfNeeded: Loop.wallClock.nanoseconds / 1_000_000_000)
        forwarder = Forwarder(on: loop, options, log)
        open(options.listen, given)
        if !hostView.sockets.isEmpty { forwarder.refreshServers() }
        feed.onChange { [weak self] in self?.changed($0) }
        feed.onNodes { [weak self] in self?.answerCache.invalidate() }
        sky = SkyFeed(client, log) { [weak self] change in self?.changed(change) }
    }

    private func changed(_ service: String) {
        answerCache.invalidate(resolver.serviceChanged(service, in: feed.catalog))
    }

    private func changed(_ change: SkyFeed.Change) {
        switch change {
        case .replace(let path, let entries):
            resolver.sky.replace(path, with: entries)
            // No cached answer depends on a hidden name.
            if SkyTree.isHidden(path) { return }
        case .set(let path, let record): resolver.sky.set(path, record)
        }
        resolver.serial &+= 1
        answerCache.invalidate(.sky)
    }

    // MARK: Listeners

    /// An address that is in use is skipped; the daemon keeps running.
    private func open(_ addresses: [Address], _ given: [Int32]) {
        var failures: [String] = []
        var served: Set<String> = []
        for descriptor in given {
            do throws(LoopFailure) {
                served.insert("\(try adopt(descriptor, for: hostView))")
            } catch {
                failures.append(error.description)
            }
        }
        for address in addresses where !served.contains("\(address)") {
            do throws(LoopFailure) {
                try open(address)
            } catch {
                failures.append(error.description)
            }
        }
        let sockets = hostView.sockets
        resolver.addresses = sockets.compactMap { socket in
            guard case .host(let host, _) = socket.address else { return nil }
            return IPAddress(host)
        }
        if sockets.isEmpty, let failure = failures.first {
            log.warning(
                "not serving DNS: \(failure); choose another address with --dns-listen"
            )
        } else if !sockets.isEmpty {
            let places = sockets.map { "\($0.address)" }.joined(separator: ", ")
            log.info("serving DNS for '\(resolver.domain)' on \(places)")
        }
    }

    private func open(_ address: Address) throws(LoopFailure) {
        let socket = try serveDatagrams(hostView) { receiver throws(LoopFailure) in
            try Datagrams.open(on: loop, address, largest: DNS.Limits.datagram, receiver)
        }
        do throws(LoopFailure) {
            hostView.listeners.append(
                try Listener.open(on: loop, socket.address) { [weak self, view = hostView] in
                    self?.accept($0, view)
                })
        } catch {
            socket.close()
            throw error
        }
        hostView.sockets.append(socket)
    }

    /// Serves a view on a socket that another process opened.
    func adopt(_ descriptor: Int32, for view: DNSView) throws(LoopFailure) -> Address {
        guard Datagrams.fits(descriptor) else {
            let listener = try Listener.adopt(on: loop, descriptor: descriptor, .tcp) {
                [weak self, weak view] stream in
                view.map { self?.accept(stream, $0) }
            }
            view.listeners.append(listener)
            return listener.address
        }
        let socket = try serveDatagrams(view) { receiver throws(LoopFailure) in
            try Datagrams.adopt(
                on: loop, descriptor: descriptor, largest: DNS.Limits.datagram, receiver)
        }
        view.sockets.append(socket)
        return socket.address
    }

    private func serveDatagrams(
        _ view: DNSView,
        _ open: (@escaping Datagrams.Receiver) throws(LoopFailure) -> Datagrams
    ) throws(LoopFailure) -> Datagrams {
        var opened: Datagrams?
        let socket = try open { [weak self, weak view] message, sender, answer in
            guard let view else { return }
            self?.receive(message, sender, &answer, opened, view)
        }
        opened = socket
        return socket
    }

    func close() {
        sky?.close()
        forwarder.close()
        hostView.close()
    }

    func collectMetrics(into page: inout Exposition) {
        responses.collectMetrics(into: &page)
        page.counter(
            "martlet_dns_forwarded_queries_total", .init(forwarded),
            "Queries for external names, including those answered from the cache.")
        page.counter(
            "martlet_dns_forward_failures_total", .init(forwardFailures),
            "Forwarded queries that got no answer from an upstream server, or an error.")
    }

    // MARK: Queries

    private func receive(
        _ message: Bytes, _ sender: Datagrams.Sender, _ answer: inout [UInt8],
        _ socket: Datagrams?, _ view: DNSView
    ) {
        let start = answer.count
        if view.isUnrestricted, answerCache.answer(message, into: &answer) {
            return responses.record(answer, from: start)
        }
        let client = sender.address
        var known: [UInt8] = []
        var isNow = true
        handleQuery(message, from: client?.address, byStream: false, view) { [weak socket] reply in
            // An immediate response is batched with the others of this loop iteration.
            if isNow { known = reply } else if let client { socket?.send(reply, to: client) }
        }
        isNow = false
        answer += known
    }

    /// A query on its way to an answer.
    private struct Request {
        var question: Question
        var message: [UInt8]
        var byStream: Bool
        var view: DNSView
        var container: ContainerClient?
        var reply: ([UInt8]) -> Void
        var skyReadings: [String: SkyTree.Reading] = [:]

        var limit: Int { byStream ? DNS.Limits.message : question.datagram }

        func send(_ answer: Answer) { reply(answer.encoded(to: question, limit: limit)) }
        func fail() { send(Answer(code: .failed, isAuthoritative: false)) }
    }

    /// Calls `reply` once, now or later; at once with no bytes for a message that is not a query.
    private func handleQuery(
        _ message: Bytes, from client: Address?, byStream: Bool, _ view: DNSView,
        _ deliver: @escaping ([UInt8]) -> Void
    ) {
        let reply: ([UInt8]) -> Void = { [weak self] response in
            self?.responses.record(response)
            deliver(response)
        }
        do throws(Question.Fault) {
            askPodmanFirst(
                Request(
                    question: try Question(reading: message), message: message.array,
                    byStream: byStream, view: view, container: ContainerClient(at: client),
                    reply: reply))
        } catch {
            guard case .refused(let code) = error else { return reply([]) }
            reply(Question.refusal(of: message, code))
        }
    }

    private func askPodmanFirst(_ request: Request) {
        guard let container = request.container, !container.nameServers.isEmpty,
            request.question.name.labels(below: resolver.domain) == nil
        else { return resolve(request) }
        container.findNeighbour(request.question, on: loop) { [weak self] answer in
            if let answer { request.send(answer) } else { self?.resolve(request) }
        }
    }

    private func resolve(_ request: Request) {
        switch outcome(of: request) {
        case .answer(let answer, let subject):
            send(answer, to: request, about: request.view.isUnrestricted ? subject : nil)
        case .follow(let answer, let target): follow(answer, to: target, request)
        case .read(let path): readSkyDNS(path, request)
        case .forward: relay(request, fallback: nil)
        case .forwardOr(let answer): relay(request, fallback: answer)
        }
    }

    private func relay(_ request: Request, fallback: Answer?) {
        forward(request.question, request) { relayed in
            if let fallback, relayed?.isFinal != true { return request.send(fallback) }
            guard let relayed else { return request.fail() }
            request.reply(relayed.encoded(to: request.question, limit: request.limit))
        }
    }

    /// The copy of the resolver ends here, so that a later change does not copy its records.
    private func outcome(of request: Request) -> NameResolver.Outcome {
        var names = request.view.restrict(resolver)
        names.clientNamespace = request.container?.namespace
        names.clientNetworks = request.container?.networks.names ?? []
        names.skyReadings = request.skyReadings
        if let client = request.container?.host,
            let service = names.lostService(request.question, from: client, in: feed.catalog)
        {
            onLostService?(service)
        }
        return names.resolve(request.question, in: feed.catalog)
    }

    /// Sends the answer with its records rotated, and caches the rotations for UDP.
    private func send(_ answer: Answer, to request: Request, about subject: NameResolver.Subject?) {
        guard !request.byStream, let subject else {
            rotation &+= 1
            return request.send(answer.turned(by: rotation))
        }
        let turns = max(1, min(answer.records.count, NameResolver.rotations))
        let messages = (0..<turns).map {
            answer.turned(by: $0).encoded(to: request.question, limit: request.limit)
        }
        let query = request.message
        answerCache.store(query.span, messages, about: subject)
        request.reply(messages[0])
    }

    private func readSkyDNS(_ path: String, _ request: Request) {
        guard !request.view.isBusy else { return request.fail() }
        request.view.pendingQueries += 1
        sky?.read(path) { [weak self] reading in
            request.view.pendingQueries -= 1
            var request = request
            request.skyReadings[path] = reading
            self?.resolve(request)
        }
    }

    private func follow(_ alias: Answer, to target: DomainName, _ request: Request) {
        let further = Question(target, request.question.type, id: 0)
        forward(further, request) { relayed in
            guard let relayed else { return request.fail() }
            let message = relayed.encoded(to: further, limit: DNS.Limits.message)
            guard let response = Response(reading: message.span),
                let code = ResponseCode(rawValue: response.code),
                code == .noError || code == .noSuchName
            else { return request.fail() }
            let authority = response.authority.filter { $0.content.type == .soa }
            request.send(
                alias.continued(by: Answer(response.records, code: code, authority: authority)))
        }
    }

    /// `then` gets nil if there is no answer.
    private func forward(_ question: Question, _ request: Request, then: @escaping Forwarder.Then) {
        // As in Docker, names are no way out of an internal network.
        if let container = request.container, container.networks.isInternal,
            feed.catalog.plan.isolates(container.namespace)
        {
            return then(nil)
        }
        forwarded += 1
        guard !request.view.isBusy else {
            forwardFailures += 1
            return then(nil)
        }
        request.view.pendingQueries += 1
        forwarder.ask(question, byStream: request.byStream) { [weak self] answer in
            if answer?.isFinal != true { self?.forwardFailures += 1 }
            request.view.pendingQueries -= 1
            then(answer)
        }
    }

    private func accept(_ stream: Stream, _ view: DNSView) {
        let client = stream.remoteAddress
        view.accept(stream) { [weak self, weak view] message, reply in
            view.map { self?.handleQuery(message, from: client, byStream: true, $0, reply) }
        }
    }
}
