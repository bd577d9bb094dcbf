package import Base
package import UnitFiles

extension Placement {
    package enum Move: Equatable, Sendable {
        case moves(String, to: String)
        case stays(String, because: String)
        /// It keeps running, and is down while the machine reboots.
        case staysWithData(String, UnitVolume)

        package var unit: String {
            switch self {
            case .moves(let unit, _), .stays(let unit, _), .staysWithData(let unit, _): unit
            }
        }
    }

    /// What becomes of a machine's units when it is emptied, by name.
    package func rehearse(emptying machine: Machine, at start: Instant) -> [Move] {
        var rehearsal = Rehearsal(self, at: start)
        return rehearsal.empty(machine)
    }
}

/// What would happen, tried on a copy in which every decision is carried out at once.
package struct Rehearsal {
    private var placement: Placement
    private var now: Instant

    package init(_ placement: Placement, at start: Instant = .zero) {
        (self.placement, now) = (placement, start)
        self.placement.spreading = Spreading()
        self.placement.waitsForJobs = false
    }

    package mutating func set(_ hints: RolloutHints) { hints.apply(to: &placement) }

    /// The machine keeps draining until `reopen`.
    package mutating func empty(_ machine: Machine) -> [Placement.Move] {
        var emptied = machine
        emptied.isCordoned = true
        emptied.isDraining = true
        let units = placement.units(toMoveFrom: machine.name)
        placement.set(machine: machine.name, emptied, at: now)
        let reasons = settle(units.count)
        return units.map { unit in
            let places = placement.statuses(of: unit).filter { $0.assigned?.target != nil }
            let name = unit.description
            if let place = places.first(where: { $0.machine != machine.name }) {
                return .moves(name, to: place.machine)
            }
            if let volume = placement.anchor(of: unit, on: machine.name) {
                return .staysWithData(name, volume)
            }
            if placement.statuses(of: unit).contains(where: { $0.assigned == nil }),
                reasons[name] == nil
            {
                let advice = "start it again, or run 'martlet unit destroy \(name)'"
                return .stays(name, because: "a restore has lost its record; \(advice)")
            }
            return .stays(name, because: reasons[name] ?? "the unit keeps running there")
        }
    }

    /// Takes the units' data to the machine, and returns why one of them could not follow.
    package mutating func move(_ bindings: [VolumeBinding], to machine: String) -> String? {
        for binding in bindings {
            placement.set(binding, isStored: false)
            placement.set(VolumeBinding(binding.unit, binding.volume, on: machine), isStored: true)
        }
        let reasons = settle(bindings.count)
        for unit in bindings.map(\.unit) {
            guard let reason = reasons[unit.description] else { continue }
            let causes = reason.prefix { $0 != ";" }.drop { $0 != ":" }
            return "'\(unit)' could not run on '\(machine)'\(causes)"
        }
        return nil
    }

    /// Returns the reasons of the units that are left pending.
    private mutating func settle(_ units: Int) -> [String: String] {
        var reasons: [String: String] = [:]
        for _ in 0..<(Limits.rehearsal + units) {
            let decisions = placement.plan(at: now)
            guard !decisions.isEmpty || placement.due != .never else { break }
            for decision in decisions { carryOut(decision, &reasons) }
            if placement.due != .never { now = max(now, placement.due) }
        }
        return reasons
    }

    package mutating func reopen(_ machine: Machine) {
        placement.set(machine: machine.name, machine, at: now)
    }

    /// Whether a trial of the unit on the machine would start. If so, its capacity is taken.
    package mutating func startTrial(of unit: String, on machine: String, mayMove: Bool = false)
        -> Bool
    {
        var decisions: [Placement.Decision] = []
        guard let job = placement.places[unit].map({ Int($0) }),
            let trial = Trial(of: job, on: machine, in: placement)
        else { return false }
        guard mayMove, let host = trial.destination(in: &placement) else {
            return trial.startCopy(in: &placement, &decisions)
        }
        placement.assign(job, host, &decisions)
        return true
    }

    /// The trial has passed, and the unit stays on its machine. Returns the one that it has left.
    package mutating func endTrial(of unit: String, on machine: String) -> String? {
        guard let name = try? UnitName(unit) else { return nil }
        var reasons: [String: String] = [:]
        let others = placement.statuses(of: name).filter { $0.machine != machine }
        for other in others { carryOut(.release(unit, from: other.machine), &reasons) }
        carryOut(.assign(unit, to: machine), &reasons)
        return others.first { $0.assigned?.target != nil }?.machine
    }

    /// The units that are assigned to the machine, except global ones.
    package func units(on machine: String) -> [String] {
        placement.units(toMoveFrom: machine).map(\.description)
    }

    /// Whether the unit stays pending, however long the scheduler waits.
    package mutating func leavesPending(_ unit: String) -> Bool { settle(1)[unit] != nil }

    private mutating func carryOut(
        _ decision: Placement.Decision, _ reasons: inout [String: String]
    ) {
        switch decision {
        case .assign(let unit, let machine):
            guard let name = try? UnitName(unit), let job = placement.places[unit] else { return }
            placement.heard(name, on: machine, .up, version: placement.jobs[Int(job)].version)
        case .release(let unit, let machine):
            guard let name = try? UnitName(unit) else { return }
            placement.heard(name, on: machine, nil)
            placement.set(name, on: machine, nil)
        case .explain(let unit, let reason): reasons[unit] = reason
        case .bind, .unbind: break
        }
    }
}
