/// Finds the healthy copies of a unit that stay where they run, although a move or an update has begun.
enum RemainingCopies {
    /// Whether it runs well with an earlier unit file, because the desired one fits on no machine.
    static func keepsOldFile(_ job: Int, in placement: Placement) -> Bool {
        let assignments = placement.jobs[job].assignments
        return !assignments.contains { $0.assigned?.revision == placement.jobs[job].revision }
            && assignments.contains {
                placement.isSettled($0)
                    && placement.machines.hosts[Int($0.host)].cramped.contains(Int32(job))
            }
    }

    /// The machine of the one healthy copy that stays while the unit keeps failing in its place,
    /// where data may hold it for ever.
    static func substitute(for job: Int, on place: Int, in placement: inout Placement) -> Int32? {
        let assignments = placement.jobs[job].assignments
        guard assignments[on: place]?.condition == .hopeless else { return nil }
        return assignments.first {
            $0.reported == .up && placement.isSettled($0) && placement.isSteady(job, $0)
        }?.host
    }

    /// Whether the reason for its move is gone, so that its turn in this plan may call the move off.
    static func mayStay(_ job: Int, on host: Int, in placement: inout Placement) -> Bool {
        let assignment = placement.jobs[job].assignments[on: host]!
        let isCurrent = assignment.assigned?.revision == placement.jobs[job].revision
        return placement.jobs[job].isDirty && placement.jobs[job].target != nil
            && assignment.isAssigned && assignment.kind == placement.jobs[job].kind
            && (isCurrent || placement.isSteady(job, assignment))
            && placement.obstacle(job, host) == nil
    }
}
