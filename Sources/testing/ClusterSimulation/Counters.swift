package import Base

extension ClusterSimulation {
    /// The counters of a run.
    package struct Counters: Equatable, Sendable {
        package var events: UInt64 = 0
        package var leaderTerms = 0
        package var plans = 0
        package var assignments = 0
        package var releases = 0
        package var starts = 0
        package var stops = 0
        package var userActions = 0
        package var faults = 0
        package var restores = 0
        package var busErrors = 0
        package var startsWithData = 0
        package var abandonments = 0
        package var handovers = 0
        /// The moves to a standby copy in the waves of rollouts.
        package var switches = 0
        /// The faults at a step of a move or a promotion.
        package var handoverFaults = 0
        /// The machines that were removed or reset.
        package var removals = 0
        /// The starts on a copy that lacks acknowledged writes.
        package var losses = 0
        /// The commands of `martlet health` that the operator had to run.
        package var suggestedCommands = 0
        /// The deployments and rollouts that were completed, and those of both that were rolled back.
        package var deployments = 0
        package var rollouts = 0
        package var rollbacks = 0
        /// The runs of a migration or a one-off that came to their end.
        package var endings = 0
        /// The commands of `martlet compose run` that were started.
        package var commands = 0
        /// The deployments that the leader has begun for a tag's new image.
        package var autoUpdates = 0
        /// The projects at the limits that were deployed and removed.
        package var largeProjects = 0
        /// The time from the end of the faults until the cluster converged.
        package var convergenceTime = Instant.Span(nanoseconds: 0)

        package init() {}

        package static func += (left: inout Counters, right: Counters) {
            left.events += right.events
            left.convergenceTime = max(left.convergenceTime, right.convergenceTime)
            for part in [
                \Counters.leaderTerms, \.plans, \.assignments, \.releases, \.starts, \.stops,
                \.userActions,
                \.faults, \.restores, \.busErrors, \.startsWithData, \.abandonments,
                \.handovers, \.deployments, \.rollouts, \.rollbacks, \.endings, \.commands,
                \.switches, \.handoverFaults, \.removals, \.losses, \.suggestedCommands,
                \.autoUpdates, \.largeProjects,
            ] {
                left[keyPath: part] += right[keyPath: part]
            }
        }
    }
}
