internal import Base
internal import ClusterModel
internal import NetworkModel
internal import RolloutEngine
internal import Wire

/// Has new connections opened to the machines that try a cloud-config, round after round.
struct RolloutProber {
    private let machine: String
    /// The addresses that failed in the last round of each probe.
    private var results: [RolloutProbe: [String]] = [:]
    private var running: [RolloutProbe] = []
    /// The rounds to this machine, which its peers make in turn.
    private var ownRounds = 0

    init(machine: String) { self.machine = machine }

    /// Continues these probes, forgets all others, and returns the results so far.
    mutating func run(_ probes: [RolloutProbe], _ pass: inout Pass) -> [RolloutProbe: [String]] {
        results = results.filter { probes.contains($0.key) }
        // A new probe skips a pass, which drops the answers to an earlier one with its addresses.
        for probe in exchange(&running, with: probes) where probes.contains(probe) {
            run(probe, &pass)
        }
        return results
    }

    private mutating func run(_ probe: RolloutProbe, _ pass: inout Pass) {
        // A machine's connections to itself do not pass its firewall. One that is alone has no peer.
        let isOwn = probe.machine == machine
        let via = isOwn ? peer(in: pass.view) : nil
        let addresses = isOwn && via == nil ? [] : probe.addresses.filter(RolloutProber.isPublic)
        let queries = addresses.map { Query.connect(address: $0, via: via) }
        guard let answers = pass.queries.take(queries) else { return }
        if isOwn { ownRounds += 1 }
        guard !answers.contains(.reached(nil)) else { return }
        results[probe] = zip(addresses, answers).filter { $1 == .reached(false) }.map(\.0)
    }

    private func peer(in cluster: ClusterView) -> String? {
        let peers = cluster.machines.filter {
            $0 != machine && $1.runsRollouts && !cluster.network.isBehindNAT($0)
        }
        .map(\.value.listen).filter(RolloutProber.isPublic).sorted()
        return peers.isEmpty ? nil : peers[ownRounds % peers.count]
    }

    /// Whether it is a host and a port that other machines can reach.
    private static func isPublic(_ address: String) -> Bool {
        address.contains(":")
            && !["unix:", "/", ":", "localhost:", "127.", "[::1]:"].contains(
                where: address.hasPrefix)
    }
}
