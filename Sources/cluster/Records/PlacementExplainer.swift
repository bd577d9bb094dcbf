internal import Base
package import ClusterModel
internal import Placement
internal import UnitFiles
internal import Wire

/// Explains scheduling decisions by running the placement rules against one machine at a time.
package struct PlacementExplainer {
    /// What it needs beyond `RecordKind.scheduling`.
    package static let kinds = RecordKind.progress + [.volumes, .health, .confinements]

    private let snapshot: ClusterView
    /// The units assigned to each machine.
    private var unitsByMachine: [String: [String]] = [:]
    /// Each unit's desired state as if it had been started, if its file is valid.
    private var specs: [String: Placement.DesiredState] = [:]
    private let placement: Placement
    private let bindings: [VolumeBinding]

    package init(_ view: ClusterView) {
        self.snapshot = view
        placement = view.placement()
        bindings = (view.volumes ?? []).compactMap(VolumeBinding.init)
        var (cache, inherited) = (SpecCache(view), [String: Placement.DesiredState]())
        for unit in Set(view.units).union(view.desiredStates.keys) {
            guard var entry = cache[unit], entry.isValid else { continue }
            entry.desired.target = .launched
            let template = view.desiredStates[unit] == nil ? (try? UnitName(unit))?.template : nil
            let owner = template?.description ?? unit
            inherited[owner] = inherited[owner] ?? entry.desired.placementState(entry.spec)
            specs[unit] = inherited[owner]
        }
        for unit in view.locations.keys.sorted() {
            for place in view.currentLocations(unit) {
                unitsByMachine[place.machine, default: []].append(unit)
            }
        }
    }

    /// Why the unit cannot run on the machine, such as "cordoned"; nil if it can.
    private func obstacle(on machine: String, for unit: String) -> String? {
        guard let record = snapshot.machines[machine] else { return "offline" }
        if snapshot.bans[unit]?.machines.contains(machine) == true { return "banned" }
        guard let name = try? UnitName(unit), let desired = specs[unit] else {
            return "invalid unit file"
        }
        var placement = Placement(seed: 0)
        placement.set(
            machine: machine, Machine(record, snapshot.marks[machine], name: machine), at: .zero)
        let volumes = desired.unitSpec.volumes.map { $0.resolved(for: name) }
        for binding in bindings where binding.unit == name || volumes.contains(binding.volume) {
            placement.set(binding, isStored: true)
        }
        for other in unitsByMachine[machine] ?? [] {
            guard let name = try? UnitName(other), let desired = specs[other] else {
                continue
            }
            placement.set(unit: name, desired)
            placement.set(
                name, on: machine,
                Placement.Assigned(target: .running, revision: desired.revision))
            placement.heard(name, on: machine, .up, version: desired.version)
        }
        placement.set(unit: name, desired)
        let decisions = placement.plan(at: .zero)
        if decisions.contains(.assign(unit, to: machine)) { return nil }
        for case .explain(unit, let reason?) in decisions {
            return PlacementExplainer.singleObstacle(reason)
        }
        return "not eligible"
    }

    /// What makes the machine rank below others that are equally full.
    private func penalties(of machine: String) -> [String] {
        let penalties = placement.penalties(of: machine)
        let percent = { (share: Double) in Int((share * 100).rounded()) }
        var phrases = penalties.hasFullDisk ? ["last choice, because its disk is full"] : []
        if penalties.failingUnits > 0 {
            let amount = percent(penalties.forFailures)
            phrases.append(
                (amount == 0 ? "no penalty" : "penalty of \(amount)% load")
                    + " for \(counted(penalties.failingUnits, "failing unit"))")
        }
        if percent(penalties.forPressure) > 0 {
            phrases.append(
                "penalty of \(percent(penalties.forPressure))% load for CPU, memory or I/O pressure"
            )
        }
        return phrases
    }

    /// "0/1 machines are available: 1 cordoned" → "cordoned"
    private static func singleObstacle(_ reason: String) -> String {
        let words = reason.split(separator: ": ", maxSplits: 1).last ?? ""
        return String(words.drop { $0.isNumber || $0 == " " }.prefix { $0 != ";" })
    }

    /// Counts equal results, and lists the most frequent first.
    private static func counts(_ answers: [String]) -> String {
        Set(answers).sorted().map { answer in (answer, answers.count { $0 == answer }) }
            .sorted { $0.1 > $1.1 }.map { "\($0.1) \($0.0)" }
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
            "  \(counted(answers.count, "machine")): \(PlacementExplainer.counts(answers))"
        ]
            + zip(machines, answers).prefix(Limits.shownReasons).map { machine, answer in
                (["    \(machine): \(answer)"] + penalties(of: machine)).joined(separator: "; ")
            }
    }

    /// The lines of `machine why`: why the other units are not on this machine.
    package func lines(machine: String) -> [String] {
        penalties(of: machine).map { "  \($0)" } + absentUnits(machine)
    }

    private func absentUnits(_ machine: String) -> [String] {
        let present = Set(unitsByMachine[machine] ?? [])
        let others = snapshot.units.filter { unit in
            snapshot.desiredState(of: unit).map { $0.target != .inactive } ?? false
                && !present.contains(unit)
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
