extension Timeline {
    private struct Deployment {
        /// The names of its units, up to "@" or the suffix.
        var services: Set<Substring>
        /// In milliseconds since 1970.
        var until: Int64
        var hasEnded = false
        /// The services whose first failure has been shown.
        var failed: Set<Substring> = []
    }

    /// Old containers stop for so many milliseconds after a deployment. One whose end was not recorded
    /// hides nothing after the longer time.
    private static let (aftermath, longestDeployment): (Int64, Int64) = (60_000, 3_600_000)

    /// Leaves out what deployments do to their units. A service's first failure stays, as do the moves of
    /// its data. The events must be in the order of their times.
    package static func withoutSteps(_ events: [TimelineEvent]) -> [TimelineEvent] {
        var deployments: [Substring: Deployment] = [:]
        return events.filter { event in
            let services = event.units.map { $0.prefix { $0 != "@" && $0 != "." } }
            if let stage = event.stage {
                let earlier = deployments[event.project[...]].flatMap {
                    $0.until > event.time ? $0 : nil
                }
                deployments[event.project[...]] = Deployment(
                    services: Set(services).union(earlier?.services ?? []),
                    until: event.time + (stage == .ended ? aftermath : longestDeployment),
                    hasEnded: stage == .ended, failed: stage == .began ? [] : earlier?.failed ?? [])
                return true
            }
            guard let service = services.first,
                case let project = service.prefix(while: { $0 != ":" }),
                let deployment = deployments[project], event.time < deployment.until,
                deployment.services.contains(service)
            else { return true }
            guard event.kind != .request, !event.text.hasPrefix(TimelineRecorder.move) else {
                if event.project.isEmpty, deployment.hasEnded { deployments[project] = nil }
                return true
            }
            guard event.isWarning else { return false }
            if deployment.hasEnded { deployments[project]?.services.remove(service) }
            guard !deployment.hasEnded, event.kind == .health else {
                return deployment.hasEnded || !event.text.hasPrefix("is pending")
            }
            return deployments[project]?.failed.insert(service).inserted == true
        }
    }

    /// The events of a project and of its namespace's units.
    package static func select(_ events: [TimelineEvent], project: String) -> [TimelineEvent] {
        events.filter { $0.project == project || $0.units.contains { $0.hasPrefix(project + ":") } }
    }
}
