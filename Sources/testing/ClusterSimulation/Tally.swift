package import Base

extension ClusterSimulation {
    /// The counters of a run.
    package struct Tally: Equatable, Sendable {
        package var events: UInt64 = 0
        package var reigns = 0
        package var plans = 0
        package var assignments = 0
        package var releases = 0
        package var starts = 0
        package var stops = 0
        package var wishes = 0
        package var accidents = 0
        /// The time from the end of the faults until the cluster converged.
        package var rest = Instant.Span(nanoseconds: 0)

        package init() {}

        package static func += (left: inout Tally, right: Tally) {
            left.events += right.events
            left.rest = max(left.rest, right.rest)
            for part in [
                \Tally.reigns, \.plans, \.assignments, \.releases, \.starts, \.stops, \.wishes,
                \.accidents,
            ] {
                left[keyPath: part] += right[keyPath: part]
            }
        }
    }
}
