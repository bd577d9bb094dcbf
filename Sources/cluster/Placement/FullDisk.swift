internal import UnitFiles

/// What a machine's full disk means for the units that are there already.
enum FullDisk {
    /// The next version of a template's instance could not be pulled there, so it starts on another
    /// machine if one suits. An instance with data stays.
    static func displaces(_ job: Int, from host: Int, in placement: inout Placement) -> Bool {
        guard placement.machines.capacities[host].hasFullDisk else { return false }
        let unit = placement.jobs[job]
        guard unit.name.template != nil, unit.target == .running, unit.assignments.count == 1,
            let assigned = unit.assignments[on: host]?.assigned, assigned.revision != unit.revision,
            placement.anchor(of: job, on: host) == nil, let other = placement.choose(job)
        else { return false }
        return !placement.machines.capacities[other].hasFullDisk
    }
}
