/// Which machines run the store, as a cluster grows and shrinks.
///
/// - `Membership` says how many members a cluster should have, and which workers become one.
/// - `Retirement` orders the steps by which a machine leaves with its data and its membership.
/// - `PlannedChanges` names the reboots and rollouts that it waits for.
/// - `Settling` says when the cluster is healthy again.
/// - `EndpointList` keeps the addresses in an operator's config file current.
///
/// Invariants:
/// - Each step follows from the cluster's records, so an interrupted command continues where it was.
/// - A machine stops only when no volume, pushed image or quorum depends on it.
///
/// Imports: `ClusterModel`, `VolumeControl`, `Volumes`, `ImageCatalog`, `Placement`, `Records`,
/// `Problems`, `NetworkModel`, `UnitFiles`, `Wire`, `Base`. Never: the store, files, clocks.
package import ClusterModel
internal import NetworkModel
package import Wire

package struct Membership {
    /// The members that stay.
    package let members: [MemberInfo]
    /// The workers that could be members, in the order of their names.
    private let candidates: [String]
    private let largest: Int

    /// An even number tolerates no more failures than the odd one below it.
    package static func wanted(among machines: Int) -> Int {
        machines >= 5 ? 5 : machines >= 3 ? 3 : 1
    }

    /// While a machine is `leaving`, the number of members does not grow.
    package init(_ view: ClusterView, members all: [MemberInfo], leaving: String? = nil) {
        let voters = all.filter { !$0.standing }
        members = voters.filter { $0.name != leaving }
        largest = leaving == nil ? .max : voters.count
        candidates = view.machines.keys.sorted().filter { name in
            name != leaving && !all.contains { $0.name == name } && !view.network.isBehindNAT(name)
                && view.marks[name]?.draining != true
        }
    }

    /// How many of the new machines join as members, and which workers are promoted after that.
    package func changes(adding new: Int = 0) -> (members: Int, promotions: [String]) {
        let wanted = min(Membership.wanted(among: members.count + candidates.count + new), largest)
        let missing = max(0, wanted - members.count)
        return (min(new, missing), Array(candidates.prefix(max(0, missing - new))))
    }
}
