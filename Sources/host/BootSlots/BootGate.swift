package import Base

/// Decides from rounds of health checks whether a trial boot is confirmed.
package struct BootGate: Equatable, Sendable {
    package enum Verdict: Equatable, Sendable {
        /// Check again.
        case wait
        /// Final.
        case confirm
        /// Final: keep the reason, mark the entry bad, reboot.
        case fallBack(reason: String)
        /// The deadline has passed, but a reboot would lead nowhere better. Given once; check again.
        case stay(reason: String)
    }

    package let deadline: Instant
    private var healthyRounds = 0
    package private(set) var isOverdue = false

    package init(deadline: Instant) { self.deadline = deadline }

    /// `failures` has one line for each unhealthy daemon. Only a failed round ends a trial, so a machine
    /// that becomes healthy just before the deadline is confirmed just after it.
    package mutating func step(failures: [String], hasFallback: Bool, at now: Instant) -> Verdict {
        healthyRounds = failures.isEmpty ? healthyRounds + 1 : 0
        if healthyRounds >= Limits.healthyRounds { return .confirm }
        guard !failures.isEmpty, now >= deadline, !isOverdue else { return .wait }
        isOverdue = true
        let reason = "not healthy at the boot deadline: " + failures.joined(separator: "; ")
        return hasFallback ? .fallBack(reason: reason) : .stay(reason: reason)
    }
}
