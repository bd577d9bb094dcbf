internal import Base

/// Decides when the leader calls the URL of a service that raises an alarm once the calls stop.
struct Heartbeat: Equatable, Sendable {
    private var isHealthy = false
    private var lastError: Instant?
    private var lastCall: Instant?

    /// `hasError` is nil unless this scheduler leads, and knows the state of the cluster.
    mutating func observe(hasError: Bool?, at now: Instant) {
        lastError = hasError == true ? now : lastError.map { min($0, now) }
        // A short gap between two errors must not reset the service's timer.
        isHealthy = hasError == false && lastError.map { now.since($0) >= Limits.endDelay } != false
    }

    /// Returns whether to call now. A URL that has not accepted its last call does not wait a minute.
    mutating func takeCall(isUnproven: Bool, at now: Instant) -> Bool {
        let isDue = lastCall.map { now < $0 || now.since($0) >= Limits.heartbeat } ?? true
        guard isHealthy, isDue || isUnproven else { return false }
        lastCall = now
        return true
    }
}
