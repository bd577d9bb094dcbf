import Base
import EventLoop
import KeysAPI
import Names

/// The DNS sockets of one group of clients, and the names that they may resolve. The host has one
/// view and each attached container another. A response is sent from the socket that received the
/// query.
final class Household {
    /// A container's limit on TCP connections and on forwarded queries, so that it cannot exhaust
    /// the shared limits.
    private static let most = 100

    /// Nil for the host.
    private let tenant: Tenant?
    private let seesSky: Bool
    /// The view is unrestricted, so it can use the shared answer cache.
    let isPlain: Bool
    var sockets: [Datagrams] = []
    var listeners: [Listener] = []
    private var callers: [ObjectIdentifier: Caller] = [:]
    /// The number of forwarded queries in flight.
    var errands = 0

    init(_ tenant: Tenant?) {
        self.tenant = tenant
        // SkyDNS records are keys in the tree: a tenant that cannot read them cannot resolve them.
        seesSky = tenant?.reads("/skydns") ?? true
        isPlain = tenant?.services == nil && seesSky
    }

    var isBusy: Bool { tenant != nil && errands >= Household.most }

    func known(of names: Names) -> Names {
        isPlain ? names : names.narrowed(to: tenant?.services, withSky: seesSky)
    }

    func enter(
        _ stream: Stream, _ take: @escaping (Bytes, @escaping ([UInt8]) -> Void) -> Void
    ) {
        let most = tenant == nil ? Caller.most : Household.most
        guard callers.count < most else { return stream.close() }
        let caller = Caller(stream, take)
        let id = ObjectIdentifier(caller)
        callers[id] = caller
        caller.onEnd = { [weak self] in self?.callers[id] = nil }
    }

    func close() {
        for socket in sockets { socket.close() }
        for listener in listeners { listener.close() }
        for caller in callers.values { caller.close() }
        callers = [:]
    }
}
