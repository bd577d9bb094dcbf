internal import Base

/// The intervals and timeouts of the leader's loop.
enum Limits {
    /// A pass follows its cause after this long, so that the changes of one transaction arrive first.
    static let wakeDelay = Instant.Span.milliseconds(20)
    /// The longest time between two passes of a controller.
    static let review = Instant.Span.seconds(60)
    /// A controller rests for this many times the duration of its last pass, so that it takes a tenth
    /// of the time in a large cluster. The limit is for a process that was frozen during a pass.
    static let restFactor: UInt64 = 10
    static let longestRest = Instant.Span.seconds(10)

    static let callTimeout = Instant.Span.seconds(10)
    /// The pause after a failed comparison, unless the records change, and that after an error.
    static let conflictPause = Instant.Span.milliseconds(250)
    static let errorPause = Instant.Span.seconds(1)
    /// The pause between two surveys of the store's members. The second is for a scheduler that does
    /// not lead, while the store has a leader.
    static let survey = Instant.Span.seconds(2)
    static let standbySurvey = Instant.Span.seconds(5)

    /// The time between the passes of each controller while it has work.
    static let projects = Instant.Span.milliseconds(50)
    /// The same for the upkeep of other projects during a deployment.
    static let projectUpkeep = Instant.Span.seconds(5)
    static let rollouts = Instant.Span.milliseconds(250)
    static let volumes = Instant.Span.seconds(1)
    static let images = Instant.Span.seconds(1)
    static let timeline = Instant.Span.milliseconds(250)
    static let notifications = Instant.Span.seconds(1)
    /// The clock of a rollout counts seconds, so only a changed record calls for an earlier pass.
    static let rolloutReview = Instant.Span.seconds(1)
}
