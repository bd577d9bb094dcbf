package import Base

/// The connection draining of a unit that is about to be stopped.
package struct Farewell: Equatable, Sendable {
    let begun: Instant
    let drain: Instant.Span
    /// The TCP ports whose connections are counted. UDP has none.
    package let ports: [UInt16]
    /// Whether the unit was receiving traffic when draining began.
    let isWell: Bool

    /// Whether the unit may be stopped.
    /// - Parameters:
    ///   - isPublished: whether the draining state has reached the store.
    ///   - connections: open connections on its ports; nil if they cannot be counted.
    package func isOver(at now: Instant, isKnown: Bool, callers: Int?) -> Bool {
        let time = now.since(begun)
        let isEmpty = callers == 0 || callers == nil && !isWell
        return time >= drain || isKnown && isEmpty && time >= Limits.notice
    }
}
