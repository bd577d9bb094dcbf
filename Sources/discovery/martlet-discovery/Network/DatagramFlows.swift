import Daemon
import EventLoop
import HostNetwork
import NetworkModel
import Proxy

/// Deletes the kernel's flows that disagree with the rules, with one sweep at a time.
final class DatagramFlows {
    private let loop: Loop
    private let log: Log
    private lazy var filter = PacketFilter(on: loop)
    private var routes: DatagramRoutes?
    private var isDue = false
    private var isSweeping = false
    private var isFailing = false

    init(on loop: Loop, _ log: Log) { (self.loop, self.log) = (loop, log) }

    /// Rules may have been missing for a moment, as they are during a container's restart.
    func invalidate() { routes = nil }

    /// Call it once the kernel has the rules.
    func follow(_ routes: DatagramRoutes) {
        guard routes != self.routes || isFailing else { return }
        (self.routes, isDue) = (routes, true)
        sweep()
    }

    private func sweep() {
        guard isDue, !isSweeping, let routes else { return }
        (isDue, isSweeping) = (false, true)
        filter.forget { destination, target, isEstablished in
            routes.isStale(
                sentTo: .init(IPv4Address(number: destination.address), destination.port),
                deliveredTo: .init(IPv4Address(number: target.address), target.port),
                isEstablished: isEstablished)
        } then: { [self] isDone in
            if !isDone, !isFailing {
                log.warning(
                    "cannot delete outdated UDP flows; check that the kernel has 'nf_conntrack_netlink'"
                )
            }
            (isSweeping, isFailing) = (false, !isDone)
            sweep()
        }
    }
}
