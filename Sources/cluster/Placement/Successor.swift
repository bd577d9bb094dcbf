internal import Base
internal import Readiness

/// The copy of a unit that is to replace a healthy one on a draining machine, or beside its siblings.
struct Successor: Equatable, Sendable {
    let host: Int
    private var timer: ReadinessTimer
    /// How often the unit has missed its deadline in this drain.
    private let misses: Int
    private var hasRun = false
    private var alarm = Instant.never

    private init(on host: Int, misses: Int, at now: Instant) {
        (self.host, self.misses) = (host, misses)
        timer = ReadinessTimer(.successor(misses: misses), at: now)
    }

    /// A break between two plans counts too.
    mutating func interrupt(at now: Instant) { timer.observe(.starting, at: now) }

    /// Whether the copy on `host` may replace the others. One that misses its deadline is given up
    /// if another machine suits, because the fault may be its machine's.
    static func judge(
        _ job: Int, on host: Int, in placement: inout Placement,
        _ decisions: inout [Placement.Decision]
    ) -> Bool {
        guard let copy = placement.jobs[job].assignments[on: host] else { return false }
        let (isSteady, now) = (placement.isSteady(job, copy), placement.planned)
        let known = placement.extras[job]?.successor
        guard replacesHealthy(job, on: host, in: &placement) else {
            if known != nil { placement.updateExtras(job) { $0.successor = nil } }
            return isSteady
        }
        var next = Successor(on: host, misses: known?.misses ?? 0, at: now)
        if let known, known.host == host { next = known }
        // The time before its first start, as for a pull, does not count.
        if !next.hasRun { next.timer.noteProgress(at: now) }
        next.hasRun = next.hasRun || copy.isRunning
        let isReady = isSteady && copy.reported == .up
        next.timer.observe(isReady ? .ready : .starting, at: now)
        let verdict = next.timer.verdict(at: now)
        if case .failed = verdict {
            if !isReady { giveUp(job, on: host, in: &placement, &decisions) }
            next = Successor(on: host, misses: next.misses + 1, at: now)
            placement.touch(job)
        }
        if verdict == .waiting, next.hasRun, next.timer.due != next.alarm {
            next.alarm = next.timer.due
            placement.alarms.add(job, at: next.alarm)
        }
        placement.updateExtras(job) { $0.successor = verdict == .passed ? nil : next }
        return verdict == .passed
    }

    private static func replacesHealthy(_ job: Int, on host: Int, in placement: inout Placement)
        -> Bool
    {
        placement.jobs[job].assignments.contains {
            $0.host != host && $0.isAssigned && $0.reported == .up
                && (placement.machines.hosts[Int($0.host)].machine?.isDraining == true
                    || placement.spreading.isMoving(job, from: Int($0.host)))
        }
    }

    private static func giveUp(
        _ job: Int, on host: Int, in placement: inout Placement,
        _ decisions: inout [Placement.Decision]
    ) {
        let earlier = placement.extras[job]?.failures ?? []
        placement.fail(job, host, placement.jobs[job].revision, isRunning: true)
        guard placement.choose(job) != nil else {
            return placement.updateExtras(job) { $0.failures = earlier }
        }
        placement.release(job, host, &decisions)
    }
}
