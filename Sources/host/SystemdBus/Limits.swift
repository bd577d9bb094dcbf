/// The limits of this target.
enum Limits {
    /// Unanswered calls. dbus-daemon refuses a connection's calls beyond 128, including the ones that
    /// add matches.
    static let pendingCalls = 96
    /// The time for a reply, in microseconds, from when the call is sent.
    static let callTimeout: UInt64 = 25_000_000
    /// The same for a reload, which runs all generators.
    static let reloadTimeout: UInt64 = 180_000_000
    /// Dependencies that are examined to explain a failed job.
    static let examinedDependencies = 32
}
