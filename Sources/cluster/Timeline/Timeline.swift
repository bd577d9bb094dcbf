/// The cluster's timeline: what happened to machines, units and releases, and who asked for it.
///
/// - `TimelineEvent` is one entry. It is stored as JSON under `Timeline.prefix`, in the order of the
///   store's revisions.
/// - `TimelineRecorder` turns changes of the cluster's keys into events.
/// - `ProjectNews` describes the stages of a deployment, and `Timeline.withoutSteps` hides what lies between.
/// - `TimelineBacklog` holds events until they are written.
/// - `Timeline.select` chooses the events of a machine or a unit, and `Timeline.entries` folds repeats.
///
/// Invariant: a change has the same key whoever records it, so recording it twice adds nothing.
///
/// Imports: `ClusterModel`, `Volumes`, `UnitFiles`, `Wire`, `Base`. Never: the store, clocks.
internal import Wire

package enum Timeline {
    package static let prefix = SystemKeys.key("events/")
    /// The events that are kept.
    package static let capacity = 10_000

    /// What the dashboard shows. A user must be able to read all of it.
    package static let clusterState = [
        SystemKeys.units, SystemKeys.machines, SystemKeys.machineMarks, SystemKeys.reports,
        SystemKeys.pendingReasons, SystemKeys.services, SystemKeys.updates, SystemKeys.provisioning,
        SystemKeys.key("omaha/"), prefix,
    ]

    /// The events in the order of their times. Those of a unit include its template's or its instances',
    /// and what happened to a machine while the unit was on it.
    package static func select(_ events: [TimelineEvent], machine: String?, unit: String?)
        -> [TimelineEvent]
    {
        var hosts: [String: Set<String>] = [:]
        return events.sorted { $0.time < $1.time }.filter { event in
            guard let unit else { return machine == nil || event.machine == machine }
            let isOwn = event.units.contains { isRelated($0, unit) }
            if isOwn, !event.machine.isEmpty, let name = event.units.first {
                if event.text == TimelineRecorder.removal {
                    hosts[event.machine]?.remove(name)
                } else {
                    hosts[event.machine, default: []].insert(name)
                }
            }
            let isOfHost = event.units.isEmpty && hosts[event.machine]?.isEmpty == false
            return (isOwn || isOfHost) && (machine == nil || event.machine == machine)
        }
    }

    private static func isRelated(_ first: String, _ second: String) -> Bool {
        guard first != second else { return true }
        let hasTemplate = [first, second].contains { $0.drop { $0 != "@" }.hasPrefix("@.") }
        return hasTemplate && first.prefix { $0 != "@" } == second.prefix { $0 != "@" }
    }
}

/// Where dashboards announce themselves, and where `martlet dashboard` leaves a sign-in for them.
package enum DashboardKeys {
    /// With a host name; the value is the URL.
    package static let servers = SystemKeys.key("dashboard/servers/")
    /// With the SHA-256 of the ticket; the value is the user's name.
    package static let tickets = SystemKeys.key("dashboard/tickets/")
    package static let versions = SystemKeys.key("dashboard/versions")
}
