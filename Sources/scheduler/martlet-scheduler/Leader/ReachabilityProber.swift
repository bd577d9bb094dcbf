import Base
import Client
import EventLoop
import Placement
import Scheduling
import Wire

/// Checks whether another machine responds on its scheduler port, or accepts a connection on any
/// port, on behalf of the leader.
final class ReachabilityProber {
    private let client: Client
    private var connections: [MachineConnection] = []
    /// The connections to machines that probe for this one.
    private var relayed: [MachineConnection] = []
    private var connecting = 0

    private static let connectTimeout = Instant.Span.seconds(3)
    private static let relayTimeout = Instant.Span.seconds(5)
    /// The maximum number of concurrent probes.
    private static let maximumProbes = 128

    init(_ client: Client) { self.client = client }

    var hasCapacity: Bool { connections.count + connecting < ReachabilityProber.maximumProbes }

    func probe(_ request: MachineReachRequest, at address: Address, then: @escaping (Bool) -> Void)
    {
        guard !request.connectOnly else { return connect(to: address, then: then) }
        let line = client.machine(at: address)
        connections.append(line)
        line.status(within: ReachabilityProber.timeout) { [weak self] outcome in
            line.close()
            self?.connections.removeAll { $0 === line }
            then((try? outcome.get())?.machine == request.machine)
        }
    }

    private func connect(to address: Address, then: @escaping (Bool) -> Void) {
        connecting += 1
        Connect.start(on: client.loop, to: address, limit: ReachabilityProber.connectTimeout) {
            [weak self] result in
            self?.connecting -= 1
            let stream = try? result.get()
            stream?.close()
            then(stream != nil)
        }
    }

    /// Makes the probe, or has the probe's machine make it. `then` receives nil if that failed.
    func perform(_ request: Dispatcher.Probe, then: @escaping (Bool?) -> Void) {
        let message = MachineReachRequest(address: request.address, machine: request.machine)
        perform(message, via: request.via, then: then)
    }

    /// `via` is the scheduler that makes the probe, unless this one does.
    func perform(_ message: MachineReachRequest, via: String?, then: @escaping (Bool?) -> Void) {
        guard let via = via.flatMap({ try? Address($0) }) else {
            guard let address = try? Address(message.address), hasCapacity else { return then(nil) }
            return probe(message, at: address, then: then)
        }
        let line = client.machine(at: via)
        relayed.append(line)
        let limit =
            message.connectOnly ? ReachabilityProber.relayTimeout : Placement::Limits.testimony
        line.reach(message, within: limit) { [weak self] outcome in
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
