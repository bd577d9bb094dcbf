/// Limits on the leader's transactions, and on explanations.
package enum Limits {
    /// What is written at once: it leaves a margin below `StoreLimits`.
    package static let operations = 4_096
    static let bytes = 1_400_000
    /// Machines, or units, that `why` looks at one by one, and those that it names.
    static let reasons = 1_000
    static let shownReasons = 20
}
