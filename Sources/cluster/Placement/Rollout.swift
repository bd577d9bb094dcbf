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
package struct Rollout: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        case spreading
        /// The first have it and are good; somebody has to say that the others get it, too.
        case asking
        case paused
        case stopped(String)
        case done
    }

    /// The state of an instance that has the new unit file.
    package enum InstanceState: Equatable, Sendable {
        /// Starting, or unhealthy.
        case coming
        case pulling
        case good
        case failed(String)
        /// No longer part of the update: it has ended, its machine is lost, or it is not desired.
        case gone
    }

    private enum Pull { case none, running, over }

    private struct Open: Equatable {
        var name: String
        var timer: ReadinessTimer
        /// Only the first pull is excused, because one that fails is repeated for ever.
        var pull = Pull.none

        mutating func observeStart(isPulling: Bool, at now: Instant) {
            if pull == .none, isPulling { pull = .running }
            if pull == .running { timer.noteProgress(at: now) }
            if pull == .running, !isPulling { pull = .over }
            timer.observe(.starting, at: now)
        }
    }

    package let policy: UpdatePolicy
    /// Back to a text that was good: whoever fails then holds nobody up.
    package let isWayBack: Bool
    package private(set) var phase = Phase.spreading
    package private(set) var isApproved = false
    package private(set) var isPaused = false
    /// Who runs as before, the next one last.
    private var left: [String]
    /// Those of them that are still there.
    private var staying: Set<String>
    /// Who has the new text, and is not known to be good with it.
    private var open: [Open] = []
    private var given: Int
    /// Once an instance has stayed healthy, the later ones need only become so.
    private let isQuick: Bool
    private var terms: ReadinessTerms

    /// When `step` has more to do though nothing new is seen.
    package private(set) var due = Instant.never

    /// `left` are healthy with the old text, in the order of their turns; `begun` have the new text.
    package init(
        _ policy: UpdatePolicy, left: [String], begun: [String], isWayBack: Bool = false,
        isQuick: Bool = false, at now: Instant
    ) {
        (self.policy, self.isQuick, terms) = (policy, isQuick, policy.terms)
        self.isWayBack = isWayBack
        self.left = left.reversed()
        staying = Set(left)
        given = begun.count
        open = begun.map { Open(name: $0, timer: ReadinessTimer(policy.terms, at: now)) }
    }

    /// Those whose `InstanceState` matters.
    package var watched: [String] { open.map(\.name) }

    package func isLeft(_ name: String) -> Bool { staying.contains(name) }

    var hasReachedAll: Bool { staying.isEmpty }

    package mutating func say(isApproved: Bool, isPaused: Bool) {
        self.isApproved = isApproved
        self.isPaused = isPaused
    }

    /// A leader before this one had stopped it.
    package mutating func stop(_ why: String) { phase = .stopped(why) }

    /// Ends one that has stopped.
    mutating func finish() { (phase, open) = (.done, []) }

    /// Who runs as before no more, because it is not there any more.
    package mutating func drop(_ name: String) { staying.remove(name) }

    package mutating func see(_ name: String, _ state: InstanceState, at now: Instant) {
        see(at: now) { $0 == name ? state : nil }
    }

    /// Updates each of `watched` for which `state` returns a value.
    mutating func see(at now: Instant, _ state: (String) -> InstanceState?) {
        let watched = open
        open = watched.compactMap { instance in
            var instance = instance
            switch state(instance.name) {
            case nil: break
            case .coming: instance.observeStart(isPulling: false, at: now)
            case .pulling: instance.observeStart(isPulling: true, at: now)
            case .good: instance.timer.observe(.ready, at: now)
            case .gone: return nil
            case .failed(let why):
                fail(instance.name, why)
                return nil
            }
            return instance
        }
    }

    private mutating func fail(_ name: String, _ why: String) {
        guard !isWayBack else { return }
        if case .stopped = phase { return }
        phase = .stopped("'\(name)' \(why)")
    }

    /// Who is to have the new text now; `absent` are away for other reasons, which counts as well.
    package mutating func step(at now: Instant, absent: Int = 0) -> [String] {
        due = .never
        judge(at: now)
        if case .stopped = phase { return [] }
        guard !staying.isEmpty || !open.isEmpty else {
            phase = .done
            return []
        }
        guard !isPaused else {
            phase = .paused
            return []
        }
        let mayHave = policy.canary == 0 || isApproved || isWayBack ? Int.max : policy.canary
        guard given < mayHave || staying.isEmpty else {
            phase = open.isEmpty ? .asking : .spreading
            return []
        }
        phase = .spreading
        let width = max(policy.parallel, policy.surge) - absent
        if absent > 0 { due = min(due, now + Limits.again) }
        var names: [String] = []
        while open.count < width, given < mayHave, let name = left.popLast() {
            guard staying.remove(name) != nil else { continue }
            names.append(name)
            open.append(Open(name: name, timer: ReadinessTimer(terms, at: now)))
            given += 1
            due = min(due, now + policy.deadline)
        }
        return names
    }

    /// Keeps only the instances that have no verdict yet.
    private mutating func judge(at now: Instant) {
        for instance in exchange(&open, with: []) {
            switch instance.timer.verdict(at: now) {
            case .passed:
                if isQuick { terms = .update(healthy: .seconds(0), deadline: policy.deadline) }
            case .failed:
                fail(instance.name, "did not become healthy within \(policy.deadline.words)")
            case .waiting:
                open.append(instance)
                due = min(due, instance.timer.due)
            }
        }
    }
}

extension UpdatePolicy {
    package var terms: ReadinessTerms { .update(healthy: healthy, deadline: deadline) }
}

extension Instant.Span {
    /// "1m30s"
    package var words: String {
        let seconds = nanoseconds / 1_000_000_000
        guard seconds > 0 else { return "\(nanoseconds / 1_000_000)ms" }
        let parts = [(seconds / 3_600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")]
        return parts.filter { $0.0 > 0 }.map { "\($0.0)\($0.1)" }.joined()
    }
}
