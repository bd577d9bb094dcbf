internal import UnitFiles

/// A unit on a machine that a rollout has changed, as a second copy or after a move.
struct Trial {
    private let job: Int
    private let host: Int

    init?(of job: Int, on machine: String?, in placement: Placement) {
        guard let host = machine.flatMap(placement.machines.known) else { return nil }
        (self.job, self.host) = (job, host)
    }

    /// Assigns the copy, however often it has failed there. Returns false if that is impossible.
    func startCopy(in placement: inout Placement, _ decisions: inout [Placement.Decision]) -> Bool {
        guard Trial.method(of: job, in: &placement) == .copy, hasHome(in: &placement) else {
            return false
        }
        placement.updateExtras(job) { $0.failures.removeAll { $0.host == host } }
        guard placement.obstacle(job, host) == nil else { return false }
        placement.assign(job, host, &decisions)
        return true
    }

    /// The machine, while the unit has yet to move there. One that has failed there stays away.
    func destination(in placement: inout Placement) -> Int? {
        guard Trial.method(of: job, in: &placement) == .move,
            placement.jobs[job].assignments[on: host]?.isAssigned != true,
            placement.obstacle(job, host) == nil
        else { return nil }
        return host
    }

    /// How the unit may get to another machine while its own is fit for it.
    static func method(of job: Int, in placement: inout Placement) -> Lifecycle.Trial {
        guard placement.jobs[job].target == .running, let kind = placement.jobs[job].kind,
            placement.extras[job]?.followers.isEmpty != false,
            placement.dataKeepers(of: job).isEmpty
        else { return .inPlace }
        return placement.kinds[kind].need.lifecycle.trial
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
