package import Base

/// The timeouts of this target.
package enum Limits {
    /// How long a member may take to answer a survey, to find its leader, or to apply an entry.
    package static let memberTimeout = Instant.Span.seconds(2)
    /// The first pause before a survey asks again. It doubles each time.
    static let surveyPause = Instant.Span.milliseconds(5)
}
