import Base
import Client
import DNS
import Daemon
import EventLoop
import Names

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

    /// - Parameter given: sockets from systemd's socket activation.
    init(
        on loop: Loop, _ client: Client, _ feed: CatalogFeed, _ options: DNSOptions,
        _ given: [Int32], _ log: Log
    ) {
        self.loop = loop
        self.log = log
        self.feed = feed
        resolver = NameResolver(domain: options.domain, skyDomain: options.skyDomain)
        resolver.serial = UInt32(truncatingIfNeeded: Loop.wallClock.nanoseconds / 1_000_000_000)
        forwarder = Forwarder(on: loop, options)
        open(options.listen, given)
        feed.onChange { [weak self] in self?.changed($0) }
        feed.onNodes { [weak self] in self?.answerCache.invalidate() }
        sky = SkyFeed(client) { [weak self] change in self?.changed(change) }
    }

    private func changed(_ service: String) {
        answerCache.invalidate(resolver.serviceChanged(service, in: feed.catalog))
    }

    private func changed(_ change: SkyFeed.Change) {
        switch change {
        case .anew: resolver.sky = SkyTree()
        case .set(let path, let value): resolver.sky.set(path, value.flatMap { SkyRecord($0) })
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
        let socket = try serveDatagrams(hostView) { hearer throws(LoopFailure) in
            try Datagrams.open(on: loop, address, largest: DNS.Limits.datagram, hearer)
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
        let socket = try serveDatagrams(view) { hearer throws(LoopFailure) in
            try Datagrams.adopt(
                on: loop, descriptor: descriptor, largest: DNS.Limits.datagram, hearer)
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

    // MARK: Queries

    private func receive(
        _ message: Bytes, _ sender: Datagrams.Sender, _ answer: inout [UInt8],
        _ socket: Datagrams?, _ view: DNSView
    ) {
        if view.isUnrestricted, answerCache.answer(message, into: &answer) { return }
        let asker = sender.address
        var known: [UInt8] = []
        var isNow = true
        handleQuery(message, byStream: false, view) { [weak socket] reply in
            // An immediate response is batched with the others of this loop iteration.
            if isNow { known = reply } else if let asker { socket?.send(reply, to: asker) }
        }
        isNow = false
        answer += known
    }

    /// Calls `reply` once, now or later; never for a message that is not a query.
    private func handleQuery(
        _ message: Bytes, byStream: Bool, _ view: DNSView,
        _ reply: @escaping ([UInt8]) -> Void
    ) {
        do throws(Question.Fault) {
            let question = try Question(reading: message)
            switch view.restrict(resolver).resolve(question, in: feed.catalog) {
            case .answer(let answer, let subject):
                let subject = view.isUnrestricted ? subject : nil
                reply(encode(answer, question, message, byStream, subject))
            case .follow(let answer, let target):
                follow(answer, target, question, byStream, view, reply)
            case .forward: forward(question, message.array, byStream, view, reply)
            }
        } catch {
            if case .refused(let code) = error { reply(Question.refusal(of: message, code)) }
        }
    }

    /// Encodes the answer with its records rotated, and caches the rotations for UDP.
    private func encode(
        _ answer: Answer, _ question: Question, _ message: Bytes, _ byStream: Bool,
        _ subject: NameResolver.Subject?
    ) -> [UInt8] {
        guard !byStream, let subject else {
            rotation &+= 1
            let limit = byStream ? DNS.Limits.message : question.datagram
            return answer.turned(by: rotation).encoded(to: question, limit: limit)
        }
        let turns = max(1, min(answer.records.count, NameResolver.rotations))
        let messages = (0..<turns).map {
            answer.turned(by: $0).encoded(to: question, limit: question.datagram)
        }
        answerCache.store(message, messages, about: subject)
        return messages[0]
    }

    private func follow(
        _ answer: Answer, _ target: DomainName, _ question: Question, _ byStream: Bool,
        _ view: DNSView, _ reply: @escaping ([UInt8]) -> Void
    ) {
        let further = Question(target, question.type, id: 0)
        forward(further, further.encoded, byStream, view) { message in
            var whole = answer
            whole.records += Response(reading: message.span)?.records ?? []
            let limit = byStream ? DNS.Limits.message : question.datagram
            reply(whole.encoded(to: question, limit: limit))
        }
    }

    private func forward(
        _ question: Question, _ message: [UInt8], _ byStream: Bool, _ view: DNSView,
        _ reply: @escaping ([UInt8]) -> Void
    ) {
        guard !view.isBusy else { return reply(Question.refusal(of: message.span, .failed)) }
        view.forwardedQueries += 1
        forwarder.ask(question, message, byStream: byStream) {
            view.forwardedQueries -= 1
            reply($0)
        }
    }

    private func accept(_ stream: Stream, _ view: DNSView) {
        view.accept(stream) { [weak self, weak view] message, reply in
            view.map { self?.handleQuery(message, byStream: true, $0, reply) }
        }
    }
}
