internal import Base
internal import NetworkModel
package import Wire

/// Whether networks separate containers, and what turning that on would do.
package struct IsolationReport: Equatable, Sendable {
    package let isOn: Bool
    /// The connections of the last days that it would refuse, in order.
    package let crossings: [CrossingConnection]
    /// The machines that cannot isolate their containers.
    package let unableMachines: [String]
    /// The machines that are online, and whose rules do not follow the setting yet.
    package let lateMachines: [String]

    /// Those that are isolated although it is off.
    package let projects: [String]

    package var summary: String {
        guard !isOn, !projects.isEmpty else { return "isolation is \(isOn ? "on" : "off")" }
        return "isolation is on only for the projects \(projects.joined(separator: ", "))"
    }

    package init(_ view: ClusterView) {
        projects =
            view.network.isIsolated
            ? [] : view.network.isolatedProjects.filter(view.network.isolates).sorted()
        let (statuses, isOn) = (view.networkStatuses, view.network.isIsolated)
        let order = { (crossing: CrossingConnection) in
            "\(crossing.client) \(crossing.target) \(crossing.port)"
        }
        let all = statuses.values.flatMap(\.crossings).map { (order($0), $0) }
        self.isOn = isOn
        crossings = Dictionary(all) { first, _ in first }.sorted { $0.key < $1.key }.map(\.value)
        unableMachines = view.machineNames.filter { statuses[$0]?.canIsolate != true }
        lateMachines = view.machines.keys.sorted().filter {
            statuses[$0]?.canIsolate == true && statuses[$0]?.isolates != isOn
        }
    }

    /// Why it cannot be turned on; nil if it can.
    package var obstacle: String? {
        guard !unableMachines.isEmpty else { return nil }
        return "\(listed(machines: unableMachines)) cannot isolate containers; that needs the "
            + "container network, and the image of this release or a later one"
    }
}
