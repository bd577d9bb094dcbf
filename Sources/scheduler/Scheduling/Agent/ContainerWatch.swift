package import Base

/// Decides when a container without a check has survived its start.
///
/// systemd learns of a container's exit only after podman has cleaned up, which takes seconds on a
/// busy machine. So the machine looks for the container's processes itself. The time in which they
/// have waited for the CPU or the disk does not count.
package struct ContainerWatch: Equatable, Sendable {
    /// What the container's cgroup says.
    package struct Sample: Equatable, Sendable {
        let hasProcesses: Bool
        /// The total of its pressure files.
        let stalled: Instant.Span

        package init(hasProcesses: Bool, stalled: Instant.Span) {
            (self.hasProcesses, self.stalled) = (hasProcesses, stalled)
        }
    }

    private let began: Instant
    private let first: Sample
    /// When the next sample is needed.
    package private(set) var due: Instant

    package init(_ first: Sample, at now: Instant) {
        (began, self.first, due) = (now, first, now + Limits.containerWatch)
    }

    package mutating func passes(_ sample: Sample, at now: Instant) -> Bool {
        let stalled = max(sample.stalled, first.stalled).nanoseconds - first.stalled.nanoseconds
        let extra = min(Instant.Span(nanoseconds: stalled), Limits.containerStall)
        let end = began + Limits.containerWatch + extra
        due = max(end, now + (sample.hasProcesses ? Limits.containerSample : Limits.containerWatch))
        return sample.hasProcesses && now >= end
    }
}
