package import Base

/// A unit that is to be stopped, and those whom it still serves.
package struct Farewell: Equatable, Sendable {
    let begun: Instant
    let drain: Instant.Span
    /// Where its callers are connected. Over UDP nobody is.
    package let ports: [UInt16]
    /// Callers were sent to it until now.
    let isWell: Bool

    /// Whether it may be told to end.
    /// - Parameters:
    ///   - isKnown: whether the store has heard that it leaves.
    ///   - callers: connections at its ports; nil when they cannot be counted.
    package func isOver(at now: Instant, isKnown: Bool, callers: Int?) -> Bool {
        let time = now.since(begun)
        let isEmpty = callers == 0 || callers == nil && !isWell
        return time >= drain || isKnown && isEmpty && time >= Limits.notice
    }
}
