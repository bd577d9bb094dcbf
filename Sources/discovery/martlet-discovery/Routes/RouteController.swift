import Balance
import Base
import Catalog
import Daemon
import EventLoop
import NetworkModel
import Prometheus
import Proxy
import Wire

/// Listens on a local address for each route, and proxies its connections to the instances of the
/// route's service.
final class RouteController {
    private let poller: ProxyPoller
    private let feed: CatalogFeed
    private let log: Log
    private let machine: String
    /// Whether a service's Route label opens a route.
    private let hasLabelRoutes: Bool
    private let kernelRoutes: KernelRouteController?
    private var routes: [OpenRoute] = []
    /// Runs while a route is not listening.
    private var retry: Timer?
    private var failures = RouteFailures()
    private var sampler: Timer?
    /// Called regularly with the services that this machine cannot reach.
    var onUnreachable: (([String]) -> Void)?
    private static let retryInterval = Instant.Span.seconds(4)

    init(
        on loop: Loop, _ feed: CatalogFeed, _ frontends: [Frontend], hasLabelRoutes: Bool,
        machine: String, _ kernelRoutes: KernelRouteController?, _ log: Log
    ) throws(LoopFailure) {
        self.kernelRoutes = kernelRoutes
        poller = try ProxyPoller(on: loop)
        self.feed = feed
        self.log = log
        self.machine = machine
        self.hasLabelRoutes = hasLabelRoutes
        for frontend in frontends { open(frontend, isFromLabel: false) }
        feed.onChange { [weak self] in self?.changed($0) }
        sampler = Timer(on: loop) { [weak self] _ in self?.sampleFailures() }
        sampler?.start(every: RouteFailures.interval)
    }

    func close() { sampler.take()?.close() }

    func countFailedLookup(of service: String) { failures.countFailedLookup(of: service) }

    private func sampleFailures() {
        var samples: [String: RouteFailures.Sample] = [:]
        for route in routes where !route.balancer.isEmpty {
            guard let listener = route.listener else { continue }
            samples["\(route.frontend.transport) \(route.frontend.address)"] = .init(
                service: (feed.catalog.resolve(route.frontend.service) ?? route.service)
                    .description, connections: listener.total,
                failures: listener.unserved)
        }
        let byAddress = NetworkFiles.lines(at: ContainerNetwork.unreachableFile)
        onUnreachable?((failures.observe(samples) + byAddress).withoutRepeats.sorted())
    }

    func collectMetrics(into page: inout Exposition) {
        let figures = routes.map {
            RouteMetrics(
                frontend: $0.frontend, listener: $0.listener,
                instances: $0.balancer.connections.count, instanceFailures: $0.instanceFailures)
        }
        RouteMetrics.collect(figures, into: &page)
    }

    private func changed(_ name: String) {
        let isNamed = { (route: OpenRoute) in
            route.frontend.service == name || route.service.name == name
        }
        if hasLabelRoutes {
            // Open routes come first, so that they give up their addresses before others take them.
            let open = routes.filter { $0.isFromLabel && isNamed($0) }.map(\.service)
            for id in open + feed.catalog.services(named: name).filter({ !open.contains($0) }) {
                let label = feed.catalog.route(of: id).map { LabelRoute.parse(id.description, $0) }
                applyLabel(label, of: id.description)
            }
        }
        for route in routes where isNamed(route) { updateBackends(route) }
    }

    private func backend(_ instance: Instance) -> Backend? {
        guard instance.hasPort,
            let endpoint = feed.catalog.plan.endpoint(of: instance, from: machine)
        else { return nil }
        var backend = Backend(instance)
        (backend.address, backend.port) = (endpoint.address, endpoint.port)
        return backend
    }

    private func updateBackends(_ route: OpenRoute) {
        if route.frontend.isZoneFirst { route.balancer.zone = zone }
        let service =
            route.isFromLabel ? feed.catalog[route.service] : feed.catalog[route.frontend.service]
        let backends = service.routable.compactMap(backend)
            .filter { SocketAddress(literal: $0.address, port: $0.port) != nil }
        let left = route.balancer.setBackends(backends)
        if route.listener != nil, let kernelRoutes {
            let present = service.instances.filter { $0.condition != .failing }
            kernelRoutes.set(
                route.frontend, KernelRoute(route.frontend, backends, zone: route.balancer.zone),
                present: backends + present.compactMap(backend))
        }
        guard let drain = route.frontend.drain else { return }
        for backendID in left { route.listener?.end(backendID, after: drain) }
    }

    private var zone: String? {
        feed.catalog.nodes.first { $0.name == machine }.flatMap { $0.zone.isEmpty ? nil : $0.zone }
    }

    // MARK: Routes from labels

