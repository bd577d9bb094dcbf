internal import Base
internal import Fleet
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// Why units are where they are: the rules that place them are asked about one machine at a time.
struct UnitReasons {
    private let book: UnitBook
    /// What each machine has.
    private var tenants: [String: [String]] = [:]

    init(_ book: UnitBook) {
        self.book = book
        for unit in book.places.keys.sorted() {
            for place in book.kept(unit) { tenants[place.machine, default: []].append(unit) }
        }
    }

    /// What speaks against the machine, as in "without the labels"; nil: nothing.
    private func objection(to machine: String, for unit: String) -> String? {
        guard let name = try? UnitName(unit), let record = book.machines[machine],
            let wish = wish(unit, name)
        else { return "not known" }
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
        return "not fit for it"
    }

    private func wish(_ unit: String, _ name: UnitName) -> Placement.Wish? {
        guard var wish = book.wish(of: unit) else { return nil }
        wish.target = .launched
        var faults: [UnitFault] = []
        let demand = Demand(UnitFile(wish.text), of: name, &faults)
        return faults.isEmpty ? wish.wish(demand) : nil
    }

    /// "none of 1 machines suits: 1 without the labels" → "without the labels"
    private static func short(_ reason: String) -> String {
        let words = reason.split(separator: ": ", maxSplits: 1).last ?? ""
        return String(words.drop { $0.isNumber || $0 == " " }.prefix { $0 != ";" })
    }

    /// How many there are of each answer, the most frequent first.
    private static func counts(_ answers: [String]) -> String {
        Set(answers).sorted().map { answer in (answer, answers.count { $0 == answer }) }
            .sorted { $0.1 > $1.1 }.map { "\(Spelling.count($0.1)) \($0.0)" }
            .joined(separator: ", ")
    }

    /// What speaks against each machine.
    func lines(unit: String) -> [String] {
        let homes = book.kept(unit).map(\.machine)
        let machines = book.machines.keys.sorted().prefix(Limits.reasons)
        guard !machines.isEmpty, book.wish(of: unit) != nil else { return [] }
        let answers = machines.map { machine in
            homes.contains(machine) ? "here" : objection(to: machine, for: unit) ?? "would do"
        }
        return ["  of \(Spelling.count(answers.count, "machine")): \(UnitReasons.counts(answers))"]
            + zip(machines, answers).prefix(Limits.shownReasons).map { "    \($0): \($1)" }
    }

    /// What is not there, and why.
    func lines(machine: String) -> [String] {
        let others = book.units.filter { unit in
            book.wish(of: unit).map { $0.target != .inactive } ?? false
                && !(tenants[machine] ?? []).contains(unit)
        }.prefix(Limits.reasons)
        guard !others.isEmpty else { return ["  all units are here"] }
        let answers = others.map { unit in
            objection(to: machine, for: unit)
                ?? (book.kept(unit).isEmpty ? "to be placed" : "as well off where they are")
        }
        return ["  not here: \(UnitReasons.counts(answers))"]
            + zip(others, answers).filter { book.kept($0.0).isEmpty }.prefix(Limits.shownReasons)
            .map { "    '\($0)' waits; here: \($1)" }
    }
}
