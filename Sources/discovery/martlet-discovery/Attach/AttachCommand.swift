import ArgumentParser
import Daemon
import DiscoveryConfig
import EventLoop
import KeysAPI

/// Opens sockets on a container's loopback interface and passes them to the daemon.
struct Attach: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "attach",
        abstract: "Serve the etcd API and DNS on a container's loopback interface.",
        discussion: """
            Enters the container's network namespace, opens the ports there and passes the \
            sockets to this machine's martlet-discovery, which therefore needs no privileges for \
            it. The command runs until the container exits, so that clients can keep connecting \
            while the daemon restarts:
              martlet-discovery attach "$(runc state web | jq .pid)" --name web --root /apps/web
              martlet-discovery attach /run/netns/web --name web --read /config --write /state

            Paths refer to the v2 tree (/v2/keys). By default the container can read and write \
            everything under its root; with --read or --write, only the given paths. With any \
            of these restrictions it can use only /v2/keys, /version and /health.

            DNS is served on port 53, so the container's /etc/resolv.conf can use \
            'nameserver 127.0.0.1'.
            """)

    @Argument(
        help: ArgumentHelp(
            "The PID of a process in the container, or the path of its network namespace.",
            valueName: "process|path"))
    var network: String

    @Option(help: "The container's name in log messages. Default: the PID or path.")
    var name: String?

    @Option(
        help: ArgumentHelp("The v2 directory that the container sees as '/'.", valueName: "path"))
    var root = "/"

    @Option(
        help: ArgumentHelp(
            "Allow the container to read this path. May be repeated.", valueName: "path"))
    var read: [String] = []

    @Option(
        help: ArgumentHelp(
            "Allow the container to read and write this path. May be repeated.", valueName: "path"))
    var write: [String] = []

    @Option(
        help: ArgumentHelp(
            "A port for the etcd API in the container. May be repeated, up to 6 times. "
                + "Default: 4001 and 2379."))
    var port: [UInt16] = []

    @Flag(inversion: .prefixedNo, help: "Serve DNS on port 53 in the container.")
    var dns = true

    @Option(
        help: ArgumentHelp(
            "Allow the container to resolve this service. May be repeated. Default: all "
                + "services.",
            valueName: "name"))
    var service: [String] = []

    @Option(
        help: ArgumentHelp(
            "The daemon's --attach-socket. Default: \(Options.attachSocket).", valueName: "path"))
    var daemonSocket: String?

    @Option(help: ArgumentHelp("An alias of --daemon-socket.", visibility: .private))
    var to: String?

    /// The number of API ports whose sockets fit in one message together with the DNS sockets.
    private static let mostPorts = 6

    func run() throws {
        guard port.count <= Attach.mostPorts, !port.contains(DNSOptions.port) else {
            throw ValidationError(
                "invalid --port: give at most \(Attach.mostPorts) ports, and not "
                    + "\(DNSOptions.port), which is reserved for DNS")
        }
        let tenant: Tenant
        do throws(Tenant.Fault) {
            tenant = try Tenant(
                name ?? network, root: root, read: read, write: write, services: service)
        } catch {
            throw ValidationError("\(error)")
        }
        let log = Log(program: "martlet-discovery", level: .info)
        let holder = SocketHolder(
            tenant, ports: port.isEmpty ? [4001, 2379] : port, servesDNS: dns,
            daemonSocket ?? to ?? Options.attachSocket, log)
        do throws(Network.Fault) {
            let place = try Network(network)
            try place.enter()
            if holder.run(until: place.processDescriptor) { return }
        } catch {
            log.error(error.message)
        }
        throw ExitCode(1)
    }
}

/// Keeps the container's sockets open and passes them to the daemon, again after each restart.
private final class SocketHolder {
    private let tenant: Tenant
    private let ports: [UInt16]
    private let servesDNS: Bool
    private let daemon: Address
    private let log: Log
    private let loop = Loop()
    private lazy var notify = Notify(on: loop)
    private var sockets: [Int32] = []
    private var stream: EventLoop.Stream?
    private var retry: Timer?
    private var dnsRetry: Timer?
    private var hasWarned = false

