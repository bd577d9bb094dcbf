package import ClusterModel
internal import Problems
internal import UnitFiles
package import Wire

/// A replica in the terms of `docker compose ps`.
package struct ServiceContainer: Equatable {
    package enum State: String, CaseIterable, Sendable { case running, restarting, created, exited }

    package let service: String
    package let unit: String
    package let state: State
    /// "healthy", "unhealthy" or "starting"; empty unless it runs.
    package var health = ""
    package var exitCode: Int32 = 0
}

extension ClusterView {
    /// A service that is on no machine has one entry.
    package func containers(of service: ProjectService) -> [ServiceContainer] {
        let conditions = UnitConditions(self)
        let units = UnitName(exactly: service.unit).map(placedUnits) ?? []
        let placed = units.sorted().flatMap { unit in
            currentLocations(unit).map { place -> ServiceContainer in
                let condition = conditions.condition(of: unit, place)
                let (state, health) = ClusterView.dockerState(condition)
                let isRunningJob = place.report?.sub == "start" && jobs[service.unit]?.ended == 0
                return ServiceContainer(
                    service: service.name, unit: unit, state: isRunningJob ? .running : state,
                    health: health, exitCode: place.report?.exitCode ?? 0)
            }
        }
        guard placed.isEmpty else { return placed }
        let isDue =
            desiredStates[service.unit]?.target == .launched && jobState(of: service.unit) == nil
        return [
            ServiceContainer(
                service: service.name, unit: service.unit, state: isDue ? .created : .exited,
                exitCode: jobResults(of: service.unit).first?.exitCode ?? 0)
        ]
    }

    private static func dockerState(_ condition: UnitCondition) -> (ServiceContainer.State, String)
    {
        switch condition {
        case .healthy: (.running, "healthy")
        case .unhealthy: (.running, "unhealthy")
        case .unchecked: (.running, "starting")
        case .crashLoop, .failed: (.restarting, "")
        case .pulling, .starting, .unknown: (.created, "")
        case .exited, .stopped: (.exited, "")
        }
    }
}
