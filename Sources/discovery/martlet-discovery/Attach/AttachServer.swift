import Daemon
import DiscoveryConfig
import EventLoop
import HTTP
import KeysAPI

/// Accepts the sockets that `martlet-discovery attach` opened in containers, and serves them. The
/// socket on which a request arrives identifies its container.
///
/// A container is served while its attach process stays connected. That process keeps the sockets
/// open, so during a restart of the daemon clients wait in the kernel's queue until it passes them
/// again.
final class AttachServer {
    private let loop: Loop
    private let dns: DNSServer
    private var server: Server?
    private let log: Log
    private var acceptor: DescriptorListener?
    private var attachments: [Int32: Attachment] = [:]
    /// The first listener number used for tenants.
    static let firstListener = 1_000
    /// A container's limit on HTTP connections, so that it cannot exhaust the shared limit.
    private static let connections = 1_000
    private var lastNumber = AttachServer.firstListener
    private var tenants: [Int: Tenant] = [:]

    private struct Attachment {
        var readiness: Readiness
        var number: Int
        var dnsView: DNSView?
    }

    init(on loop: Loop, _ names: DNSServer, _ log: Log) {
        self.loop = loop
        self.dns = names
        self.log = log
    }

    /// Only the daemon's user and root can connect to `path`. A failure to listen is not fatal.
    func open(_ path: String, to server: Server) {
        self.server = server
        do throws(LoopFailure) {
            acceptor = try DescriptorListener.open(on: loop, .unix(path)) { [weak self] in
                self?.accept($0)
            }
        } catch {
            log.warning("cannot attach containers: \(error)")
        }
    }

    /// The tenant of a listener number, if it has one.
    subscript(door: Int) -> Tenant? { tenants[door] }

    private func accept(_ socket: Int32) {
        lastNumber += 1
        guard
            let readiness = try? Readiness(
                on: loop, socket, .readable, { [weak self] in self?.receive(socket) })
        else { return DescriptorPassing.close(socket) }
        attachments[socket] = Attachment(readiness: readiness, number: lastNumber)
    }

    private func receive(_ socket: Int32) {
        guard
            let (words, descriptors) = DescriptorPassing.receive(
                from: socket, atMost: KeysAPI.Limits.tenant),
            let visitor = attachments[socket]
        else { return }
        guard !words.isEmpty, visitor.dnsView == nil else {
            for descriptor in descriptors { DescriptorPassing.close(descriptor) }
            return detach(socket)
        }
        do throws(Tenant.Fault) {
            let tenant = try Tenant(text: String(decoding: words, as: UTF8.self))
            tenants[visitor.number] = tenant
            serve(tenant, descriptors, socket)
        } catch {
            for descriptor in descriptors { DescriptorPassing.close(descriptor) }
            log.warning("cannot attach a container: \(error)")
            detach(socket)
        }
    }

    private func serve(_ tenant: Tenant, _ descriptors: [Int32], _ socket: Int32) {
        let view = DNSView(tenant)
        attachments[socket]?.dnsView = view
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
        _ = DescriptorPassing.send(Array("served\n".utf8), [], over: socket)
    }

    /// Serves DNS on port 53 and HTTP on any other port.
    private func open(
        _ descriptor: Int32, _ view: DNSView, _ socket: Int32
    ) throws(LoopFailure) -> Address {
        if SocketAddress(boundTo: descriptor)?.port == DNSOptions.port {
            return try dns.adopt(descriptor, for: view)
        }
        guard let server, let number = attachments[socket]?.number else {
            throw LoopFailure(.notASocket, "listen on", "descriptor \(descriptor)")
        }
        return try server.adopt(
            descriptor: descriptor, number: number, limit: AttachServer.connections)
    }

    private func detach(_ socket: Int32) {
        guard let visitor = attachments.removeValue(forKey: socket) else { return }
        visitor.readiness.close()
        server?.close(listeners: visitor.number)
        visitor.dnsView?.close()
        if let tenant = tenants.removeValue(forKey: visitor.number) {
            log.info("detached container '\(tenant.name)'")
        }
        DescriptorPassing.close(socket)
    }

    func close() {
        acceptor?.close()
        for socket in Array(attachments.keys) { detach(socket) }
    }
}
