package import Base

package enum Limits {
    /// Of a machine that joins.
    static let labels = 64
    /// The seconds for which the token of a folder admits workers, and that of one machine admits it.
    static let (folderTokenLife, machineTokenLife): (Int64, Int64) = (86_400, 3_600)
    /// Members in the list of a cloud-config.
    package static let members = 9
    /// Bytes of a machine's name: 'member:NAME' must fit a certificate's common name.
    package static let name = 57
    /// Addresses that a machine may ask to have in its certificate.
    package static let addresses = 16
    /// Bytes of a status message; the rest is cut off.
    package static let message = 600

    /// Seconds for which a machine certificate is valid. It is renewed after half of them.
    package static let certificateLifetime: Int64 = 90 * 86_400
    /// Certificates are valid from this many seconds before they are issued.
    package static let clockSkew: Int64 = 86_400

    /// The delay after a failed attempt doubles from the first to the longest.
    package static let firstRetry = Instant.Span.milliseconds(100)
    package static let longestRetry = Instant.Span.seconds(2)
    /// After a refusal, or a failed renewal.
    package static let slowRetry = Instant.Span.seconds(15)
    /// Between checks of the certificate and the machine's address.
    package static let renewalCheck = Instant.Span.seconds(5)

    /// The CAs that a cluster remembers. A machine that has missed more rotations must be reset.
    package static let authorities = 16
    /// Entries of the deny list. Beyond this the oldest are dropped.
    package static let revocations = 4_096
    /// Operations in one transaction that corrects the store's deny list.
    package static let corrections = 100
    /// Seconds for which the first member waits for the last ones, before it bootstraps without them.
    package static let foundingGrace: Int64 = 12
    /// Between a machine's checks for a recovery, and between those of a member that has a leader.
    package static let recoveryCheck = Instant.Span.seconds(5)
    package static let calmRecoveryCheck = Instant.Span.seconds(15)
    /// Revisions that a recovery skips for writes that it does not know of, and the most that it can skip.
    package static let skippedRevisions: Int64 = 1_000_000_000
    package static let mostSkippedRevisions: Int64 = 1 << 40
    /// For the members of a running cluster to notice a recovery, and for `Exclusive=` units to stop.
    package static let replacement = Instant.Span.seconds(40)

    /// Permissions of one worker: the store's limit for a role. Further requests are not granted.
    package static let permissions = 4_096
    /// Bytes of a key that a worker asks for.
    package static let requestedKey = 1_024
    /// Of a new cluster's CA, in seconds.
    static let authorityLifetime: Int64 = 3_650 * 86_400
}
