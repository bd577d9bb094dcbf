/// The one judge of whether a change has come up.
///
/// Rolling updates, drains, deployments, moves of volumes, rollouts and the waits of commands all
/// give a `ReadinessTimer` what they see, and differ only in their `ReadinessTerms`. What they see
/// comes from `UnitReport.condition(isWanted:)`, on which the rule of health is based too.
///
/// Invariants:
/// - Only what has been ready without a break passes, or what has ended as it should.
/// - A restart between two observations is a break.
/// - Without progress, every wait ends at its deadline.
///
/// Imports: `Base`. Never: records, clocks.
package import Base

/// Follows one subject, such as an instance, a service or the units of a volume.
package struct ReadinessTimer: Equatable, Sendable {
    package enum Observation: Sendable {
        case ready
        /// It has ended as it should.
        case ended
        case starting
        /// It does something that may take any time, such as a pull.
        case busy
        /// It is down, and is retried.
        case failing
        /// Waiting longer would not help.
        case failed
    }

    package enum Cause: Sendable {
        case failed
        case keptFailing
        case deadline
    }

    package enum Verdict: Equatable, Sendable {
        case waiting
        case passed
        case failed(Cause)
    }

    package let terms: ReadinessTerms
    package private(set) var readySince: Instant?
    /// A unit that is restarted looks well for a moment, so only one that passes has recovered.
    package private(set) var failingSince: Instant?
    private var last = Observation.starting
    private var lastProgress: Instant
    private var restarts: UInt64?
    private var hasRestarted = false

    package init(_ terms: ReadinessTerms, at now: Instant) {
        (self.terms, lastProgress) = (terms, now)
    }

    /// `restarts` counts the subject's automatic restarts.
    package mutating func observe(_ seen: Observation, restarts: UInt64 = 0, at now: Instant) {
        if let earlier = self.restarts, earlier != restarts {
            readySince = nil
            hasRestarted = hasRestarted || restarts > earlier
        }
        (last, self.restarts) = (seen, restarts)
        readySince = seen == .ready ? readySince ?? now : nil
        if seen == .failing {
            failingSince = failingSince ?? now
            hasRestarted = hasRestarted || restarts > 0
        }
        if passingTime <= now { failingSince = nil }
        if passingTime <= now || seen == .busy { lastProgress = now }
    }

    /// The subject was restarted shortly before the wait, and must stay ready as after any restart.
    package mutating func noteRestart() { hasRestarted = true }

    /// The deadline begins again.
    package mutating func noteProgress(at now: Instant) { lastProgress = now }

    /// The grace for a failure begins again.
    package mutating func excuseFailure(at now: Instant) {
        failingSince = failingSince.map { _ in now }
    }

    /// `other` replaces the grace and the deadline of the timer's own terms.
    package func verdict(at now: Instant, under other: ReadinessTerms? = nil) -> Verdict {
        let terms = other ?? terms
        if passingTime <= now { return .passed }
        if last == .failed { return .failed(.failed) }
        if graceEnd(terms) <= now { return .failed(.keptFailing) }
        return deadline(terms) <= now ? .failed(.deadline) : .waiting
    }

    /// When the verdict changes if nothing else does.
    package var due: Instant { min(passingTime, graceEnd(terms), deadline(terms)) }

    private var passingTime: Instant {
        guard last != .ended else { return .zero }
        let steady = hasRestarted ? max(terms.steady, ReadinessTerms.afterRestart) : terms.steady
        return readySince.map { $0 + steady } ?? .never
    }

    private func graceEnd(_ terms: ReadinessTerms) -> Instant {
        guard last == .failing, let failingSince, let grace = terms.grace else { return .never }
        return failingSince + grace
    }

    private func deadline(_ terms: ReadinessTerms) -> Instant {
        terms.deadline.map { lastProgress + $0 } ?? .never
    }
}
