import Base
import Client
import EventLoop
import Placement
import Scheduling
import Wire

/// Checks whether another machine responds on its scheduler port, on behalf of the leader.
final class ReachabilityProber {
    private let client: Client
    private var connections: [MachineConnection] = []
    /// The connections to machines that probe for this one.
    private var relayed: [MachineConnection] = []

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

    /// Makes the probe, or has the probe's machine make it. `then` receives nil if that failed.
    func perform(_ request: Dispatcher.Probe, then: @escaping (Bool?) -> Void) {
        guard let via = request.via.flatMap({ try? Address($0) }) else {
            guard let address = try? Address(request.address), hasCapacity else { return then(nil) }
            return probe(request.machine, at: address, then: then)
        }
        let line = client.machine(at: via)
        relayed.append(line)
        let message = MachineReachRequest(address: request.address, machine: request.machine)
        line.reach(message, within: Placement::Limits.testimony) { [weak self] outcome in
            line.close()
            self?.relayed.removeAll { $0 === line }
            then((try? outcome.get())?.reached)
        }
    }

    /// Shorter than the leader's timeout, so that a failed probe is still reported in time.
    private static let timeout = Instant.Span(
        nanoseconds: Placement::Limits.testimony.nanoseconds / 4 * 3)

    func close() {
        for line in connections + relayed { line.close() }
        relayed = []
        connections = []
    }
}
