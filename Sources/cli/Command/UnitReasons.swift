internal import Base
internal import Fleet
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// Explains scheduling decisions by running the placement rules against one machine at a time.
struct UnitReasons {
    private let book: UnitBook
    /// The units assigned to each machine.
    private var tenants: [String: [String]] = [:]

    init(_ book: UnitBook) {
        self.book = book
        for unit in book.places.keys.sorted() {
            for place in book.kept(unit) { tenants[place.machine, default: []].append(unit) }
        }
    }

    /// Why the unit cannot run on the machine, such as "cordoned"; nil if it can.
    private func objection(to machine: String, for unit: String) -> String? {
        guard let record = book.machines[machine] else { return "offline" }
        guard let name = try? UnitName(unit), let wish = wish(unit, name) else {
            return "invalid unit file"
        }
        var placement = Placement(seed: 0)
        placement.set(
            machine: machine, Machine(record, book.marks[machine], name: machine), at: .zero)
        for other in tenants[machine] ?? [] {
            guard let name = try? UnitName(other), let wish = self.wish(other, name) else {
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
        for case .explain(unit, let reason?) in decisions { return UnitReasons.short(reason) }
        return "not eligible"
    }

    /// The unit's spec as if it had been started; nil if its file is missing or invalid.
    private func wish(_ unit: String, _ name: UnitName) -> Placement.Wish? {
        guard var wish = book.wish(of: unit) else { return nil }
        wish.target = .launched
        var faults: [UnitFault] = []
        // An inherited file is parsed under the template's name: only there is Count= valid.
        let owner = book.wishes[unit] == nil ? name.template ?? name : name
        let demand = Demand(UnitFile(wish.text), of: owner, &faults)
        return faults.isEmpty ? wish.wish(demand) : nil
    }

    /// "0/1 machines are available: 1 cordoned" → "cordoned"
    private static func short(_ reason: String) -> String {
        let words = reason.split(separator: ": ", maxSplits: 1).last ?? ""
        return String(words.drop { $0.isNumber || $0 == " " }.prefix { $0 != ";" })
    }

    /// Counts equal results, and lists the most frequent first.
    private static func counts(_ answers: [String]) -> String {
        Set(answers).sorted().map { answer in (answer, answers.count { $0 == answer }) }
            .sorted { $0.1 > $1.1 }.map { "\(Spelling.count($0.1)) \($0.0)" }
            .joined(separator: ", ")
    }

    /// The lines of `unit why`: for each machine, whether the unit can run there.
    func lines(unit: String) -> [String] {
        let homes = book.kept(unit).map(\.machine)
        let machines = book.machines.keys.sorted().prefix(Limits.reasons)
        guard !machines.isEmpty, book.wish(of: unit) != nil, !unit.contains("@.") else { return [] }
        let answers = machines.map { machine in
            homes.contains(machine) ? "assigned" : objection(to: machine, for: unit) ?? "eligible"
        }
        return ["  \(Spelling.count(answers.count, "machine")): \(UnitReasons.counts(answers))"]
            + zip(machines, answers).prefix(Limits.shownReasons).map { "    \($0): \($1)" }
    }

    /// The lines of `machine why`: why the other units are not on this machine.
    func lines(machine: String) -> [String] {
        let others = book.units.filter { unit in
            book.wish(of: unit).map { $0.target != .inactive } ?? false
                && !(tenants[machine] ?? []).contains(unit)
        }.prefix(Limits.reasons)
        guard !others.isEmpty else { return ["  no other units to schedule"] }
        let answers = others.map { unit in
            objection(to: machine, for: unit)
                ?? (book.kept(unit).isEmpty ? "eligible" : "already assigned elsewhere")
        }
        return ["  units not on this machine: \(UnitReasons.counts(answers))"]
            + zip(others, answers).filter { book.kept($0.0).isEmpty }.prefix(Limits.shownReasons)
            .map { "    '\($0)' is pending; this machine: \($1)" }
    }
}
