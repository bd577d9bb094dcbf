import Base
import Client
import Daemon
import DaemonMain
import DiscoveryConfig
import EventLoop
import HTTP
import Prometheus
import ServiceRegistration
import SystemdBus

/// Starts and stops the parts of martlet-discovery.
final class DiscoveryService: Service {
    private let options: Options
    private let log: Log
    private let loop: Loop
    private var server: Server?
    private var authenticator: Authenticator?
    private var feed: CatalogFeed?
    private var dns: DNSServer?
    private var services: ServiceRegistrar?
    private var routes: RouteController?
    private var kernelRoutes: KernelRouteController?
    private var tenants: AttachServer?

    init(_ options: Options, _ context: DaemonContext) throws {
        self.options = options
        log = context.log
        loop = context.loop
        let keyring = try context.keyring(options.store)
        let client = context.connect(options.store, keyring: keyring)
        let feed = CatalogFeed(client, machine: options.host.machine)
        self.feed = feed
        let authenticator = Authenticator(
            client, anonymous: options.anonymous ?? .ofSelfFoundedMachine,
            machine: options.host.machine
        ) { [loop] who in
            Client(
                on: loop, client.addresses, software: context.software, keyring: keyring,
                credentials: .init(user: who.user, password: who.password))
        }
        self.authenticator = authenticator
        let given = ActivatedSockets(options)
        let names = DNSServer(on: loop, client, feed, options.dns, given.dns, log)
        self.dns = names
        services = ServiceRegistrar(on: loop, client, feed, options, log)
        if options.followsAddress {
            context.followAddress(options.store, from: options.host.address) { [services] in
                services?.move(to: $0)
            }
        }
        let tenants = AttachServer(on: loop, names, log)
        self.tenants = tenants
        let router = Router(client, authenticator, tenants, advertised: options.advertise)
        let server = Server(on: loop, limits: RequestLimits(body: Limits.body)) { router.serve($0) }
        ForeignProtocolLog.attach(to: server, on: loop, log)
        self.server = server
        let served = try open(server, given.http).joined(separator: ", ")
        kernelRoutes = options.hasKernelRoutes ? KernelRouteController(on: loop, log) : nil
        services?.onLoaded = { [weak self] in self?.kernelRoutes?.start() }
        routes = try RouteController(
            on: loop, feed, options.routes, hasLabelRoutes: options.hasLabelRoutes,
            machine: options.host.machine, kernelRoutes, log)
        routes?.onUnreachable = { [weak self] in self?.services?.setUnreachable($0) }
        names.onLostService = { [weak self] in self?.routes?.countFailedLookup(of: $0) }
        tenants.open(options.attachSocket, to: server)
        for address in options.registry {
            let at = try server.open(address, number: Router.registryListener)
            log.info("serving etcd discovery tokens on \(at)")
        }
        if served.isEmpty {
            log.warning(
                "not serving the etcd API: cannot listen on any default port; choose an "
                    + "address with --listen")
        } else {
            log.info("serving the etcd API on \(served)")
        }
        context.ready(
            served.isEmpty ? "not serving the etcd API" : "serving the etcd API on \(served)")
    }

    /// Another program may have one of the usual ports; the rest goes on.
    private func open(_ server: Server, _ given: [Int32]) throws(LoopFailure) -> [String] {
        var served: [String] = []
        for descriptor in given { served.append("\(try server.adopt(descriptor: descriptor))") }
        for address in options.listen where !served.contains("\(address)") {
            do throws(LoopFailure) {
                served.append("\(try server.open(address))")
            } catch {
                guard options.isUsual else { throw error }
                log.warning(error.description)
            }
        }
        return served
    }

    var healthFailure: String? { feed?.staleness.map { "the service catalog is stale: \($0)" } }

    func collectMetrics(into page: inout Exposition) {
        routes?.collectMetrics(into: &page)
        dns?.collectMetrics(into: &page)
    }

    /// New connections wait in systemd's sockets, so a restart fails no HTTP request.
    func stop(then done: @escaping () -> Void) {
        guard let server else { return close(then: done) }
        server.drain(within: .seconds(2)) { self.close(then: done) }
    }

    private func close(then done: () -> Void) {
        tenants?.close()
        authenticator?.close()
        dns?.close()
        routes?.close()
        services?.close()
        kernelRoutes?.close(isRestart: SystemdBus.isRestart)
        done()
    }
}

/// Sockets from systemd's socket activation, used unless flags name only other addresses.
private struct ActivatedSockets {
    var http: [Int32] = []
    var dns: [Int32] = []

    init(_ options: Options) {
        let streams = Activation.sockets().map(\.descriptor)
        let isOfNames = { (descriptor: Int32) in
            guard case .host(_, DNSOptions.port)? = SocketAddress(boundTo: descriptor)?.address
            else { return false }
            return true
        }
        let isListed = { (descriptor: Int32) in
            SocketAddress(boundTo: descriptor).map { options.listen.contains($0.address) } == true
        }
        http = streams.filter { !isOfNames($0) && (options.isUsual || isListed($0)) }
        if options.dns.usesDefaultAddresses {
            dns = streams.filter(isOfNames) + Activation.datagrams()
        }
    }
}

extension AnonymousAccess {
    /// A machine that has made its own CA has given nobody a password, and programs for CoreOS send none.
    fileprivate static var ofSelfFoundedMachine: AnonymousAccess? {
        FileStamp(of: "/etc/martlet/self-founded") == nil ? nil : .readWrite
    }
}
