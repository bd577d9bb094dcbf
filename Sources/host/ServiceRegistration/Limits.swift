package import Base

/// The defaults and limits of service registration.
package enum Limits {
    /// The defaults for the time between two probes, and for the time that one may take.
    package static let interval = Instant.Span.seconds(5)
    package static let timeout = Instant.Span.seconds(2)
    package static let shortestInterval = Instant.Span.milliseconds(100)
    package static let longestTime = Instant.Span.seconds(24 * 3_600)
    /// Half of the first pause between the probes of a starting instance. It doubles with each probe.
    package static let firstPause = Instant.Span.milliseconds(25)
    /// The longest time until every machine knows that an instance is draining, and sends it no
    /// new connections.
    package static let drainPropagation = Instant.Span.milliseconds(500)
    /// The time between two readings of a container's health, once it has started and while it starts.
    static let containerIntervals = (Instant.Span.seconds(1), Instant.Span.milliseconds(100))
    /// The default for how long connections may take to drain.
    package static let drain = Instant.Span.seconds(10)
    /// The bytes of a unit file or a drop-in. A larger one registers no services.
    package static let fileSize = 1 << 20
    /// The `[X-Service…]` sections of one unit.
    package static let servicesPerUnit = 32
    /// The errors that are reported for one unit.
    static let faults = 100
    /// The bytes of a service's name, which must be a DNS label.
    package static let name = 63
    package static let tags = 32
    package static let labels = 64
    package static let value = 1_024
    /// The lines of a secret with a domain's passwords, and the bytes of one.
    static let logins = 1_000
    static let login = 512
}
