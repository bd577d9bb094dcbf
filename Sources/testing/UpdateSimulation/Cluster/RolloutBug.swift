internal import ClusterModel
internal import Wire

/// A blind spot of the rollout's decisions, which tests the simulation: it must find each.
package enum RolloutBug: String, CaseIterable, Sendable {
    /// No application is moved back onto a canary.
    case trialsNotStarted
    /// A drain takes a running successor for a healthy one.
    case successorNotChecked
    /// A member that takes no entries counts for the quorum.
    case stalledMemberCounts
    /// Waves and reboots do not look at services.
    case minimumsIgnored
    /// Every unit looks healthy to the controller.
    case problemsHidden
    /// The controller takes a restored store for the old one.
    case restoreUnnoticed

    /// What the controller sees.
    func distort(_ cluster: ClusterView) -> ClusterView {
        var view = cluster
        switch self {
        case .minimumsIgnored: view.instances = view.instances.mapValues(RolloutBug.withoutMinimum)
        case .problemsHidden:
            for (unit, places) in cluster.locations {
                for place in places where place.report != nil {
                    view.apply(.report(of: unit, on: place.machine, UnitReport(active: "active")))
                }
            }
            view.bans = [:]
            view.instances = cluster.instances.mapValues {
                Instance(
                    service: $0.service, machine: $0.machine, unit: $0.unit, condition: .healthy)
            }
        case .restoreUnnoticed: for kind in RolloutKind.allCases { view[kind]?.clusterID = 0 }
        case .trialsNotStarted, .successorNotChecked, .stalledMemberCounts: break
        }
        return view
    }

    static func withoutMinimum(_ instance: Instance) -> Instance {
        var instance = instance
        instance.minimum = 0
        return instance
    }
}
