package import ClusterModel
internal import NetworkModel
package import Problems
internal import Wire

/// Says when a cluster has taken in a change of its machines.
package struct Settling {
    private let machines: [String]
    private let members: [String]
    private let behindNAT: [String]
    private let earlier: Set<String>?

    /// A worker's firewall opens it a moment after the promotion.
    private static let clientPort = "2390/tcp"

    /// `earlier` are the problems from before the change, which it need not solve; nil for any.
    package init(machines: [String], members: [String], behindNAT: [String], earlier: [Problem]?) {
        self.behindNAT = behindNAT
        (self.machines, self.members, self.earlier) = (
            machines, members, earlier.map { Set($0.map(\.id)) }
        )
    }

    /// What is still awaited; nil if nothing is. `problems` include those that may pass.
    package func obstacle(in view: ClusterView, problems: [Problem]) -> String? {
        guard let store = view.store, store.leading != nil else { return "the store has no leader" }
        for name in members
        where store.members.first(where: { $0.name == name })?.isLearner != false {
            return "'\(name)' does not vote in the store"
        }
        for name in members {
            let network = view.networkStatuses[name]
            let isOpen = network?.openPorts.contains { $0.ports == Settling.clientPort } == true
            guard store.members.first(where: { $0.name == name })?.status != nil,
                isOpen || network?.hasFirewall != true
            else { return "'\(name)' does not serve the store's clients" }
        }
        for name in machines {
            guard let record = view.machines[name] else { return "'\(name)' is not online" }
            let wantsNetwork =
                record.hasNetwork || view.networkStatuses[name]?.wantsNetwork != false
            if wantsNetwork, !view.networkStatuses.isEmpty, !view.network.hasTunnels(name) {
                return "'\(name)' is not on the container network"
            }
        }
        // Until then it looks like a worker that could be a member.
        for name in behindNAT where !view.network.isBehindNAT(name) {
            return
                "the other machines do not reach '\(name)'; unless it is behind NAT, open the cluster's ports for it"
        }
        return problems.first { $0.severity == .error && earlier?.contains($0.id) == false }?
            .sentence
    }
}
