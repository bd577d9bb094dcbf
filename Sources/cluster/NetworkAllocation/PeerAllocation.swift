internal import Base
internal import ClusterModel
internal import NetworkModel
internal import UnitFiles
internal import Wire

/// The cluster's range, and each machine's address, subnet and key.
struct PeerAllocation {
    let range: AddressRange?
    private(set) var peers: [String: NetworkPeer] = [:]
    private let view: ClusterView
    /// The machines that want the network, in order.
    private let applicants: [String]

    init(_ view: ClusterView) {
        self.view = view
        applicants = view.networkStatuses.filter(\.value.wantsNetwork).keys.sorted()
        range = PeerAllocation.range(for: applicants, view)
        guard !view.networkStatuses.isEmpty else { return }
        for name in view.machineNames + view.networkStatuses.keys.sorted() {
            let known = [
                view.machines[name]?.address, view.nodes[name]?.addresses.first,
                view.network.peers[name]?.address,
            ]
            let address = known.compactMap { $0 }.first { AddressFamily(address: $0) != nil }
            let sources = (view.networkStatuses[name]?.sources ?? []).prefix(NetworkLimits.sources)
                .filter { $0 != address && AddressFamily(address: $0) != nil }
            peers[name] = NetworkPeer(address: address ?? "", sources: sources)
        }
        guard let range else { return }
        assignSubnets(in: range)
        admitKeys()
        refuseOtherRanges(than: range)
    }

    /// Workers may read only the plan, so it has a copy of what each machine says about itself.
    var exposures: [String: HostExposure] {
        guard range != nil else { return [:] }
        return view.networkStatuses.compactMapValues(\.exposure).mapValues {
            HostExposure(
                addresses: Array($0.addresses.prefix(NetworkLimits.exposed.addresses)),
                publicPorts: Array($0.publicPorts.prefix(NetworkLimits.exposed.ports)),
                containers: Array($0.containers.prefix(NetworkLimits.dynamicHosts.count)))
        }
    }

    /// The range stays while any machine works with it and does not ask for another. While services
    /// run it only widens, because their clients keep the addresses that they have resolved.
    private static func range(for applicants: [String], _ view: ClusterView) -> AddressRange? {
        guard !applicants.isEmpty else { return nil }
        let current = view.network.range
        let wanted = { AddressRange(clusterRange: view.networkStatuses[$0]?.range ?? "") }
        let working = applicants.filter { view.networkStatuses[$0]?.subnet.isEmpty == false }
        if let current, working.contains(where: { wanted($0) ?? current == current }) {
            return current
        }
        let new = (working + applicants).lazy.compactMap(wanted).first ?? NetworkLimits.defaultRange
        guard let current, !working.isEmpty, !view.instances.isEmpty else { return new }
        return new.keepsAddresses(of: current) ? new : current
    }

    /// The refusal makes a rollout revert. The machine keeps its subnet and its tunnels.
    private mutating func refuseOtherRanges(than range: AddressRange) {
        guard !view.instances.isEmpty else { return }
        for name in applicants where peers[name]?.refusal.isEmpty == true {
            guard let wanted = AddressRange(clusterRange: view.networkStatuses[name]?.range ?? ""),
                wanted.serviceRange != range.serviceRange
            else { continue }
            peers[name]?.refusal =
                "the range \(wanted) would change the addresses of running services; keep "
                + "\(range) in 'martlet.network.range', or stop all services first"
        }
    }

    /// A machine's own word counts only for a subnet that no other machine has.
    private mutating func assignSubnets(in range: AddressRange) {
        var taken: Set<AddressRange> = []
        let allocated = peers.keys.sorted().map { ($0, view.network.peers[$0]?.subnet ?? "") }
        let remembered = applicants.map { ($0, view.networkStatuses[$0]?.subnet ?? "") }
        for (name, text) in allocated + remembered where peers[name]?.subnet.isEmpty == true {
            guard let subnet = AddressRange(text), range.hasSubnet(subnet),
                taken.insert(subnet).inserted
            else { continue }
            peers[name]?.subnet = subnet.description
        }
        var free = (0..<range.subnetCount).lazy.map(range.subnet)
            .filter { [taken] in !taken.contains($0) }.makeIterator()
        for name in applicants where peers[name]?.subnet.isEmpty == true {
            if let subnet = free.next() {
                peers[name]?.subnet = subnet.description
            } else {
                peers[name]?.refusal =
                    "the range \(range) is used up by \(counted(range.subnetCount, "machine")); "
                    + "remove one that is gone, or widen 'martlet.network.range' on all"
            }
        }
    }

    /// WireGuard would give one peer's subnet to another that has the same key.
    private mutating func admitKeys() {
        let (statuses, old) = (view.networkStatuses, view.network)
        let isHolder = { old.peers[$0]?.publicKey == statuses[$0]?.publicKey }
        var owners: [String: String] = [:]
        for name in applicants.filter(isHolder) + applicants.filter({ !isHolder($0) }) {
            guard let status = statuses[name], var peer = peers[name], !peer.subnet.isEmpty,
                NetworkPlan.isKey(status.publicKey)
            else { continue }
            defer { peers[name] = peer }
            if let owner = owners[status.publicKey] {
                peer.refusal = "its WireGuard key is that of '\(owner)'"
                continue
            }
            peer.mtu = NetworkLimits.mtu.contains(status.mtu) ? status.mtu : 0
            // A machine that has gone back to an earlier release leaves its status behind.
            let isReady = view.machines[name]?.hasNetwork ?? old.hasTunnels(name)
            guard isReady, !peer.address.isEmpty else { continue }
            (owners[status.publicKey], peer.publicKey) = (name, status.publicKey)
        }
    }
}

extension AddressRange {
    fileprivate func keepsAddresses(of old: AddressRange) -> Bool {
        serviceRange == old.serviceRange && count >= old.count
    }
}
