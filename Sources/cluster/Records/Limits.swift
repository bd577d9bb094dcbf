/// Limits on the leader's transactions.
package enum Limits {
    /// What is written at once: the store takes 8,192 operations of the system's, and 1.5 MiB.
    package static let operations = 4_096
    static let bytes = 1_400_000
}
