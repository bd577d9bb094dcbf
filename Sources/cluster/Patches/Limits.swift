/// Times are in seconds.
package enum PatchLimits {
    package static let day: UInt64 = 86_400
    /// A new cluster has its first check this late, so that its first deployments have the machines.
    static let firstCheck: UInt64 = 3_600
    /// The pause after a failure doubles from this up to the time between two checks.
    static let firstBackoff: UInt64 = 600
    /// Between a run that has succeeded and the next that nobody has asked for.
    static let spacing: UInt64 = 30
    /// For this long, a machine that joins takes the cluster's release outside the window.
    package static let newMachine: UInt64 = 3_600
    /// The builders that are kept besides those of the releases that machines run.
    static let spareBuilders = 2
    static let windows = 32
    static let archiveKeyBytes = 64 << 10
    /// Characters of a result.
    static let result = 1_000
    /// The source packages that one line names.
    static let listedChanges = 6
}
