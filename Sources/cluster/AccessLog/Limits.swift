package import Base

/// The limits of the access log; docs/reference/requests.md lists them.
package enum Limits {
    /// haproxy cuts a line at so many bytes. The path comes last, so only that can lose its end.
    package static let line = 4_096
    /// The bytes of a client's `Host` header that are logged.
    static let host = 255
    /// The bytes of all files of a machine, and of one file before the next is begun.
    static let space = 128 << 20
    static let file = 1 << 20
    /// A reader opens many files, so each counts as at least so many bytes.
    static let smallestFile = 32 << 10
    /// A line waits for this long at most before it is written.
    package static let flush = Instant.Span.milliseconds(50)
    /// Lost lines are reported at most this often.
    static let noticePause = Instant.Span.seconds(5)
    /// The name of a replica that has gone is kept for the requests that it still answers.
    static let formerReplica = Instant.Span.seconds(600)

    /// The upper bounds of `RequestCounts.latencies`, in milliseconds.
    static let latencyBounds = [5, 25, 100, 250, 500, 1_000, 2_500, 10_000]
    /// What counts as recent, and the steps in which that moves on.
    package static let window = Instant.Span.seconds(300)
    static let step = Instant.Span.seconds(15)
    /// The domains of one machine's metrics. A histogram of them stays below 10,000 samples.
    static let metricDomains = 1_000

    /// The requests by which a domain is judged to fail, and to work again.
    static let failureSample = 20
    static let recoverySample = 10
    /// A domain no longer fails after this long without an error.
    static let failureSilence = Instant.Span.seconds(120)
    /// A machine names so many failing domains, and changes that list at most once in a `step`.
    static let failingDomains = 100
}
