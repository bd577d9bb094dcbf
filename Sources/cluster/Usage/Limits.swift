/// The limits of a machine's ring; docs/reference/logs.md lists them.
package enum Limits {
    /// How long a point is kept.
    package static let minutes: UInt32 = 1_440
    /// The units that have points. Those that have been gone longest give way.
    static let units = 256
    /// The points of one unit in an answer. Longer times get longer steps.
    static let points: UInt32 = 144
}
