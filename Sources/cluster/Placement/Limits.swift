package import Base

/// Limits, timeouts and scoring weights of the scheduler.
package enum Limits {
    /// Up to so many machines, all are looked at for each unit.
    static let few = 64
    /// Of more: so many that suit are compared, among so many that are looked at.
    static let sample = 16
    static let probes = 64
    /// For the next unit of the same kind, so many more are looked at; and so many lists of them are kept.
    static let passing = 2
    static let shortlists = 64
    /// Demands that are remembered with what they mean.
    static let recent = 8
    /// While machines change, all that wait are looked at again after so long.
    static let review = Instant.Span.seconds(60)
    /// When more machines than this, and more than a tenth, vanish within `storm`, units of theirs are moved
    /// one after the other, `calm` apart: the trouble is probably not theirs.
    static let vanished = 2
    static let storm = Instant.Span.seconds(60)
    static let calm = Instant.Span.milliseconds(500)
    /// Plans that a rehearsal makes, beyond one for each unit; what has not moved by then stays.
    static let rehearsal = 100
    /// Failed instances of a job that are told of.
    static let failures = 100
    /// Failed instances of a job whose machine and reason are kept, and Unicode scalars per reason.
    static let failedAttempts = 10
    static let reasonLength = 500
    /// Decisions of one plan; the next goes on.
    package static let plan = 4_096
    /// The weights that count against a machine's load, where 1 is full: a preference that it meets, each
    /// sibling on it, having had the unit before, all of its time spent waiting, and each failing unit
    /// after the first.
    static let preference = 0.5
    static let sibling = 0.3
    static let familiar = 0.1
    static let strain = 0.5
    static let failure = 0.1
    /// Outweighs all of those: a new unit shares a volume by accident only if nothing else suits.
    static let sharedVolume = 1_000_000.0
    /// For a machine that a rollout drains later, one whose turn is near, and one to avoid.
    static let drainedLater = 0.5
    static let drainedSoon = 1.0
    static let avoided = 100.0
    /// What a measured load counts of a requested one.
    static let measured = 0.7
    /// What a unit is taken to need that asks for nothing: thousandths of a core, and bytes.
    static let likelyCPU = 10
    static let likelyMemory = 16 << 20
    /// Thousandths of the time that some, or all, wait for memory; above it a machine gets nothing new.
    static let memoryPressure = 200
    static let memoryStall = 50
    /// After this time a unit is tried again on a machine where it failed.
    package static let forgiven = Instant.Span.seconds(600)
    /// The longest pause before a failed unit is started again, unless `Retry=` begins with a longer
    /// one; and the shortest once its attempts are used up.
    static let longestPause = Instant.Span.seconds(30)
    static let shortestPause = Instant.Span.seconds(1)
    /// When those that wait for each other are looked at again, though nothing was heard.
    static let again = Instant.Span.seconds(1)
    /// How long one that was taken down is waited for where its template does not say.
    static let disruption = Instant.Span.seconds(300)
    /// How long others make room for a unit before it looks elsewhere.
    static let claim = Instant.Span.seconds(120)
    /// For the balance, one in so many units moves in each period, and only when the fullest machine would
    /// be so much less full.
    static let balance = 100
    static let balancePeriod = Instant.Span.seconds(600)
    static let imbalance = 0.1
    /// A machine gets replicas from others when it has taken units for this long. That doubles with each
    /// further loss within `lossMemory`, as `forgiven` does with each move that fails there.
    static let arrival = Instant.Span.seconds(10)
    static let lossMemory = Instant.Span.seconds(1_800)
    static let doublings = 5
    /// The replicas that move at once in the cluster, and the time that each has, with its pull.
    static let replicaMoves = 16
    static let replicaMove = Instant.Span.seconds(600)
    /// A machine says anew how busy it is when that has changed by one part in so many of what it has, or by so
    /// many thousandths of the time in which somebody had to wait.
    static let notable = 16
    static let pressure = 50
    /// Who was up and well for so long has its failures behind it.
    static let steady = Instant.Span.seconds(600)
    /// A unit with `Health=` that was not found well so long after its start is unwell.
    static let proof = Instant.Span.seconds(60)
    /// What systemd has to do for us at the same time; and how long others wait for one that starts or stops.
    package static let jobs = 64
    static let moving = Instant.Span.seconds(5)
    /// A machine that has not renewed its record in the store for so long runs no unit with `Exclusive=` any
    /// more: it has stopped them itself. The cluster counts from the moment when the record went.
    package static let fence = Instant.Span.seconds(30)
    /// How many are asked whether they reach a machine that the store has lost, how long they have for it,
    /// and after which time one that was reached is asked for again.
    static let witnesses = 3
    package static let testimony = Instant.Span.milliseconds(1_000)
    static let seenAgain = Instant.Span.seconds(5)
    /// Machines that are asked for at the same time.
    static let suspects = 64
}
