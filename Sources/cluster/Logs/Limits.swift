/// The limits of logs; docs/reference/logs.md lists them.
package enum Limits {
    /// The value of `CallTicket.lines` for all lines.
    package static let allLines = UInt32.max
    /// Bytes of a pattern, and the steps that it may take on one line.
    static let pattern = 1_024
    static let patternSteps: UInt32 = 1_000_000
    /// Bytes of a message. The rest is cut off.
    static let message = 256 << 10
    /// Bytes of an entry with all of its fields.
    static let entry = 64 << 20
}
