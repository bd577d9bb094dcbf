import Base
import EventLoop
import KeysAPI
import Names

/// Those who ask for names at the same sockets: the programs of this machine, or those of a container,
/// whose sockets stand on its own loopback. An answer leaves from where it was asked for.
final class Household {
    /// Connections of a container, and questions that others are asked for it, at one time: it cannot take
    /// what is there for all.
    private static let most = 100

    /// Nil for this machine.
    private let tenant: Tenant?
    private let seesSky: Bool
    /// Knows all names: it can be answered like others.
    let isPlain: Bool
    var sockets: [Datagrams] = []
    var listeners: [Listener] = []
    private var callers: [ObjectIdentifier: Caller] = [:]
    /// Questions that others are asked.
    var errands = 0

    init(_ tenant: Tenant?) {
        self.tenant = tenant
        // Clients of SkyDNS write to the tree: who may not read it there does not hear of it here.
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
