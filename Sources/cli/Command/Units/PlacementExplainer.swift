internal import Base
internal import Fleet
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// Explains scheduling decisions by running the placement rules against one machine at a time.
struct PlacementExplainer {
    private let snapshot: SchedulerState
    /// The units assigned to each machine.
    private var unitsByMachine: [String: [String]] = [:]

    init(_ book: SchedulerState) {
        self.snapshot = book
        for unit in book.locations.keys.sorted() {
            for place in book.currentLocations(unit) {
                unitsByMachine[place.machine, default: []].append(unit)
            }
        }
    }

    /// Why the unit cannot run on the machine, such as "cordoned"; nil if it can.
    private func obstacle(on machine: String, for unit: String) -> String? {
        guard let record = snapshot.machines[machine] else { return "offline" }
        guard let name = try? UnitName(unit), let wish = spec(unit, name) else {
            return "invalid unit file"
        }
        var placement = Placement(seed: 0)
        placement.set(
            machine: machine, Machine(record, snapshot.marks[machine], name: machine), at: .zero)
        for other in unitsByMachine[machine] ?? [] {
            guard let name = try? UnitName(other), let wish = self.spec(other, name) else {
                continue
            }
            placement.set(unit: name, wish)
            placement.set(
                name, on: machine,
                Placement.Assigned(target: .running, revision: wish.revision))
            placement.heard(name, on: machine, .up, version: wish.version)
        }
        placement.set(unit: name, wish)
        let decisions = placement.plan(at: .zero)
        if decisions.contains(.assign(unit, to: machine)) { return nil }
        for case .explain(unit, let reason?) in decisions {
            return PlacementExplainer.singleObstacle(reason)
        }
        return "not eligible"
    }

    /// The unit's spec as if it had been started; nil if its file is missing or invalid.
    private func spec(_ unit: String, _ name: UnitName) -> Placement.DesiredState? {
        guard var wish = snapshot.desiredState(of: unit) else { return nil }
        wish.target = .launched
        var faults: [UnitFault] = []
        // An inherited file is parsed under the template's name: only there is Count= valid.
        let owner = snapshot.desiredStates[unit] == nil ? name.template ?? name : name
        let unitSpec = UnitSpec(UnitFile(wish.text), of: owner, &faults)
        return faults.isEmpty ? wish.placementState(unitSpec) : nil
    }

    /// "0/1 machines are available: 1 cordoned" → "cordoned"
    private static func singleObstacle(_ reason: String) -> String {
        let words = reason.split(separator: ": ", maxSplits: 1).last ?? ""
        return String(words.drop { $0.isNumber || $0 == " " }.prefix { $0 != ";" })
    }

    /// Counts equal results, and lists the most frequent first.
    private static func counts(_ answers: [String]) -> String {
        Set(answers).sorted().map { answer in (answer, answers.count { $0 == answer }) }
            .sorted { $0.1 > $1.1 }.map { "\(Formatting.count($0.1)) \($0.0)" }
            .joined(separator: ", ")
    }

    /// The lines of `unit why`: for each machine, whether the unit can run there.
    func lines(unit: String) -> [String] {
        let homes = snapshot.currentLocations(unit).map(\.machine)
        let machines = snapshot.machines.keys.sorted().prefix(Limits.reasons)
        guard !machines.isEmpty, snapshot.desiredState(of: unit) != nil, !unit.contains("@.") else {
            return []
        }
        let answers = machines.map { machine in
            homes.contains(machine) ? "assigned" : obstacle(on: machine, for: unit) ?? "eligible"
        }
        return [
            "  \(Formatting.count(answers.count, "machine")): \(PlacementExplainer.counts(answers))"
        ]
            + zip(machines, answers).prefix(Limits.shownReasons).map { "    \($0): \($1)" }
    }

    /// The lines of `machine why`: why the other units are not on this machine.
    func lines(machine: String) -> [String] {
        let others = snapshot.units.filter { unit in
            snapshot.desiredState(of: unit).map { $0.target != .inactive } ?? false
                && !(unitsByMachine[machine] ?? []).contains(unit)
        }.prefix(Limits.reasons)
        guard !others.isEmpty else { return ["  no other units to schedule"] }
        let answers = others.map { unit in
            obstacle(on: machine, for: unit)
                ?? (snapshot.currentLocations(unit).isEmpty
                    ? "eligible" : "already assigned elsewhere")
        }
        return ["  units not on this machine: \(PlacementExplainer.counts(answers))"]
            + zip(others, answers).filter { snapshot.currentLocations($0.0).isEmpty }.prefix(
                Limits.shownReasons
            )
            .map { "    '\($0)' is pending; this machine: \($1)" }
    }
}
