internal import UnitFiles

/// The earlier unit files that a global unit keeps on machines where its update has not arrived.
///
/// Placement treats the new file as assigned everywhere, which reserves its room. The ports and
/// conflicts of the earlier file must count as well, for as long as it is in use.
extension Placement {
    /// Nil: the machine has no earlier file any more.
    mutating func set(heldBack unitSpec: UnitSpec?, of unit: UnitName, on machine: String) {
        guard let job = places[unit.description].map({ Int($0) }),
            let host = machines.known(machine)
        else { return }
        let file = unitSpec.flatMap { $0.ports.isEmpty && $0.conflicts.isEmpty ? nil : $0 }
        let key = HeldBackKey(job: job, host: host)
        guard heldBack[key] != file else { return }
        heldBack[key] = file
        introduce(file?.conflicts ?? [])
        if let assignment = jobs[job].assignments[on: host] { put(assignment, of: job) }
    }
}

extension Need {
    /// What the desired unit file needs on a machine that still has the earlier one.
    func including(_ earlier: UnitSpec) -> Need {
        var need = self
        need.ports += earlier.ports.filter { !ports.contains($0) }
        need.fixedPorts += earlier.ports.filter {
            !(fixedPorts + earlier.optionalPorts).contains($0)
        }
        need.conflicts += earlier.conflicts.filter { !conflicts.contains($0) }
        return need
    }
}

struct HeldBackKey: Hashable, Sendable {
    var job: Int
    var host: Int
}
