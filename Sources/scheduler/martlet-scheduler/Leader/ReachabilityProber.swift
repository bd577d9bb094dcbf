import Base
import Client
import EventLoop
import Placement
import Wire

/// Checks whether another machine responds on its scheduler port, on behalf of the leader.
final class ReachabilityProber {
    private let client: Client
    private var connections: [MachineConnection] = []

    /// The maximum number of concurrent probes.
    private static let maximumProbes = 128

    init(_ client: Client) { self.client = client }

    var hasCapacity: Bool { connections.count < ReachabilityProber.maximumProbes }

    func probe(_ machine: String, at address: Address, then: @escaping (Bool) -> Void) {
        let line = client.machine(at: address)
        connections.append(line)
        line.status(within: ReachabilityProber.timeout) { [weak self] outcome in
            line.close()
            self?.connections.removeAll { $0 === line }
            then((try? outcome.get())?.machine == machine)
        }
    }

    /// Shorter than the leader's timeout, so that a failed probe is still reported in time.
    private static let timeout = Instant.Span(
        nanoseconds: Placement::Limits.testimony.nanoseconds / 4 * 3)

    func close() {
        for line in connections { line.close() }
        connections = []
    }
}
