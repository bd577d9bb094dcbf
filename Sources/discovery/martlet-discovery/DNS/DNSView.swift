import Base
import EventLoop
import KeysAPI
import Names

/// The DNS sockets of one group of clients, and the names that they may resolve. The host has one
/// view and each attached container another. A response is sent from the socket that received the
/// query.
final class DNSView {
    /// A container's limit on TCP connections and on forwarded queries, so that it cannot exhaust
    /// the shared limits.
    private static let tenantLimit = 100

    /// Nil for the host.
    private let tenant: Tenant?
    private let seesSkyDNS: Bool
    /// The view is unrestricted, so it can use the shared answer cache.
    let isUnrestricted: Bool
    var sockets: [Datagrams] = []
    var listeners: [Listener] = []
    private var connections: [ObjectIdentifier: DNSConnection] = [:]
    /// The number of queries that wait for an upstream server or for the store.
    var pendingQueries = 0

    init(_ tenant: Tenant?) {
        self.tenant = tenant
        // SkyDNS records are keys in the tree: a tenant that cannot read them cannot resolve them.
        seesSkyDNS = tenant?.reads("/skydns") ?? true
        isUnrestricted = tenant?.services == nil && seesSkyDNS
    }

    var isBusy: Bool { tenant != nil && pendingQueries >= DNSView.tenantLimit }

    func restrict(_ names: NameResolver) -> NameResolver {
        isUnrestricted ? names : names.restricted(to: tenant?.services, withSky: seesSkyDNS)
    }

    func accept(
        _ stream: Stream, _ take: @escaping (Bytes, @escaping ([UInt8]) -> Void) -> Void
    ) {
        let most = tenant == nil ? DNSConnection.maxConnections : DNSView.tenantLimit
        if connections.count >= most {
            connections.values.filter { $0.idleSince != nil }.min { $0.idleSince! < $1.idleSince! }?
                .close()
        }
        guard connections.count < most else { return stream.close() }
        let caller = DNSConnection(stream, take)
        let id = ObjectIdentifier(caller)
        connections[id] = caller
        caller.onEnd = { [weak self] in self?.connections[id] = nil }
    }

    func close() {
        for socket in sockets { socket.close() }
        for listener in listeners { listener.close() }
        for caller in connections.values { caller.close() }
        connections = [:]
    }
}
