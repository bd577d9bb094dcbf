import Daemon
import EventLoop
import HTTP
import KeysAPI

/// Serves the loopbacks of containers: `martlet-discovery attach` brings sockets that it has opened
/// there, and so it is known who comes in by them.
///
/// They are served for as long as the one who brought them stays connected. He keeps them open: when
/// this process begins anew, callers wait in the kernel's queue, and he brings them again.
final class TenantsDesk {
    private let loop: Loop
    private let names: NamesDesk
    private var server: Server?
    private let log: Log
    private var door: Door?
    private var visitors: [Int32: Visitor] = [:]
    /// Doors of tenants are numbered from here on.
    static let first = 1_000
    /// Connections over HTTP that a container may have at one time: it cannot take what is there for all.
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

    /// Nobody else than our own user, and root, can bring anything to `path`. Without it the rest goes on.
    func open(_ path: String, to server: Server) {
        self.server = server
        do throws(LoopFailure) {
            door = try Door.open(on: loop, .unix(path)) { [weak self] in self?.enter($0) }
        } catch {
            log.warning("containers cannot be attached: \(error)")
        }
    }

    /// Who comes in by this door; nil when it is not a tenant's.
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
            log.warning("a container is not served: \(error)")
            leave(socket)
        }
    }

    private func serve(_ tenant: Tenant, _ descriptors: [Int32], _ socket: Int32) {
        let household = Household(tenant)
        visitors[socket]?.household = household
        var places: [String] = []
        for descriptor in descriptors {
            do throws(LoopFailure) {
                let place = "\(try open(descriptor, household, socket))"
                if !places.contains(place) { places.append(place) }
            } catch {
                log.warning("'\(tenant.name)' is not served: \(error)")
            }
        }
        if !places.isEmpty {
            log.info("'\(tenant.name)' is served at its own \(places.joined(separator: ", "))")
        }
        _ = Handover.send(Array("served\n".utf8), [], over: socket)
    }

    /// Names have a port of their own; at all others HTTP is spoken.
    private func open(
        _ descriptor: Int32, _ household: Household, _ socket: Int32
    ) throws(LoopFailure) -> Address {
        if SocketAddress(boundTo: descriptor)?.port == NamesOptions.port {
            return try names.adopt(descriptor, for: household)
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
            log.info("'\(tenant.name)' is served no more")
        }
        Handover.close(socket)
    }

    func close() {
        door?.close()
        for socket in Array(visitors.keys) { leave(socket) }
    }
}
