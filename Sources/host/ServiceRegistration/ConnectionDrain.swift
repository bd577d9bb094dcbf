package import Base

/// The connection draining of a unit that is about to be stopped.
package struct ConnectionDrain: Equatable, Sendable {
    let startedAt: Instant
    let timeout: Instant.Span
    /// The TCP ports whose connections are counted. UDP has none.
    package let ports: [UInt16]
    /// Whether the unit was receiving traffic when draining began.
    let wasHealthy: Bool

    /// Whether the unit may be stopped.
    /// - Parameters:
    ///   - isPublished: whether the draining state has reached the store.
    ///   - connections: open connections on its ports; nil if they cannot be counted.
    package func isFinished(at now: Instant, isPublished: Bool, connections: Int?)
        -> Bool
    {
        let time = now.since(startedAt)
        let isEmpty = connections == 0 || connections == nil && !wasHealthy
        return time >= timeout || isPublished && isEmpty && time >= Limits.drainPropagation
    }
}
