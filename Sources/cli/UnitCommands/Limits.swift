internal import Base

/// The size limits, intervals and default timeouts of these commands.
enum Limits {
    /// How long `volume abandon` waits for the units to be assigned. An exclusive one waits 30 s for a
    /// lost machine.
    static let abandonment = Instant.Span.seconds(45)
    /// How often a wait for units looks at the time.
    static let settleTick = Instant.Span.milliseconds(250)
    /// How long `unit exec` looks for a program in a container, and the bytes of errors it reads.
    static let probe = Instant.Span.seconds(30)
    static let probeOutput = 4_096
    /// Bytes of a secret.
    static let secret = 256 << 10
    /// How long `machine drain` waits unless told otherwise.
    static let drain = Instant.Span.seconds(600)
    /// Complaints of systemd about one unit that are told.
    static let verifyMessages = 20
    /// How long systemd may take to look at a unit.
    static let verify = Instant.Span.seconds(30)
    /// The pause between two checks of whether a volume has been deleted.
    static let volumeRemovalInterval = Instant.Span.seconds(1)
}
