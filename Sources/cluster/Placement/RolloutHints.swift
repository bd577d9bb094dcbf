internal import UnitFiles

/// What the rollouts of releases and cloud-configs ask of placement.
package struct RolloutHints: Equatable, Sendable {
    /// Why a machine should get fewer units, so that each unit moves about once.
    package enum Outlook: Comparable, Sendable {
        case drainedLater
        case drainedSoon
        /// It is about to go down, or has a change that has failed.
        case avoided

        fileprivate var penalty: Double {
            switch self {
            case .drainedLater: Limits.drainedLater
            case .drainedSoon: Limits.drainedSoon
            case .avoided: Limits.avoided
            }
        }
    }

    package var machines: [String: Outlook] = [:]
    /// By unit, a machine on which it runs in addition to its own, however often it fails there. When
    /// the trial ends, the unit stays on the better of the two.
    package var trials: [String: String] = [:]

    package init() {}

    func apply(to placement: inout Placement) {
        let old = exchange(&placement.hints, with: self)
        guard self != old else { return }
        for name in Set(old.machines.keys).union(machines.keys).sorted()
        where old.machines[name] != machines[name] {
            let host = placement.machines.place(of: name)
            placement.machines.capacities[host].rolloutPenalty = machines[name]?.penalty ?? 0
        }
        for unit in Set(old.trials.keys).union(trials.keys).sorted() {
            if let job = placement.places[unit] { placement.touch(Int(job)) }
        }
        placement.shortlists.forget()
    }
}

/// A second copy of a unit, on a machine that a rollout has changed.
struct Trial {
    private let job: Int
    private let host: Int

    init?(of job: Int, on machine: String?, in placement: Placement) {
        guard let host = machine.flatMap(placement.machines.known) else { return nil }
        (self.job, self.host) = (job, host)
    }

    /// Assigns the copy. Returns false if that is impossible.
    func start(in placement: inout Placement, _ decisions: inout [Placement.Decision]) -> Bool {
        guard mayRunTwice(in: &placement), hasHome(in: &placement) else { return false }
        placement.updateExtras(job) { $0.failures.removeAll { $0.host == host } }
        guard placement.obstacle(job, host) == nil else { return false }
        placement.assign(job, host, &decisions)
        return true
    }

    private func mayRunTwice(in placement: inout Placement) -> Bool {
        guard placement.jobs[job].target == .running, let kind = placement.jobs[job].kind else {
            return false
        }
        let need = placement.kinds[kind].need
        return !need.isGlobal && !need.isExclusive && need.sticky == nil && need.beside.isEmpty
            && placement.extras[job]?.followers.isEmpty != false
            && placement.dataKeepers(of: job).isEmpty
    }

    /// Whether the unit has its current file on another machine, where it may stay.
    private func hasHome(in placement: inout Placement) -> Bool {
        let unit = placement.jobs[job]
        return unit.assignments.contains {
            $0.host != host && $0.isAssigned && $0.assigned?.revision == unit.revision
                && placement.obstacle(job, Int($0.host)) == nil
        }
    }
}