    private func applyLabel(_ label: LabelRoute?, of service: String) {
        let old = routes.first { $0.isFromLabel && $0.frontend.service == service }
        switch label {
        case .route(let frontend)?:
            guard old?.frontend != frontend else { return }
            close(old)
            open(frontend, isFromLabel: true)
        case .refused(let why)?:
            close(old)
            log.warning("ignoring the Route label of service '\(service)': \(why)")
        case nil: close(old)
        }
    }

    private func close(_ route: OpenRoute?) {
        guard let route else { return }
        if route.listener != nil { kernelRoutes?.set(route.frontend, nil, present: []) }
        route.listener?.close()
        route.listener = nil
        routes.removeAll { $0 === route }
    }

    // MARK: Opening

    /// A failure to listen is logged once, is retried, and does not affect other routes.
    private func open(_ frontend: Frontend, isFromLabel: Bool) {
        let route = OpenRoute(frontend, isFromLabel)
        do throws(LoopFailure) {
            try listen(route)
        } catch {
            log.warning(
                "cannot open a route to '\(frontend.service)' on \(frontend.address): \(error)")
            retry = retry ?? Timer(on: poller.loop) { [weak self] _ in self?.retryListening() }
            retry?.start(every: RouteController.retryInterval)
        }
        routes.append(route)
        updateBackends(route)
    }

    /// The port must be free twice in a row, so that it is not taken from a program that restarts.
    private func retryListening() {
        for route in routes where route.listener == nil {
            if route.wasPortFree, (try? listen(route)) != nil {
                updateBackends(route)
            } else {
                let probe = try? makeListener(route)
                probe?.close()
                route.wasPortFree = probe != nil
            }
        }
        if routes.allSatisfy({ $0.listener != nil }) { retry?.stop() }
    }

    private func listen(_ route: OpenRoute) throws(LoopFailure) {
        let listener = try makeListener(route)
        route.listener = listener
        log.info("opened a route to '\(route.frontend.service)' on \(listener.address)")
    }

    private func makeListener(_ route: OpenRoute) throws(LoopFailure) -> any ProxyListener {
        let options = proxyOptions(route)
        guard let address = try? Address(route.frontend.address),
            case .host(let host, let port) = address
        else { throw LoopFailure(.unknownHost, "listen on", route.frontend.address) }
        guard route.frontend.transport == .udp else {
            return try TCPProxy(on: poller, address, options)
        }
        guard let literal = SocketAddress(literal: host, port: port) else {
            throw LoopFailure(.unknownHost, "listen on", route.frontend.address)
        }
        return try UDPProxy(on: poller, literal, options)
    }

    private func proxyOptions(_ route: OpenRoute) -> ProxyOptions {
        let loop = poller.loop
        var options = ProxyOptions(
            choose: { caller, tried in route.choose(caller, tried, at: loop.now) },
            report: { backendID, outcome in route.record(outcome, of: backendID, at: loop.now) })
        options.connections = route.frontend.connections
        options.connectTimeout = route.frontend.connectTimeout
        options.idle = route.frontend.idle
        options.responseTimeout = route.frontend.responseTimeout
        if route.frontend.sendsProxyHeader {
            options.preface = { caller, called in
                ProxyHeader.bytes(
                    from: (caller.octets, caller.port), to: (called.octets, called.port))
            }
        }
        return options
    }
}

/// A route's listener and balancer. It stays alive until its last connection closes.
private final class OpenRoute {
    let frontend: Frontend
    let service: ServiceID
    let isFromLabel: Bool
    var balancer: Balancer
    var listener: (any ProxyListener)?
    var wasPortFree = false
    private(set) var instanceFailures = 0

    init(_ frontend: Frontend, _ isFromLabel: Bool) {
        self.frontend = frontend
        service = ServiceID(frontend.service)
        self.isFromLabel = isFromLabel
        balancer = Balancer(frontend.policy, perInstance: frontend.perInstance)
    }

    func choose(_ caller: SocketAddress, _ tried: [Int], at now: Instant) -> Choice {
        guard !balancer.isEmpty else { return .hangUp }
        // Hash only the client's IP address: its port changes with every connection.
        let number = Hash64.of(caller.octets)
        guard let choice = balancer.choose(for: number, besides: tried, at: now),
            let address = SocketAddress(
                literal: choice.backend.address, port: choice.backend.port)
        else { return .wait }
        return .connect(ProxyTarget(backendID: choice.backendID, address: address))
    }

    func record(_ outcome: Outcome, of backendID: Int, at now: Instant) {
        switch outcome {
        case .answered: balancer.answered(backendID)
        case .failed:
            instanceFailures += 1
            balancer.failed(backendID, at: now)
        case .ended: balancer.ended(backendID)
        }
    }
}
