internal import Base

/// How long a deployment waits. A service has the `deadline` of its `Update=` to become healthy.
enum Limits {
    /// How long a service may keep failing when it is the only one that changes.
    static let failure = Instant.Span.seconds(3)
    /// The same when others change too. Many programs exit until their database is ready.
    static let failureAmongOthers = Instant.Span.seconds(30)
    /// For an unchanged service that was failing before. It is retried at least every 30 seconds.
    static let recovery = Instant.Span.seconds(45)
    /// A service has no traffic before it is healthy, so `service_started` waits this long for that.
    static let startedDependency = Instant.Span.seconds(10)
    /// The least time that an updated instance gets to pass its container's check.
    static let shortestCheck = Instant.Span.seconds(30)
    /// Characters of a secret's name before its version.
    static let secretStem = 42
}
