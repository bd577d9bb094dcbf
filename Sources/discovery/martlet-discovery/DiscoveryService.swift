import Base
import Client
import Daemon
import DaemonMain
import EventLoop
import HTTP
import Offers
import SystemdBus

/// Starts and stops the parts of martlet-discovery.
final class DiscoveryService: Service {
    private let options: Options
    private let log: Log
    private let loop: Loop
    private var server: Server?
    private var doorman: Doorman?
    private var feed: CatalogFeed?
    private var names: NamesDesk?
    private var services: ServicesDesk?
    private var routes: RoutesDesk?
    private var shortcuts: ShortcutsDesk?
    private var tenants: TenantsDesk?

    init(_ options: Options, _ context: DaemonContext) throws {
        self.options = options
        log = context.log
        loop = context.loop
        let keyring = try context.keyring(options.store)
        let client = context.connect(options.store, keyring: keyring)
        let feed = CatalogFeed(client, machine: options.host.machine)
        self.feed = feed
        let doorman = Doorman(client, strangers: options.anonymous) { [loop] who in
            Client(
                on: loop, client.addresses, software: context.software, keyring: keyring,
                credentials: .init(user: who.user, password: who.password))
        }
        self.doorman = doorman
        let given = Given(options)
        let names = NamesDesk(on: loop, client, feed, options.names, given.names, log)
        self.names = names
        services = ServicesDesk(on: loop, client, feed, options, log)
        let tenants = TenantsDesk(on: loop, names, log)
        self.tenants = tenants
        let desk = FrontDesk(client, doorman, tenants, advertised: options.advertise)
        let server = Server(on: loop) { desk.serve($0) }
        self.server = server
        let served = try open(server, given.keys).joined(separator: ", ")
        shortcuts = options.hasKernelRoutes ? ShortcutsDesk(on: loop, log) : nil
        services?.onKnown = { [weak self] in self?.shortcuts?.begin() }
        routes = try RoutesDesk(
            on: loop, feed, options.routes, grantsWishes: options.grantsRouteWishes,
            machine: options.host.machine, shortcuts, log)
        tenants.open(options.attachSocket, to: server)
        for address in options.registry {
            let at = try server.open(address, number: FrontDesk.registryDoor)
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

    func stop(then done: @escaping () -> Void) {
        tenants?.close()
        doorman?.close()
        names?.close()
        services?.close()
        shortcuts?.close(comesBack: SystemdBus.isRestart)
        done()
    }
}

/// Sockets from systemd's socket activation, used unless flags name other addresses.
private struct Given {
    var keys: [Int32] = []
    var names: [Int32] = []

    init(_ options: Options) {
        let streams = Activation.sockets().map(\.descriptor)
        let isOfNames = { (descriptor: Int32) in
            guard case .host(_, NamesOptions.port)? = SocketAddress(boundTo: descriptor)?.address
            else { return false }
            return true
        }
        if options.isUsual { keys = streams.filter { !isOfNames($0) } }
        if options.names.isUsual { names = streams.filter(isOfNames) + Activation.datagrams() }
    }
}
