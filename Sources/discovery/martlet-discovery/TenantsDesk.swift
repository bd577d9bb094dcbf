import Daemon
import EventLoop
import HTTP
import KeysAPI

/// Accepts the sockets that `martlet-discovery attach` opened in containers, and serves them. The
/// socket on which a request arrives identifies its container.
///
/// A container is served while its attach process stays connected. That process keeps the sockets
/// open, so during a restart of the daemon clients wait in the kernel's queue until it passes them
/// again.
final class TenantsDesk {
    private let loop: Loop
    private let names: NamesDesk
    private var server: Server?
    private let log: Log
    private var door: Door?
    private var visitors: [Int32: Visitor] = [:]
    /// The first listener number used for tenants.
    static let first = 1_000
    /// A container's limit on HTTP connections, so that it cannot exhaust the shared limit.
    private static let connections = 1_000
    private var lastNumber = TenantsDesk.first
    private var tenants: [Int: Tenant] = [:]

    private struct Visitor {
        var readiness: Readiness
        var number: Int
        var household: Household?
    }

    init(on loop: Loop, _ names: NamesDesk, _ log: Log) {
        self.loop = loop
        self.names = names
        self.log = log
    }

    /// Only the daemon's user and root can connect to `path`. A failure to listen is not fatal.
    func open(_ path: String, to server: Server) {
        self.server = server
        do throws(LoopFailure) {
            door = try Door.open(on: loop, .unix(path)) { [weak self] in self?.enter($0) }
        } catch {
            log.warning("cannot attach containers: \(error)")
        }
    }

    /// The tenant of a listener number, if it has one.
    subscript(door: Int) -> Tenant? { tenants[door] }

    private func enter(_ socket: Int32) {
        lastNumber += 1
        guard
            let readiness = try? Readiness(
                on: loop, socket, .readable, { [weak self] in self?.hear(socket) })
        else { return Handover.close(socket) }
        visitors[socket] = Visitor(readiness: readiness, number: lastNumber)
    }

    private func hear(_ socket: Int32) {
        guard
            let (words, descriptors) = Handover.receive(
                from: socket, atMost: KeysAPI.Limits.tenant),
            let visitor = visitors[socket]
        else { return }
        guard !words.isEmpty, visitor.household == nil else {
            for descriptor in descriptors { Handover.close(descriptor) }
            return leave(socket)
        }
        do throws(Tenant.Fault) {
            let tenant = try Tenant(text: String(decoding: words, as: UTF8.self))
            tenants[visitor.number] = tenant
            serve(tenant, descriptors, socket)
        } catch {
            for descriptor in descriptors { Handover.close(descriptor) }
            log.warning("cannot attach a container: \(error)")
            leave(socket)
        }
    }

    private func serve(_ tenant: Tenant, _ descriptors: [Int32], _ socket: Int32) {
        let view = Household(tenant)
        visitors[socket]?.household = view
        var places: [String] = []
        for descriptor in descriptors {
            do throws(LoopFailure) {
                let place = "\(try open(descriptor, view, socket))"
                if !places.contains(place) { places.append(place) }
            } catch {
                log.warning("cannot serve a socket of container '\(tenant.name)': \(error)")
            }
        }
        if !places.isEmpty {
            log.info("attached container '\(tenant.name)' on \(places.joined(separator: ", "))")
        }
        _ = Handover.send(Array("served\n".utf8), [], over: socket)
    }

    /// Serves DNS on port 53 and HTTP on any other port.
    private func open(
        _ descriptor: Int32, _ view: Household, _ socket: Int32
    ) throws(LoopFailure) -> Address {
        if SocketAddress(boundTo: descriptor)?.port == NamesOptions.port {
            return try names.adopt(descriptor, for: view)
        }
        guard let server, let number = visitors[socket]?.number else {
            throw LoopFailure(.notASocket, "listen on", "descriptor \(descriptor)")
        }
        return try server.adopt(
            descriptor: descriptor, number: number, limit: TenantsDesk.connections)
    }

    private func leave(_ socket: Int32) {
        guard let visitor = visitors.removeValue(forKey: socket) else { return }
        visitor.readiness.close()
        server?.close(doors: visitor.number)
        visitor.household?.close()
        if let tenant = tenants.removeValue(forKey: visitor.number) {
            log.info("detached container '\(tenant.name)'")
        }
        Handover.close(socket)
    }

    func close() {
        door?.close()
        for socket in Array(visitors.keys) { leave(socket) }
    }
}
