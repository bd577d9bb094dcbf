import Balance
import Base
import Catalog
import Daemon
import EventLoop
import Relay
import Wire

/// Listens on a local address for each route, and proxies its connections to the instances of the
/// route's service.
final class RoutesDesk {
    private let board: Switchboard
    private let feed: CatalogFeed
    private let log: Log
    private let machine: String
    /// Whether a service's Route label opens a route.
    private let grantsWishes: Bool
    private let shortcuts: ShortcutsDesk?
    private var routes: [Route] = []

    init(
        on loop: Loop, _ feed: CatalogFeed, _ frontends: [Frontend], grantsWishes: Bool,
        machine: String, _ shortcuts: ShortcutsDesk?, _ log: Log
    ) throws(LoopFailure) {
        self.shortcuts = shortcuts
        board = try Switchboard(on: loop)
        self.feed = feed
        self.log = log
        self.machine = machine
        self.grantsWishes = grantsWishes
        for frontend in frontends { open(frontend, isWish: false) }
        feed.onChange { [weak self] in self?.changed($0) }
    }

    private func changed(_ service: String) {
        let instances = feed.catalog[service].instances
        if grantsWishes { follow(RouteWish.of(service, instances), of: service) }
        for route in routes where route.frontend.service == service { offer(route) }
    }

    private func offer(_ route: Route) {
        if route.frontend.isZoneFirst { route.balancer.zone = zone }
        let backends = feed.catalog[route.frontend.service].routable.map(Backend.init)
            .filter { SocketAddress(literal: $0.address, port: $0.port) != nil }
        let left = route.balancer.offer(backends)
        if route.entrance != nil, let shortcuts {
            let present = feed.catalog[route.frontend.service].instances
                .filter { $0.condition != .failing }
            shortcuts.set(
                route.frontend, Shortcut(route.frontend, backends, zone: route.balancer.zone),
                present: backends + present.map(Backend.init))
        }
        guard let drain = route.frontend.drain else { return }
        for seat in left { route.entrance?.end(seat, after: drain) }
    }

    private var zone: String? {
        feed.catalog.nodes.first { $0.name == machine }.flatMap { $0.zone.isEmpty ? nil : $0.zone }
    }

    // MARK: Routes from labels

    private func follow(_ wish: RouteWish?, of service: String) {
        let old = routes.first { $0.isWish && $0.frontend.service == service }
        switch wish {
        case .route(let frontend)?:
            guard old?.frontend != frontend else { return }
            close(old)
            open(frontend, isWish: true)
        case .refused(let why)?:
            close(old)
            log.warning("ignoring the Route label of service '\(service)': \(why)")
        case nil: close(old)
        }
    }

    private func close(_ route: Route?) {
        guard let route else { return }
        if route.entrance != nil { shortcuts?.set(route.frontend, nil, present: []) }
        route.entrance?.close()
        route.entrance = nil
        routes.removeAll { $0 === route }
    }

    // MARK: Opening

    /// A failure to listen is logged and does not affect other routes.
    private func open(_ frontend: Frontend, isWish: Bool) {
        let route = Route(frontend, isWish)
        do throws(LoopFailure) {
            let entrance = try entrance(route)
            route.entrance = entrance
            log.info("opened a route to '\(frontend.service)' on \(entrance.address)")
        } catch {
            log.warning(
                "cannot open a route to '\(frontend.service)' on \(frontend.address): \(error)")
        }
        routes.append(route)
        offer(route)
    }

    private func entrance(_ route: Route) throws(LoopFailure) -> any Entrance {
        let terms = terms(route)
        guard let address = try? Address(route.frontend.address),
            case .host(let host, let port) = address
        else { throw LoopFailure(.unknownHost, "listen on", route.frontend.address) }
        guard route.frontend.transport == .udp else { return try Gate(on: board, address, terms) }
        guard let literal = SocketAddress(literal: host, port: port) else {
            throw LoopFailure(.unknownHost, "listen on", route.frontend.address)
        }
        return try DatagramGate(on: board, literal, terms)
    }

    private func terms(_ route: Route) -> Terms {
        let loop = board.loop
        var terms = Terms(
            choose: { caller, tried in route.choose(caller, tried, at: loop.now) },
            tell: { seat, outcome in route.heard(outcome, of: seat, at: loop.now) })
        terms.connections = route.frontend.connections
        terms.patience = route.frontend.patience
        terms.idle = route.frontend.idle
        terms.answer = route.frontend.answer
        if route.frontend.sendsProxyHeader {
            terms.preface = { caller, called in
                ProxyHeader.bytes(
                    from: (caller.octets, caller.port), to: (called.octets, called.port))
            }
        }
        return terms
    }
}

/// A route's listener and balancer. It stays alive until its last connection closes.
private final class Route {
    let frontend: Frontend
    let isWish: Bool
    var balancer: Balancer
    var entrance: (any Entrance)?

    init(_ frontend: Frontend, _ isWish: Bool) {
        self.frontend = frontend
        self.isWish = isWish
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
        return .connect(Target(seat: choice.seat, address: address))
    }

    func heard(_ outcome: Outcome, of seat: Int, at now: Instant) {
        switch outcome {
        case .answered: balancer.answered(seat)
        case .failed: balancer.failed(seat, at: now)
        case .ended: balancer.ended(seat)
        }
    }
}
