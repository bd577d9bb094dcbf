package import Base
package import UnitFiles

/// What would happen, tried on a copy in which every decision is carried out at once.
extension Placement {
    package enum Move: Equatable, Sendable {
        case moves(String, to: String)
        case stays(String, because: String)
        /// It keeps running, and is down while the machine reboots.
        case staysWithData(String, UnitVolume)
    }

    /// What becomes of a machine's units when it is emptied, by name.
    package func rehearse(emptying machine: Machine, at start: Instant) -> [Move] {
        var copy = self
        var now = start
        var reasons: [String: String] = [:]
        var emptied = machine
        emptied.isCordoned = true
        emptied.isDraining = true
        let units = units(toMoveFrom: machine.name)
        copy.set(machine: machine.name, emptied, at: now)
        for _ in 0..<(Limits.rehearsal + units.count) {
            let decisions = copy.plan(at: now)
            guard !decisions.isEmpty || copy.due != .never else { break }
            for decision in decisions { copy.carryOut(decision, &reasons) }
            if copy.due != .never { now = max(now, copy.due) }
        }
        return units.map { unit in
            let places = copy.statuses(of: unit).filter { $0.assigned?.target != nil }
            let name = unit.description
            if let place = places.first(where: { $0.machine != machine.name }) {
                return .moves(name, to: place.machine)
            }
            if let volume = copy.anchor(of: unit, on: machine.name) {
                return .staysWithData(name, volume)
            }
            return .stays(name, because: reasons[name] ?? "the unit keeps running there")
        }
    }

    private mutating func carryOut(_ decision: Decision, _ reasons: inout [String: String]) {
        switch decision {
        case .assign(let unit, let machine):
            guard let name = try? UnitName(unit), let job = places[unit] else { return }
            heard(name, on: machine, .up, version: jobs[Int(job)].version)
        case .release(let unit, let machine):
            guard let name = try? UnitName(unit) else { return }
            heard(name, on: machine, nil)
            set(name, on: machine, nil)
        case .explain(let unit, let reason): reasons[unit] = reason
        case .bind, .unbind: break
        }
    }
}
