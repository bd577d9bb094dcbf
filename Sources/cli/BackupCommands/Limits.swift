internal import Base

/// The size limits, intervals and default timeouts of these commands.
enum Limits {
    /// How long a backup may bring nothing, unless told otherwise; beside the time that one part takes
    /// at the rate that is asked for.
    static let backupIdleTimeout = Instant.Span.seconds(60)
    /// Bytes of the key of a backup; what is shorter can be guessed.
    static let shortestKey = 12
    /// The largest part of a backup, in bytes.
    static let backupPart: UInt64 = 2 << 20
    /// How often a backup begins if the secrets key changes meanwhile.
    static let backupAttempts = 3
    /// How long a backup that needs no quorum waits for the secrets key, which does.
    static let keysTimeout = Instant.Span.seconds(1)
    /// The CAs that a backup's secrets keys are sealed for.
    static let recipients = 8
    /// The most backups, and days, that a target keeps.
    static let kept = 10_000
    /// What martlet-backup.service cannot write to, and so cannot be a target.
    static let readOnlyDirectories = [
        "/boot", "/dev", "/efi", "/etc", "/home", "/proc", "/root", "/run", "/sys", "/usr",
        "/var/lib/martlet",
    ]
    /// The bytes of what a backup on a member reports.
    static let remoteResult = 1 << 20
    /// Revisions that a restored store may skip.
    static let bump: Int64 = 1 << 40
    /// How often, in bytes, the bar of a work on files is drawn.
    static let progressBytes = 8 << 20
    /// For a member's response to a survey, and to the other calls of a recovery.
    static let survey = Instant.Span.seconds(8)
    static let recoveryCall = Instant.Span.seconds(60)
    static let surveyPause = Instant.Span.milliseconds(500)
    /// How long a recovery is put off while an election or a restart may explain the members' state.
    static let settling = Instant.Span.seconds(10)
    /// How long a recovery is followed, unless told otherwise.
    static let recovery = Instant.Span.seconds(600)
    /// Bytes of a backup in one request.
    static let uploadPart = 1 << 20
    /// How long `BackupCommand=` may take, and the backups of all volumes.
    static let backupCommand = Instant.Span.seconds(3_600)
    static let volumeBackups = Instant.Span.seconds(86_400)
    /// How long a recovery waits for machines before it takes their volumes for lost.
    static let survivors = Instant.Span.seconds(45)
}
