import ArgumentParser
import Daemon
import EventLoop
import KeysAPI

/// Opens sockets on the loopback of a container, and brings them to the daemon.
struct Attach: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "attach",
        abstract: "Serve the keys API and names on the loopback of a container, too.",
        discussion: """
            It goes into the container's network, opens the ports there, and hands them to the \
            martlet-discovery of this machine, which needs no rights for that. It stays until the \
            container ends, so that a restart of the daemon loses no connection:
              martlet-discovery attach "$(runc state web | jq .pid)" --name web --root /apps/web
              martlet-discovery attach /run/netns/web --name web --read /config --write /state

            Paths are those of the directory tree (/v2/keys). Without --read and --write all below \
            the root may be read and written; with one of them, only what is named, and no other \
            part of the API.

            Names are answered at port 53, so that its /etc/resolv.conf can say 'nameserver 127.0.0.1'.
            """)

    @Argument(
        help: ArgumentHelp(
            "A process of the container, or the path of its network namespace.",
            valueName: "process|path"))
    var network: String

    @Option(help: "What it is called in the log. Default: what it is found by.")
    var name: String?

    @Option(help: ArgumentHelp("The directory that is '/' to it.", valueName: "path"))
    var root = "/"

    @Option(help: ArgumentHelp("It may read what is there. May be repeated.", valueName: "path"))
    var read: [String] = []

    @Option(
        help: ArgumentHelp("It may read and write there. May be repeated.", valueName: "path"))
    var write: [String] = []

    @Option(help: "Where it is served there. May be repeated. Default: 4001 and 2379.")
    var port: [UInt16] = []

    @Flag(inversion: .prefixedNo, help: "Whether names are answered there.")
    var dns = true

    @Option(
        help: ArgumentHelp(
            "It may ask for the names of this service. May be repeated. Default: of all.",
            valueName: "name"))
    var service: [String] = []

    @Option(help: ArgumentHelp("Where the daemon takes containers.", valueName: "path"))
    var to = Options.attachSocket

    /// As many as can be handed over together with those for names.
    private static let mostPorts = 6

    func run() throws {
        guard port.count <= Attach.mostPorts, !port.contains(NamesOptions.port) else {
            throw ValidationError(
                "--port: at most \(Attach.mostPorts) ports are possible, and \(NamesOptions.port) is "
                    + "for names")
        }
        let tenant: Tenant
        do throws(Tenant.Fault) {
            tenant = try Tenant(
                name ?? network, root: root, read: read, write: write, services: service)
        } catch {
            throw ValidationError("\(error)")
        }
        let log = Log(program: "martlet-discovery", level: .info)
        let porter = Porter(
            tenant, ports: port.isEmpty ? [4001, 2379] : port, withNames: dns, to, log)
        do throws(Network.Fault) {
            let place = try Network(network)
            try place.enter()
            if porter.run(until: place.life) { return }
        } catch {
            log.error(error.words)
        }
        throw ExitCode(1)
    }
}

/// Holds the sockets, and brings them to whoever is the daemon.
private final class Porter {
    private let tenant: Tenant
    private let ports: [UInt16]
    private let withNames: Bool
    private let daemon: Address
    private let log: Log
    private let loop = Loop()
    private let notify = Notify()
    private var sockets: [Int32] = []
    private var stream: EventLoop.Stream?
    private var retry: Timer?
    private var names: Timer?
    private var hasComplained = false

    init(_ tenant: Tenant, ports: [UInt16], withNames: Bool, _ path: String, _ log: Log) {
        self.tenant = tenant
        self.ports = ports
        self.withNames = withNames
        daemon = .unix(path)
        self.log = log
    }

    /// Until the descriptor is readable, or somebody says stop; whether it could begin.
    func run(until life: Int32) -> Bool {
        do throws(LoopFailure) {
            for port in ports { try open(port) }
            names = Timer(on: loop) { [weak self] _ in self?.openNamesLate() }
            if withNames { openNames() }
            let order = try StopOrder(on: loop) { [loop] in loop.stop() }
            let end =
                life < 0 ? nil : try Readiness(on: loop, life, .readable) { [loop] in loop.stop() }
            retry = Timer(on: loop) { [weak self] _ in self?.bring() }
            bring()
            withExtendedLifetime((order, end)) { loop.run() }
            return true
        } catch {
            log.error(error.description)
            return false
        }
    }

    /// ::1 is served where it is.
    private func open(_ port: UInt16) throws(LoopFailure) {
        sockets.append(try Door.reserve(.host("127.0.0.1", port: port)))
        if let six = try? Door.reserve(.host("::1", port: port)) { sockets.append(six) }
    }

    /// The container may have a name server of its own there; the rest goes on.
    private func openNames() {
        do throws(LoopFailure) {
            try reserveNames()
        } catch {
            log.warning(
                "no names are answered in '\(tenant.name)': \(error). It is tried again; '--no-dns' "
                    + "leaves that port alone")
            names?.start(every: Options.namesPause)
        }
    }

    private func openNamesLate() {
        guard (try? reserveNames()) != nil else { return }
        names?.stop()
        stream?.close()
        stream = nil
        bring()
    }

    private func reserveNames() throws(LoopFailure) {
        let place = Address.host("127.0.0.1", port: NamesOptions.port)
        let datagrams = try Datagrams.reserve(place)
        do throws(LoopFailure) {
            sockets += [datagrams, try Door.reserve(place)]
        } catch {
            Handover.close(datagrams)
            throw error
        }
        let six = Address.host("::1", port: NamesOptions.port)
        if let socket = try? Datagrams.reserve(six) { sockets.append(socket) }
        if let socket = try? Door.reserve(six) { sockets.append(socket) }
    }

    private func bring() {
        Connect.start(on: loop, to: daemon) { [weak self] outcome in
            switch outcome {
            case .success(let stream): self?.hand(to: stream)
            case .failure(let failure): self?.lost("\(failure)")
            }
        }
    }

    private func hand(to stream: EventLoop.Stream) {
        self.stream = stream
        stream.onRead = { [weak self] in
            self?.served()
            return $0.count
        }
        stream.onEnd = { [weak self] _ in self?.lost("the daemon has ended, or refused") }
        stream.resumeReading()
        let isSent = stream.descriptor.map {
            Handover.send(Array(tenant.text.utf8), sockets, over: $0)
        }
        if isSent != true { lost("the sockets could not be handed over") }
    }

    private func served() {
        hasComplained = false
        let words = "'\(tenant.name)' is served on its loopback"
        log.info(words)
        notify.ready(words)
    }

    /// Callers wait in the queues of the sockets until there is a daemon again.
    private func lost(_ why: String) {
        stream?.close()
        stream = nil
        if !hasComplained { log.warning("waiting for the daemon: \(why)") }
        hasComplained = true
        guard !loop.isStopping else { return }
        retry?.start(after: Options.attachPause)
    }
}
