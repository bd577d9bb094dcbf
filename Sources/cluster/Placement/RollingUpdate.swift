package import Base
package import Readiness
package import UnitFiles

/// A rolling update: gives a few instances the new unit file at a time, and continues when they are
/// healthy. It stops at the first failure, and `Controller` may then roll back.
///
/// Invariants:
/// - No more previously healthy instances are being updated at once than `UpdatePolicy` allows. An
///   instance that is already down gets the new unit file immediately.
/// - After the first failure, no further instance is updated.
package struct RollingUpdate: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        /// Instances are being updated. → any other phase.
        case inProgress
        /// The canaries are healthy, and the other instances wait for an operator's approval.
        case awaitingApproval
        /// An operator has paused the update. Instances that were begun are still judged.
        case paused
        /// An instance has failed, for this reason. → `done` only through `finish`.
        case stopped(String)
        case done
    }

    /// The state of an instance that has the new unit file.
    package enum InstanceState: Equatable, Sendable {
        /// The instance is starting, or is unhealthy.
        case starting
        case pulling
        case healthy
        case failed(String)
        /// The instance has ended, has lost its machine, is no longer desired, or has no room for
        /// the file of a rollback.
        case gone
    }

    private enum Pull { case none, running, finished }

    /// An instance that has the new unit file, and no verdict yet.
    private struct UpdatingInstance: Equatable {
        var name: String
        var timer: ReadinessTimer
        /// Only the first pull is excused, because one that fails is repeated for ever.
        var pull = Pull.none

        mutating func observeStart(isPulling: Bool, at now: Instant) {
            if pull == .none, isPulling { pull = .running }
            if pull == .running { timer.noteProgress(at: now) }
            if pull == .running, !isPulling { pull = .finished }
            timer.observe(.starting, at: now)
        }
    }

    package let policy: UpdatePolicy
    /// A rollback returns to a file that worked, so an instance that fails does not stop it.
    package let isRollback: Bool
    package private(set) var phase = Phase.inProgress
    package private(set) var isApproved = false
    package private(set) var isPaused = false
    /// The instances that run the old unit file. The last one is updated next.
    private var queue: [String]
    /// The members of `queue` that still exist, and so still need the update.
    private var remaining: Set<String>
    /// The instances that have the new unit file, and have not yet proved healthy with it.
    private var unverified: [UpdatingInstance] = []
    /// The number of instances that have received the new unit file.
    private var updatedCount: Int
    /// Once an instance has stayed healthy, the later ones need only become so.
    private let isQuick: Bool
    private var terms: ReadinessTerms

    /// The time at which `step` must be called again, even if no instance changes.
    package private(set) var due = Instant.never

    /// The `outdated` instances are healthy with the old unit file, and are updated in this order.
    /// The `updating` instances already have the new file.
    package init(
        _ policy: UpdatePolicy, outdated: [String], updating: [String], isRollback: Bool = false,
        isQuick: Bool = false, at now: Instant
    ) {
        (self.policy, self.isQuick, terms) = (policy, isQuick, policy.terms)
        self.isRollback = isRollback
        queue = outdated.reversed()
        remaining = Set(outdated)
        updatedCount = updating.count
        unverified = updating.map {
            UpdatingInstance(name: $0, timer: ReadinessTimer(policy.terms, at: now))
        }
    }

    /// The instances whose states the caller must report with `observe`.
    package var watched: [String] { unverified.map(\.name) }

    package func isOutdated(_ name: String) -> Bool { remaining.contains(name) }

    var hasReachedAll: Bool { remaining.isEmpty }

    package mutating func set(isApproved: Bool, isPaused: Bool) {
        self.isApproved = isApproved
        self.isPaused = isPaused
    }

    /// Restores the failure with which a previous leader stopped the update.
    package mutating func stop(_ reason: String) { phase = .stopped(reason) }

    /// Ends an update that has stopped.
    mutating func finish() { (phase, unverified) = (.done, []) }

    /// Forgets an outdated instance that no longer exists.
    package mutating func drop(_ name: String) { remaining.remove(name) }

    package mutating func observe(_ name: String, _ state: InstanceState, at now: Instant) {
        observe(at: now) { $0 == name ? state : nil }
    }

    /// Records the state of each instance in `watched` for which `state` returns a value.
    mutating func observe(at now: Instant, _ state: (String) -> InstanceState?) {
        let watched = unverified
        unverified = watched.compactMap { instance in
            var instance = instance
            switch state(instance.name) {
            case nil: break
            case .starting: instance.observeStart(isPulling: false, at: now)
            case .pulling: instance.observeStart(isPulling: true, at: now)
            case .healthy: instance.timer.observe(.ready, at: now)
            case .gone: return nil
            case .failed(let reason):
                fail(instance.name, reason)
                return nil
            }
            return instance
        }
    }

    private mutating func fail(_ name: String, _ reason: String) {
        guard !isRollback else { return }
        if case .stopped = phase { return }
        phase = .stopped("'\(name)' \(reason)")
    }

    /// Returns the instances that get the new unit file now. `absent` is the number of instances
    /// that are down for other reasons; they count against the policy's limit too.
    package mutating func step(at now: Instant, absent: Int = 0) -> [String] {
        due = .never
        judge(at: now)
        if case .stopped = phase { return [] }
        guard !remaining.isEmpty || !unverified.isEmpty else {
            phase = .done
            return []
        }
        guard !isPaused else {
            phase = .paused
            return []
        }
        let allowed = policy.canary == 0 || isApproved || isRollback ? Int.max : policy.canary
        guard updatedCount < allowed || remaining.isEmpty else {
            phase = unverified.isEmpty ? .awaitingApproval : .inProgress
            return []
        }
        phase = .inProgress
        let width = max(policy.parallel, policy.surge) - absent
        if absent > 0 { due = min(due, now + Limits.again) }
        var names: [String] = []
        while unverified.count < width, updatedCount < allowed, let name = queue.popLast() {
            guard remaining.remove(name) != nil else { continue }
            names.append(name)
            unverified.append(UpdatingInstance(name: name, timer: ReadinessTimer(terms, at: now)))
            updatedCount += 1
            due = min(due, now + policy.deadline)
        }
        return names
    }

    /// Keeps only the instances that have no verdict yet.
    private mutating func judge(at now: Instant) {
        for instance in exchange(&unverified, with: []) {
            switch instance.timer.verdict(at: now) {
            case .passed:
                if isQuick { terms = .update(healthy: .seconds(0), deadline: policy.deadline) }
            case .failed:
                fail(instance.name, "did not become healthy within \(policy.deadline.words)")
            case .waiting:
                unverified.append(instance)
                due = min(due, instance.timer.due)
            }
        }
    }
}

extension UpdatePolicy {
    package var terms: ReadinessTerms { .update(healthy: healthy, deadline: deadline) }
}

extension Instant.Span {
    /// The duration as messages show it, such as "1m30s".
    package var words: String {
        let seconds = nanoseconds / 1_000_000_000
        guard seconds > 0 else { return "\(nanoseconds / 1_000_000)ms" }
        let parts = [(seconds / 3_600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")]
        return parts.filter { $0.0 > 0 }.map { "\($0.0)\($0.1)" }.joined()
    }
}
