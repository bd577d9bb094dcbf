package import Base

/// The limits of provisioning.
package enum Limits {
    /// For each step of the erasure of a machine that retires.
    static let erasure = Instant.Span.seconds(240)
    /// How long `martlet provision apply` waits for unit jobs by default.
    package static let jobs = Instant.Span.seconds(120)
    /// How long a daemon may take to become healthy after a trial has restarted it, and how often it is asked.
    package static let daemonHealth = Instant.Span.seconds(30)
    static let healthPoll = Instant.Span.milliseconds(500)
    /// Hexadecimal digits of the digest that tells cloud-configs apart.
    static let digestDigits = 8
    /// How long the boot waits for unit jobs. It delays nothing by waiting.
    static let bootJobs = Instant.Span.seconds(24 * 3600)
    /// How long the boot waits for an address that the cloud-config needs.
    static let address = Instant.Span.seconds(300)
    /// How long it waits for a member's address on a machine that already has another one.
    static let memberAddress = Instant.Span.seconds(10)
    /// How long it waits for a DHCP lease that may carry a host name.
    static let lease = Instant.Span.seconds(30)
    /// How often a wait checks for an address or for the join.
    static let poll = Instant.Span.milliseconds(50)
    /// A wait of this length is announced on the console.
    static let quietWait = Instant.Span.seconds(5)
    /// How long a source that does not answer is retried: at the first boot, and otherwise.
    static let firstFetch = Instant.Span.seconds(120)
    static let laterFetch = Instant.Span.seconds(15)
    static let keyImport = Instant.Span.seconds(5)
    /// Files that are open and unsynced at once.
    static let writeBatch = 64
    /// Bytes of a file that is read as a fact.
    static let file = 16 << 20
    /// Symbolic links in one path, as in Linux.
    static let links = 40
}
