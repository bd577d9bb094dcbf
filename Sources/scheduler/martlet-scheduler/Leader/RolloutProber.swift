import Client
import ClusterModel
import EventLoop
import RolloutEngine
import Wire

/// Opens new connections to the machines that try a cloud-config, for `RolloutDriver`.
final class RolloutProber {
    /// The addresses that failed in the last round of each probe.
    private(set) var results: [RolloutProbe: [String]] = [:]
    private var running: Set<RolloutProbe> = []
    private let prober: ReachabilityProber
    private let machine: String

    init(_ client: Client, machine: String) {
        (prober, self.machine) = (ReachabilityProber(client), machine)
    }

    /// Begins another round of each of these probes, and forgets all others.
    func run(_ probes: [RolloutProbe], in cluster: ClusterView) {
        results = results.filter { probes.contains($0.key) }
        for probe in probes where running.insert(probe).inserted {
            // A machine's connections to itself do not pass its firewall. One that is alone has no peer.
            let peers = cluster.machines.filter { name, record in
                name != machine && record.runsRollouts && RolloutProber.isPublic(record.listen)
            }
            let via = probe.machine == machine ? peers.values.randomElement()?.listen : nil
            let isAlone = probe.machine == machine && via == nil
            run(probe, to: isAlone ? [] : probe.addresses.filter(RolloutProber.isPublic), via: via)
        }
    }

    private static func isPublic(_ address: String) -> Bool {
        guard let address = try? Address(address), case .host = address else { return false }
        return !address.isLoopback
    }

    private func run(_ probe: RolloutProbe, to addresses: [String], via: String?) {
        var answers: [String: Bool?] = [:]
        let finish = { [weak self] in
            guard answers.count == addresses.count else { return }
            self?.running.remove(probe)
            guard !answers.values.contains(nil) else { return }
            self?.results[probe] = addresses.filter { answers[$0] == false }
        }
        if addresses.isEmpty { finish() }
        for address in addresses {
            prober.perform(MachineReachRequest(address: address, connectOnly: true), via: via) {
                answers.updateValue($0, forKey: address)
                finish()
            }
        }
    }

    func close() { prober.close() }
}
