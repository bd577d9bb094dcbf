package import UnitFiles

/// What a machine was found to have in the store, against what is known of it here.
extension Controller {
    package struct Finding: Equatable, Sendable {
        package var unit: UnitName
        package var edition: Edition
        package var target: Placement.Target?

        package init(_ unit: UnitName, _ edition: Edition, _ target: Placement.Target?) {
            self.unit = unit
            self.edition = edition
            self.target = target
        }
    }

    /// All assignments of the machine, read anew. What was known otherwise is mended, and told.
    package mutating func audit(_ machine: String, _ found: [Finding]) -> [UnitName] {
        var known: [UnitName: Placement.Assigned] = [:]
        let names = placement.assignments(of: machine).map { name, assigned in
            known[name] = assigned
            return name
        }
        var wrong: [UnitName] = []
        for one in found {
            let assigned = Placement.Assigned(
                target: one.target, revision: one.target.map(one.edition.revision) ?? 0)
            let old = known.removeValue(forKey: one.unit)
            // Of those whose new text is held back, more is planned than is written.
            guard old != assigned, !isKept(one.unit.description, on: machine) else { continue }
            wrong.append(one.unit)
            set(one.unit, on: machine, one.edition, one.target)
        }
        for name in names where known[name] != nil {
            wrong.append(name)
            set(name, on: machine, nil, nil)
        }
        return wrong
    }
}

extension Placement {
    fileprivate func assignments(of machine: String) -> [(UnitName, Assigned)] {
        guard let host = machines.known(machine) else { return [] }
        return machines.hosts[host].jobs.compactMap { place in
            let job = jobs[Int(place)]
            return job.assignments[on: host]?.assigned.map { (job.name, $0) }
        }
    }
}
