package import NetworkModel

/// Decides which peers to ping through their tunnels, and what their silence means. A peer's kernel
/// answers, so its daemons need not run.
package struct PeerMonitor: Equatable, Sendable {
    package struct Probe: Hashable, Sendable {
        package var address: IPv4Address
        /// It fills the tunnel's MTU.
        package var isLarge: Bool

        package init(_ address: IPv4Address, isLarge: Bool) {
            (self.address, self.isLarge) = (address, isLarge)
        }
    }

    /// Consecutive rounds without any answer, and with only the small one.
    private struct Misses: Equatable {
        var all = 0
        var large = 0
    }

    private var misses: [String: Misses] = [:]
    private var asked: [WireGuardLink.Peer] = []
    private var next = 0
    /// Both are in the order of the names.
    package private(set) var unreachable: [String] = []
    package private(set) var dropsLargePackets: [String] = []

    /// The cost of an idle machine does not grow with the cluster; the time to notice a fault does.
    private static let peersPerRound = 4
    private static let threshold = 3

    package init() {}

    /// Judges the last round by its answers, and returns the probes of the next.
    package mutating func round(_ peers: [WireGuardLink.Peer], answers: Set<Probe>) -> [Probe] {
        for peer in asked { judge(peer, answers) }
        let isFirst = asked.isEmpty
        let suspects = misses.isEmpty ? [] : peers.filter { misses[$0.name] != nil }
        misses = Dictionary(uniqueKeysWithValues: suspects.map { ($0.name, misses[$0.name]!) })
        unreachable = suspects.map(\.name).filter { misses[$0]!.all >= PeerMonitor.threshold }
        dropsLargePackets = suspects.map(\.name).filter {
            misses[$0]!.large >= PeerMonitor.threshold
        }
        // After a reboot, each peer keeps sending with its old session until it hears from this machine.
        let count = isFirst ? peers.count : min(peers.count, PeerMonitor.peersPerRound)
        let others = (0..<count).map { peers[(next + $0) % peers.count] }
        next = (next + count) % max(1, peers.count)
        asked = suspects + others.filter { misses[$0.name] == nil }
        return suspects.map { Probe($0.subnet.gateway, isLarge: false) }
            + asked.map { Probe($0.subnet.gateway, isLarge: true) }
    }

    private mutating func judge(_ peer: WireGuardLink.Peer, _ answers: Set<Probe>) {
        let old = misses[peer.name] ?? Misses()
        if answers.contains(Probe(peer.subnet.gateway, isLarge: true)) {
            misses[peer.name] = nil
        } else if answers.contains(Probe(peer.subnet.gateway, isLarge: false)) {
            misses[peer.name] = Misses(all: 0, large: old.large + 1)
        } else {
            misses[peer.name] = Misses(all: old.all + 1, large: 0)
        }
    }
}
