internal import Base
package import UnitFiles

/// The machine IDs that the stored assignments of units with data name.
///
/// A machine that was installed again ignores an assignment that names its earlier ID. The unit's
/// bindings do not always show that, because an operator may have moved them to the new ID already.
struct RequiredIDs: Equatable, Sendable {
    /// By machine and unit.
    private var ids: [String: [String: String]] = [:]
    /// The machines whose assignments must be compared with their ID.
    private var unchecked: Set<String> = []

    /// Empty: the unit has no assignment there, or one for any ID.
    mutating func set(_ id: String, of unit: String, on machine: String) {
        guard !id.isEmpty || ids[machine] != nil else { return }
        ids[machine, default: [:]][unit] = id.isEmpty ? nil : id
        if ids[machine]?.isEmpty == true { ids[machine] = nil }
    }

    mutating func check(_ machine: String) { unchecked.insert(machine) }

    /// Forgets and returns the assignments that are ignored, and that no decision replaces.
    mutating func takeIgnored(
        by machines: [String: Machine], after decisions: [Controller.Decision]
    ) -> [(unit: String, machine: String)] {
        for decision in decisions where !ids.isEmpty {
            switch decision {
            case .assign(let unit, let machine, _, _), .release(let unit, let machine):
                set("", of: unit, on: machine)
            case .explain, .setUpdateStatus, .noteRun, .revert, .noteReboot, .bind, .unbind: break
            }
        }
        var ignored: [(unit: String, machine: String)] = []
        for machine in exchange(&unchecked, with: []).sorted() {
            guard let id = machines[machine]?.id, !id.isEmpty else { continue }
            for unit in (ids[machine] ?? [:]).filter({ $0.value != id }).keys.sorted() {
                set("", of: unit, on: machine)
                ignored.append((unit, machine))
            }
        }
        return ignored
    }
}

extension Controller {
    /// The machine ID that the unit's stored assignment names; empty for any.
    package mutating func set(requiredID id: String, of unit: UnitName, on machine: String) {
        requiredIDs.set(id, of: unit.description, on: machine)
        if !id.isEmpty, id != machines[machine]?.id { requiredIDs.check(machine) }
    }

    /// Removes the assignments that machines ignore. The next plan places those units by their data.
    mutating func releaseIgnored(at now: Instant, _ decisions: inout [Decision]) {
        for (name, machine) in requiredIDs.takeIgnored(by: machines, after: decisions) {
            guard let unit = try? UnitName(name) else { continue }
            release(unit, from: machine, &decisions)
            wake(at: now)
        }
    }
}
