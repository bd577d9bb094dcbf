import Base
import Client
import EventLoop
import Tunnels
import Wire

/// Reads the `TunnelTargets` when a tunnel is requested. The reads need no quorum, and the last list
/// applies while the store does not respond.
final class TunnelDirectory {
    private let client: Client
    private var targets = TunnelTargets()
    private var expiry = Instant.zero
    private var waiting: [(address: Address, then: (String?) -> Void)] = []

    init(_ client: Client) { self.client = client }

    /// `then` gets the reason for a refusal, or nil if the address is a target.
    func check(_ address: Address, then: @escaping (String?) -> Void) {
        if client.loop.now < expiry, targets.contains(address) { return then(nil) }
        waiting.append((address, then))
        if waiting.count == 1 { read() }
    }

    private func read() {
        let policy = CallPolicy(timeout: Tunnels::Limits.targetsTimeout)
        var found = TunnelTargets()
        var failure: ClientFailure?
        var open = TunnelTargets.prefixes.count + 1
        let completed = { (outcome: Result<Void, ClientFailure>) in
            if case .failure(let cause) = outcome { failure = cause }
            open -= 1
            if open == 0 { self.finish(found, failure) }
        }
        client.members(policy) { outcome in
            completed(outcome.map { for member in $0.members { found.add(member) } })
        }
        for prefix in TunnelTargets.prefixes {
            let request = RangeRequest(
                key: prefix, rangeEnd: SystemKeys.end(of: prefix), serializable: true)
            client.scan(
                request, policy, onPart: { for pair in $0.kvs { found.add(pair) } },
                then: { completed($0.map { _ in }) })
        }
    }

    private func finish(_ found: TunnelTargets, _ failure: ClientFailure?) {
        if failure == nil { targets = found }
        expiry = client.loop.now + Tunnels::Limits.targetsLife
        for (address, then) in exchange(&waiting, with: []) {
            let refusal =
                failure.map { "cannot read the list of machines: \($0.message)" }
                ?? "\(address) is not a port of Martlet on a machine of this cluster"
            then(targets.contains(address) || found.contains(address) ? nil : refusal)
        }
    }
}
