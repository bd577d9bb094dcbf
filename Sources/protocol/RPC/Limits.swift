package import Base

/// The default limits and timeouts; `Settings` can override some.
package enum Limits {
    /// Calls that are open at once on one connection. A further one is refused, OVERLOADED.
    package static let calls = 16_384
    /// Bytes of requests that are open at once on one connection. A further one is refused,
    /// OVERLOADED; one alone never is.
    package static let requestBytes = 32 << 20
    /// What a caller that is refused so is told to wait, in milliseconds.
    package static let retryAfter: UInt32 = 100
    /// The smallest `maximum_frame` that a Hello may name. Below it not even an ERROR would pass.
    package static let smallestFrame = 1_024
    /// STREAM bytes that may be under way to us: on one call, and on one connection. Credit goes
    /// back by halves, so a half must hold the longest frame.
    package static let streamCredit = 4 * 1024 * 1024
    package static let connectionCredit = 16 * 1024 * 1024
    /// An account of credit never holds more than this, however much is given.
    package static let credit = 1 << 40
    /// From this length on a body leaves at once, from where it lies.
    package static let longBody = 32 * 1024
    /// Unsent bytes above which no more requests are read and no STREAM may be sent.
    package static let pauseOutput = 1 * 1024 * 1024
    /// Unsent bytes at which reading goes on.
    package static let resumeOutput = 256 * 1024
    /// Unsent bytes at which we part: the open calls' answers came to this, and nobody reads.
    package static let maximumOutput = 32 * 1024 * 1024
    /// Connections of one server. A further one replaces one that has not said HELLO, or is told
    /// OVERLOADED and closed.
    package static let connections = 16_384
    /// Calls that wait for one channel to be connected. A further one fails.
    package static let queuedCalls = 16_384
    /// Bytes of a message for people in an ERROR or GOAWAY.
    package static let message = 512
    /// How long connecting may take, before any handshake.
    package static let connect = Instant.Span.seconds(5)
    /// How long a server waits for a new client's Hello, or for the beginning of its TLS handshake.
    package static let handshake = Instant.Span.seconds(5)
    /// How long a handshake that has begun may take. Another one would only add to the load that
    /// makes this one slow.
    package static let slowHandshake = Instant.Span.seconds(30)
    /// For the first call of a connection, which says who is calling.
    package static let initialCallTimeout = Instant.Span.seconds(5)
    /// Connections of one server that have not yet shown who they are. With a further one the oldest
    /// of them is closed: whoever means it is through in milliseconds. They never get more than half
    /// of a server's connections.
    package static let handshakes = 1_024
    /// Steps of TLS handshakes in one turn of one server, each about 0.2 ms, and the time after which
    /// no further one is begun. The others wait for the next turn.
    package static let handshakeSteps = 8
    package static let handshakeTime = Instant.Span.milliseconds(2)
    /// Silence after which we ask, and how long the answer may take.
    package static let ping = Instant.Span.seconds(10)
    package static let silence = Instant.Span.seconds(10)
    /// The first pause before dialling again, and the longest.
    package static let firstPause = Instant.Span.milliseconds(50)
    package static let longestPause = Instant.Span.seconds(5)
    /// A connection that lived this long was a good one: the pauses begin small again.
    package static let settled = Instant.Span.seconds(2)
    /// How often connections are looked after, at the most often.
    package static let shortestSweep = Instant.Span.milliseconds(10)
    /// Numbers of calls on one connection; then another is dialled.
    package static let lastCall = UInt32.max - 1
}
