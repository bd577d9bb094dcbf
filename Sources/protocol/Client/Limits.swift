package import Base

/// The limits of this target.
package enum Limits {
    /// Endpoints of one client. More are refused when the client is made.
    package static let endpoints = 64
    /// Calls that wait for an answer, a connection or their next try. More are refused at once with
    /// `ClientFailure.tooManyCalls`.
    package static let calls = 16_384
    /// How long a call may take in all, unless it says otherwise.
    package static let timeout = Instant.Span.seconds(5)
    /// How long one try of a call that may be repeated waits before another member is asked.
    package static let attempt = Instant.Span.seconds(2)
    /// How long connecting to one endpoint may take, and how long a call then waits for the handshake
    /// before another member is asked.
    package static let connect = Instant.Span.seconds(2)
    /// The first pause after an endpoint failed, and the longest. Each failure doubles it; of the
    /// pause the second half is left to chance.
    package static let shortestPause = Instant.Span.milliseconds(20)
    package static let longestPause = Instant.Span.seconds(2)
    /// The longest for an endpoint on this machine: asking there costs next to nothing.
    package static let longestPauseNearby = Instant.Span.milliseconds(100)
    /// A hint "ask again in so many milliseconds" is believed up to this.
    package static let longestHint = Instant.Span.seconds(2)
    /// How often all endpoints are tried before they are called unreachable, unless told otherwise.
    package static let rounds = 3
    /// How long a session for writes outlives its last use, in seconds.
    package static let sessionSeconds: Int64 = 60
    /// How often one call follows word of another leader before it pauses.
    package static let hops = 3
    /// Before a watch that a member ended is begun again.
    package static let rewatch = Instant.Span.milliseconds(100)
    /// Before a replica reads all again that it could not follow.
    package static let reread = Instant.Span.milliseconds(250)
    /// How often a local member that has failed is tried again while another is in use.
    static let localProbe = Instant.Span.seconds(1)
    /// The longest pause between attempts to use the local member's TCP address.
    static let longestLocalProbe = Instant.Span.seconds(60)
    /// How often a member is asked whether it has a leader while only streams are open on it.
    static let idleLeaderCheck = Instant.Span.seconds(5)
    /// That check is left out for a member that has shown within this time that it has a leader.
    static let recentLeader = Instant.Span.seconds(4)
    /// How long the other members have to report a leader before the client stays where it is.
    static let leaderSearch = Instant.Span.milliseconds(1_500)
    /// Own records that go out in one transaction.
    static let records = 100
    /// Seconds for which the records of a program that is gone stay, unless it says otherwise.
    package static let recordLife: Int64 = 10
    /// Before the store is told again what it could not be told.
    static let recordRest = Instant.Span.milliseconds(500)
    /// How long a worker waits for a permission before it reports the refusal, and how often it tries.
    static let grantWait = Instant.Span.seconds(10)
    static let grantPoll = Instant.Span.milliseconds(50)
    /// Seconds for which a worker's request for a single call stays in the store.
    static let requestLife: Int64 = 20
    /// Bytes of what is typed that are under way to a command on a machine.
    static let typed = 2 * 1024 * 1024
}
