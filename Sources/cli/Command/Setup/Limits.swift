internal import Base

enum Limits {
    /// One call of the script, except for the copy of the release.
    static let call = Instant.Span.seconds(300)
    /// One attempt to connect to a machine's port.
    static let connect = Instant.Span.seconds(5)
    /// Between two looks at the cluster.
    static let poll = Instant.Span.seconds(1)
    /// How long the cluster may take to become healthy after a change.
    static let settling = Instant.Span.seconds(300)
    /// How long a command waits for new machines to take the cluster's release.
    static let catchingUp = Instant.Span.seconds(900)
    /// Bytes of a program's output that are kept, and of the release that wait to be sent.
    static let output = 16 << 20
    static let upload = 1 << 20
}
