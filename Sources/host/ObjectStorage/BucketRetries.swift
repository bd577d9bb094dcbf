package import Base

/// Decides when a failed request is repeated.
///
/// A server that has not answered as a bucket may be the wrong one, and is given up within seconds.
package struct BucketRetries: Equatable, Sendable {
    private var backoff: Backoff
    private var hasServed = false
    /// Of the present request.
    private var failures: [Instant] = []

    package init(generator: SeededGenerator) {
        backoff = Backoff(
            first: Limits.firstPause, longest: Limits.longestPause, generator: generator)
    }

    package mutating func beginRequest() {
        failures = []
        backoff.reset()
    }

    /// The server has completed a request, sent a part of an object, or asked for another attempt.
    package mutating func served() { hasServed = true }

    /// The pause before the next attempt; nil if the failure counts as lasting.
    package mutating func failed(at now: Instant) -> Instant.Span? {
        failures.append(now)
        guard failures.count < Limits.attempts,
            hasServed || now.since(failures[0]) < Limits.firstContact
        else {
            // The cleanup after a failure does not wait for as long again.
            hasServed = false
            return nil
        }
        return backoff.pause()
    }
}
