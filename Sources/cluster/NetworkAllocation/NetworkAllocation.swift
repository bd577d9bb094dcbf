/// Allocates the range, the machines' subnets and the services' addresses. The leading scheduler runs
/// it, because that follows all units and machines already, also where the network is off.
///
/// - `NetworkAllocator` compares the stored plan with the one that the records call for.
/// - `PeerAllocation` and `ServiceAllocation` compute its two parts.
///
/// Invariants:
/// - No two machines have one subnet or one key, and the machine that has it keeps it.
/// - A subnet or address changes only if the range no longer contains it.
/// - Every transaction is conditional on the plan that it was computed from.
///
/// Imports: `ClusterModel`, `NetworkModel`, `Projects`, `ServiceRegistration`, `Wire`, `Base`. Never: the
/// store, clocks.
package import Base
package import ClusterModel
internal import NetworkModel
package import Wire

package struct NetworkAllocator: Sendable {
    private var services = ServiceAllocation()

    /// The store takes 1.5 MiB at once, and a route has at most 1 KiB.
    private static let batch = 1_000

    package init() {}

    /// The next write; nil if the stored plan is right.
    package mutating func transaction(for view: ClusterView, at now: Instant) -> TxnRequest? {
        let old = view.network
        let allocation = PeerAllocation(view)
        let records = services.records(view, range: allocation.range, at: now)
        let changes =
            NetworkAllocator.changes(old.peers, allocation.peers, NetworkPlan.key(ofPeer:))
            + NetworkAllocator.changes(old.services, records, NetworkPlan.key(of:))
            + NetworkAllocator.changes(
                old.exposures, allocation.exposures, NetworkPlan.key(ofExposure:))
            + NetworkAllocator.isolations(view)
        guard !changes.isEmpty || allocation.range != old.range else { return nil }
        let key = SystemKeys.networkHead
        let head = NetworkHead(
            range: allocation.range?.description ?? "", generation: (old.head?.generation ?? 0) &+ 1
        )
        return TxnRequest(
            compare: [Compare(target: .mod, key: key, number: view.networkRevision)],
            success: Array(changes.prefix(NetworkAllocator.batch))
                + [Operation(operation: .put(PutRequest(key: key, value: head.encoded)))])
    }

    /// Whether a change of this key can change the plan.
    package static func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        switch RecordKind(key: key) {
        case .units, .network, .confinements: true
        case .projects: view.network.range != nil
        case .services, .machines, .nodes: !view.networkStatuses.isEmpty
        default: false
        }
    }

    /// Only this release's `up` records a project's source, and it has listed what isolation cuts. The
    /// deployment ends first, because it may add the networks that keep a connection.
    private static func isolations(_ view: ClusterView) -> [Operation] {
        let key = { (project: String) in SystemKeys.isolatedProjects + project.utf8 }
        let due = view.projects.filter {
            $0.value.source != nil && $0.value.phase == .deployed
                && view.network.wouldIsolate($0.key)
        }
        let gone = view.network.isolatedProjects.filter { view.projects[$0] == nil }
        return due.keys.sorted().map { .put(key($0), []) } + gone.sorted().map { .delete(key($0)) }
    }

    /// Deletions come first, so that no batch leaves an address in two records.
    private static func changes<Name: Hashable & Comparable, Record: WireMessage & Equatable>(
        _ old: [Name: Record], _ new: [Name: Record], _ key: (Name) -> [UInt8]
    ) -> [Operation] {
        let deletions = old.keys.filter { new[$0] == nil }.sorted().map {
            Operation(operation: .deleteRange(DeleteRangeRequest(key: key($0))))
        }
        return deletions
            + new.keys.filter { new[$0] != old[$0] }.sorted().map {
                Operation(operation: .put(PutRequest(key: key($0), value: new[$0]!.encoded)))
            }
    }
}
