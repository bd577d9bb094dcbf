package import Base
package import ClusterModel
package import Timeline

/// All that the dashboard shows of the cluster. Its extensions answer the API's queries.
package struct DashboardView: Sendable {
    package let cluster: ClusterView
    /// By key.
    private let events: [[UInt8]: TimelineEvent]
    let now: Instant

    /// `now` counts from 1970.
    package init(_ cluster: ClusterView, events: [[UInt8]: TimelineEvent], at now: Instant) {
        (self.cluster, self.events, self.now) = (cluster, events, now)
    }

    /// The newest first. `before` is in milliseconds since 1970. Folded events of the whole cluster or of a
    /// project have the steps of deployments only on request.
    package func timeline(
        machine: String? = nil, unit: String? = nil, project: String? = nil, before: Int64 = .max,
        limit: Int,
        isFolded: Bool = false, hasSteps: Bool = false
    ) -> JSON {
        let ordered = events.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
        var chosen = Timeline.select(ordered, machine: machine, unit: unit).filter {
            $0.time < before
        }
        if let project { chosen = Timeline.select(chosen, project: project) }
        if isFolded, !hasSteps, machine ?? unit == nil { chosen = Timeline.withoutSteps(chosen) }
        return .array(
            Timeline.entries(chosen, isFolded: isFolded).suffix(limit).reversed().map(\.json))
    }
}
