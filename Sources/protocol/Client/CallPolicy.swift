package import Base

/// The timeouts and retry limits of a call.
package struct CallPolicy: Equatable, Sendable {
    /// The overall timeout; nil for none.
    package var timeout: Instant.Span?
    /// The timeout of one attempt of a repeatable call, after which another member is tried.
    package var attempt: Instant.Span
    /// How often each endpoint is tried before the call fails as unreachable; nil to retry until
    /// the timeout.
    package var rounds: Int?
    /// The call is idempotent, so it may be retried even if its outcome is unknown.
    package var mayRepeat: Bool

    package init(
        timeout: Instant.Span? = Limits.timeout, attempt: Instant.Span = Limits.attempt,
        rounds: Int? = Limits.rounds, mayRepeat: Bool = false
    ) {
        self.attempt = attempt
        self.timeout = timeout
        self.rounds = rounds
        self.mayRepeat = mayRepeat
    }
}
