internal import Base

/// The limits of deployments, beside their `ReadinessTerms`.
enum Limits {
    /// A service has no traffic before it is healthy, so `service_started` waits this long for that.
    static let startedDependency = Instant.Span.seconds(10)
    /// How long a new service must stay healthy if its machine has watched its container already.
    static let watchedStart = Instant.Span.seconds(1)
    /// The lines of a failed service's log that are kept, and the characters of each.
    static let (logLines, logLineLength) = (20, 300)
    /// The least time that an updated instance gets to pass its container's check.
    static let shortestCheck = Instant.Span.seconds(30)
    /// The members, and the workers, that are asked for an image from a registry, and for one that
    /// only a machine can have.
    static let pullingMachines = 2
    static let localImageMachines = 8
    /// The digests that wait for a deployment; the oldest give way.
    static let pendingImages = 512
    /// The domains whose state a project's record has.
    static let reportedDomains = 200
    /// Characters of a secret's name before its version.
    static let secretStem = 42
    /// Bytes of the secret with one service's variables.
    static let secret = 256 << 10
    /// The most instances without an assignment that one step of a deployment removes.
    static let strays = 16
    /// The volumes that one command deletes. A ticket takes so many of the longest names.
    static let deletedVolumes = 256
    /// The runs of one service at a time.
    static let oneOffs = 100
    /// A step writes no further unit once it has this many operations, or bytes with its record. The
    /// rest is for that unit, the strays and the end of the deployment.
    static let (stepOperations, stepBytes) = (96, 1_000_000)
    /// Bytes of a record's services and volumes. The rest of a value is for secrets and reports.
    static let outlineBytes = 768 << 10
    /// The services that a record names as unhealthy.
    static let namedUnhealthy = 16
    /// The deployments in a history, and the changes of one service.
    static let (history, historyChanges) = (10, 32)
    /// Bytes of an entry of the history with its changes, and of a part of its units.
    static let (historyEntryBytes, historyPartBytes) = (256 << 10, 256 << 10)
    /// The most replicas that a service is scaled to without its file.
    static let scaledReplicas = 1_000

    /// Seconds between two checks of a tag, and after a failed one for a service with `auto_update`.
    static let (tagCheck, tagRetry): (UInt64, UInt64) = (86_400, 3_600)
    /// Characters of each reason in a `FollowedTag`.
    static let tagReason = 400
    /// Seconds after which a requested backup is overdue, and after which it is requested again.
    static let (backupWait, backupRequest): (UInt64, UInt64) = (4 * 3_600, 86_400)
    /// Seconds for which a complete backup serves an update that something else holds up.
    static let backupAge: UInt64 = 900
    /// The secrets of a project that a leader without `dividesWrites` keeps track of.
    static let earlierSecrets = 2_048
}
