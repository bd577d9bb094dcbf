internal import Base

/// The limits and timeouts of operations on volumes.
enum Limits {
    /// A machine remembers this many diverged copies that it no longer has.
    static let goneCopies = 16
    /// When a standby's machine pulls an image again after a failure, and after a success.
    static let imageRetry = Instant.Span.seconds(300)
    static let imageCheck = Instant.Span.seconds(3_600)
    /// The attempts of a move. Each continues with what the last has copied.
    static let attempts: UInt32 = 5
    static let retryPause = Instant.Span.seconds(2)
    /// How long an operation waits for a machine to be online, and to take up a task.
    static let machine = Instant.Span.seconds(120)
    static let silence = Instant.Span.seconds(30)
    /// How long units may take to stop.
    static let units = Instant.Span.seconds(300)
    /// An exit this soon after another unit has come up may still be for want of it.
    static let dependency = Instant.Span.seconds(2)
    /// After a longer gap between two steps, no condition is known to have lasted.
    static let gap = Instant.Span.seconds(15)
    /// How long the record of a finished operation is kept.
    static let record = Instant.Span.seconds(3_600)
    /// The longest pause after an automatic operation has failed.
    static let backoff = Instant.Span.seconds(300)
    /// A machine's outages add up within this window, once the present one has lasted the second time.
    static let dropoutWindow = Instant.Span.seconds(300)
    static let dropout = Instant.Span.seconds(5)
    /// How long a machine is offline before a standby is promoted.
    static let lost = Instant.Span.seconds(60)
    /// The same during a planned reboot, and before another machine takes over a standby copy.
    static let away = Instant.Span.seconds(600)
    /// How long after its machine has gone offline an exclusive unit may still have written.
    static let fencing = Instant.Span.seconds(10)
    /// The losses of one kind that are recorded for a volume.
    static let losses = 16
    /// The standby copies that are set aside for a volume that keeps beginning again.
    static let copiesSetAside = 3
    /// The characters of a new volume's name.
    static let name = 200
    /// How long a new leader waits for the stamps of machines that no record or stamp names.
    static let reports = Instant.Span.seconds(15)
    /// With this many comparisons, or bytes of assignments, a step leaves generations to the next.
    static let conditions = 48
    static let bytes = 128 << 10
    /// The automatic operations that one machine sends at once.
    static let parallel = 2
    /// The machines on which the placement of a volume's units is rehearsed.
    static let candidates = 20
    /// The characters that are kept of a machine's message.
    static let reason = 500
    /// The pause before a machine tries again to set a copy aside, or to delete it.
    static let upkeepRetry = Instant.Span.seconds(10)
}
