/// The one loop in which the leading scheduler runs its controllers.
///
/// `LeaderLoop` follows the cluster's records, wakes each controller when they change, writes what it
/// decides, and wakes it again after a failure. Every candidate runs the loop, so that a new leader
/// continues where the old one stopped. The election and the placement of units belong to `Dispatcher`.
///
/// - `LeaderController` is what a controller implements, and `Pass` is what it is given.
/// - `ControllerSlot` holds one controller with its timer, its writes and its `Queries`.
/// - Controllers/ connects the libraries that decide, such as `Projects` and `VolumeControl`.
///
/// Invariants:
/// - Every transaction compares the election key, so a deposed leader changes nothing.
/// - A controller decides only while this scheduler leads and none of its watches is interrupted.
/// - A controller has one transaction open at most, and does not wait for those of another.
/// - A write that the store refuses is among the `Refusals`, and so becomes a problem if that lasts.
/// - A failed transaction is not sent again. The controller decides again, from the newer records.
///
/// Imports: `Scheduling`, `ClusterModel`, the controllers' libraries, `Wire`, `Base`.
/// Never: sockets, files, clocks.
package import Wire

package enum ControllerKind: CaseIterable, Sendable {
    case projects, rollouts, volumes, addresses, ingress, images, imageUpdates, timeline,
        notifications

    func make(machine: String, savedWebhook: String?, secret: @escaping () -> [UInt8])
        -> any LeaderController
    {
        switch self {
        case .projects: ProjectAdapter()
        case .rollouts: RolloutAdapter(machine: machine)
        case .volumes: VolumeAdapter(secret: secret)
        case .addresses: AddressAdapter()
        case .ingress: IngressAdapter(machine: machine)
        case .images: ImageAdapter()
        case .imageUpdates: ImageUpdateAdapter(secret: secret)
        case .timeline: TimelineAdapter()
        case .notifications: NotificationAdapter(machine: machine, savedWebhook: savedWebhook)
        }
    }
}

/// One term of a leading scheduler.
package struct Leadership: Equatable, Sendable {
    /// The comparison of the election key, which holds for as long as the term lasts.
    let condition: Compare
    /// The ID of the store cluster that has elected it.
    let cluster: UInt64

    package init(condition: Compare, cluster: UInt64) {
        (self.condition, self.cluster) = (condition, cluster)
    }
}