    init(_ tenant: Tenant, ports: [UInt16], servesDNS withNames: Bool, _ path: String, _ log: Log) {
        self.tenant = tenant
        self.ports = ports
        self.servesDNS = withNames
        daemon = .unix(path)
        self.log = log
    }

    /// Runs until `life` becomes readable or a stop signal arrives. Returns false if it could not
    /// start.
    func run(until life: Int32) -> Bool {
        do throws(LoopFailure) {
            for port in ports { try open(port) }
            dnsRetry = Timer(on: loop) { [weak self] _ in self?.retryDNS() }
            if servesDNS { openDNS() }
            let order = try ShutdownSignals(on: loop) { [loop] in loop.stop() }
            let end =
                life < 0 ? nil : try Readiness(on: loop, life, .readable) { [loop] in loop.stop() }
            retry = Timer(on: loop) { [weak self] _ in self?.connect() }
            connect()
            withExtendedLifetime((order, end)) { loop.run() }
            return true
        } catch {
            log.error(error.description)
            return false
        }
    }

    /// Binds 127.0.0.1, and ::1 if it is available.
    private func open(_ port: UInt16) throws(LoopFailure) {
        sockets.append(try DescriptorListener.reserve(.host("127.0.0.1", port: port)))
        if let six = try? DescriptorListener.reserve(.host("::1", port: port)) {
            sockets.append(six)
        }
    }

    /// The container may run its own DNS server on that port, so a failure is not fatal.
    private func openDNS() {
        do throws(LoopFailure) {
            try bindDNS()
        } catch {
            log.warning(
                "cannot serve DNS in '\(tenant.name)': \(error); retrying. Use --no-dns to "
                    + "leave the port to the container")
            dnsRetry?.start(every: Options.dnsRetryInterval)
        }
    }

    private func retryDNS() {
        guard (try? bindDNS()) != nil else { return }
        dnsRetry?.stop()
        stream?.close()
        stream = nil
        connect()
    }

    private func bindDNS() throws(LoopFailure) {
        let place = Address.host("127.0.0.1", port: DNSOptions.port)
        let datagrams = try Datagrams.reserve(place)
        do throws(LoopFailure) {
            sockets += [datagrams, try DescriptorListener.reserve(place)]
        } catch {
            DescriptorPassing.close(datagrams)
            throw error
        }
        let six = Address.host("::1", port: DNSOptions.port)
        if let socket = try? Datagrams.reserve(six) { sockets.append(socket) }
        if let socket = try? DescriptorListener.reserve(six) { sockets.append(socket) }
    }

    private func connect() {
        Connect.start(on: loop, to: daemon) { [weak self] outcome in
            switch outcome {
            case .success(let stream): self?.sendSockets(to: stream)
            case .failure(let failure): self?.disconnected("\(failure)")
            }
        }
    }

    private func sendSockets(to stream: EventLoop.Stream) {
        self.stream = stream
        stream.onRead = { [weak self] in
            self?.attached()
            return $0.count
        }
        stream.onEnd = { [weak self] _ in self?.disconnected("it exited or rejected the container")
        }
        stream.resumeReading()
        let isSent = stream.descriptor.map {
            DescriptorPassing.send(Array(tenant.text.utf8), sockets, over: $0)
        }
        if isSent != true { disconnected("cannot pass the sockets to it") }
    }

    private func attached() {
        hasWarned = false
        let words = "serving '\(tenant.name)' on its loopback interface"
        log.info(words)
        notify.ready(words)
    }

    /// Clients wait in the sockets' queues until the daemon is back.
    private func disconnected(_ why: String) {
        stream?.close()
        stream = nil
        if !hasWarned { log.warning("waiting for the daemon: \(why)") }
        hasWarned = true
        guard !loop.isStopping else { return }
        retry?.start(after: Options.attachPause)
    }
}
