internal import Base

/// The limits and timeouts of this target.
package enum Limits {
    /// How often a change is planned before it fails because of other clients' writes.
    package static let commitAttempts = 5
    /// For each call that records a request in the timeline.
    static let recordTimeout = Instant.Span.seconds(2)
    /// For each call that writes a ticket.
    static let ticketTimeout = Instant.Span.seconds(5)
    /// The pause before a machine is asked for a unit's logs again.
    static let journalPause = Instant.Span.seconds(1)
    /// How long followed logs wait for a machine to begin, and a new line for those of other machines.
    static let journalStart = Instant.Span.seconds(2)
    static let journalWindow = Instant.Span.milliseconds(100)
    /// Bytes of a command's standard error that are kept for a message.
    package static let errorText = 2_048
    /// A machine takes a second to measure.
    static let usageTimeout = Instant.Span.seconds(8)
}
