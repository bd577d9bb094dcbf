import Balance
import Daemon
import EventLoop
import HostNetwork
import Proxy

/// Programs nftables to forward local connections for the routes that need no proxy. The proxy
/// keeps listening, and serves any connection that the kernel does not forward.
final class KernelRouteController {
    private enum State {
        /// The previous run's rules stay in place until the catalog is loaded. → `idle`
        case waiting
        /// → `busy` when something changes.
        case idle
        /// → `idle`; → `over` when the kernel rejects the complete ruleset.
        case busy
        case over
    }

    private let loop: Loop
    private let log: Log
    private let filter: PacketFilter
    private var ruleset = KernelRouteRules()
    private var state = State.waiting
    private var hasFailed = false
    private var hasLogged = false

    init(on loop: Loop, _ log: Log) {
        self.loop = loop
        self.log = log
        filter = PacketFilter(on: loop)
    }

    func set(_ route: Frontend, _ shortcut: KernelRoute?, present: [Backend]) {
        ruleset.set("\(route.transport) \(route.address)", shortcut, present: present)
        // Changes in one loop iteration are applied in one transaction.
        loop.nextTurn { [weak self] in self?.push() }
    }

    /// Called once the catalog is loaded.
    func start() {
        filter.run(KernelRouteRules.ownershipTest) { [weak self] complaint in
            guard let self, case .waiting = state else { return }
            ruleset.ownsRouteLocalnet = complaint == nil || PacketFilter.letsLoopbackPass == false
            state = .idle
            push()
        }
    }

    private func push() {
        guard case .idle = state else { return }
        guard let commands = ruleset.takeCommands() else { return flushStaleFlows() }
        state = .busy
        filter.run(commands) { [weak self] in self?.applied($0) }
    }

    private func applied(_ complaint: String?) {
        guard case .busy = state else { return }
        state = .idle
        if let complaint {
            // Another program may have flushed the tables: retry once with the complete ruleset.
            guard !hasFailed else { return fallBackToProxy(complaint) }
            hasFailed = true
            ruleset.forgetInstalled()
        } else {
            hasFailed = false
            guard PacketFilter.letLoopbackPass(true) else {
                return fallBackToProxy("cannot set '\(PacketFilter.setting)'")
            }
            if !hasLogged { log.info("kernel routes are enabled") }
            hasLogged = true
        }
        push()
    }

    private func flushStaleFlows() {
        for place in ruleset.takeGone() {
            guard let address = SocketAddress(literal: place.address, port: place.port) else {
                continue
            }
            filter.forget(address)
        }
    }

    private func fallBackToProxy(_ why: String) {
        log.warning("cannot use kernel routes: \(why); proxying all routes instead")
        removeRules()
    }

    private func removeRules() {
        state = .over
        filter.end(
            KernelRouteRules.removal, isOpener: ruleset.ownsRouteLocalnet,
            or: KernelRouteRules.ownershipTest)
    }

    /// On a restart the rules stay in place, so that established connections survive.
    func close(isRestart comesBack: Bool) {
        if !comesBack { removeRules() }
        state = .over
    }
}
