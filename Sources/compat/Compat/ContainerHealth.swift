package import Base

/// A container's own health check, with Docker's rules for its verdict, and when to run it next.
///
/// podman runs the check only once in an interval, which is 30 seconds by default. Here it runs more
/// often until it first passes, so that nothing waits for a container that is ready.
package struct ContainerHealth: Equatable, Sendable {
    package let command: [String]
    package let timeout: Instant.Span
    package private(set) var isHealthy = false
    private let interval: Instant.Span
    private let startPeriod: Instant.Span
    private let retries: Int64
    private var hasPassed = false
    private var failures: Int64 = 0

    private static let defaultTime = Instant.Span.seconds(30)
    private static let startPause = Instant.Span.milliseconds(500)
    /// Most containers are ready within their first seconds.
    private static let early = (
        age: Instant.Span.seconds(10), pause: Instant.Span.milliseconds(100)
    )
    /// For how long after its start period a container that has not passed is still checked often.
    private static let startAllowance = Instant.Span.seconds(300)

    /// From `Config.Healthcheck` of `podman inspect`. Nil if the container has no check.
    package init?(_ config: JSON?) {
        let test = config?["Test"]?.items?.compactMap(\.text) ?? []
        guard let kind = test.first, kind.uppercased() != "NONE" else { return nil }
        command =
            switch kind {
            case "CMD": Array(test.dropFirst())
            case "CMD-SHELL": ["/bin/sh", "-c", test.dropFirst().joined(separator: " ")]
            default: test
            }
        let positive = { (name: String) in config?[name]?.integer.flatMap { $0 > 0 ? $0 : nil } }
        let span = { (name: String) in positive(name).map { Instant.Span(nanoseconds: UInt64($0)) }
        }
        timeout = span("Timeout") ?? ContainerHealth.defaultTime
        interval = span("Interval") ?? ContainerHealth.defaultTime
        startPeriod = span("StartPeriod") ?? .seconds(0)
        retries = positive("Retries") ?? 3
    }

    /// Counts one result, and returns the pause before the next check.
    /// - Parameters:
    ///   - took: how long the check ran. A starting container spends at most half its time on checks.
    ///   - age: the time since the container started.
    package mutating func record(success: Bool, took: Instant.Span, age: Instant.Span)
        -> Instant.Span
    {
        failures = success ? 0 : failures + 1
        hasPassed = hasPassed || success
        isHealthy = success || isHealthy && failures < retries
        let end = startPeriod.nanoseconds + ContainerHealth.startAllowance.nanoseconds
        guard !hasPassed, age.nanoseconds < end else { return interval }
        let pause = age < Self.early.age ? Self.early.pause : Self.startPause
        return min(interval, max(pause, took))
    }
}
