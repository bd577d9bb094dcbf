internal import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// Keeps the units that a confined project may not have away from placement, and gives the others'
/// assignments their `Confinement`.
///
/// The machines check as well. The leader checks because placement alone would already bind a volume or
/// displace other units. It reads everything again when a confinement changes.
struct ConfinedUnits {
    var records: [String: Confinement] = [:]
    /// Those of the units that placement has, by project.
    private var demands: [String: [UnitName: ProjectDemand]] = [:]
    /// The units that wait until their project is within its limits again.
    private var waiting: [UnitName: DesiredUnitRecord] = [:]
    /// The assignments that this leader has found, until its first plan.
    private var found: [KeyValue] = []

    /// What an assignment of this edition has.
    func record(of unit: String, _ edition: Controller.Edition) -> Confinement? {
        guard !records.isEmpty, let name = UnitName(exactly: unit) else { return nil }
        return record(of: name)?.assigned(to: name, version: edition.version)
    }

    private func record(of unit: UnitName) -> Confinement? {
        unit.namespace.flatMap { records[String($0)] }
    }

    /// Returns why the unit is to stay as it is; nil if placement may have it.
    mutating func admit(_ desired: DesiredUnitRecord?, as unit: UnitName) -> String? {
        guard let record = record(of: unit) else { return nil }
        let project = String(unit.namespace ?? "")
        waiting[unit] = nil
        if let fault = desired.flatMap({ record.fault(in: $0.text, of: unit) }) {
            return fault.description
        }
        let demand = desired.map { ProjectDemand($0, of: unit) }
        let others = (demands[project] ?? [:]).filter { $0.key != unit }.values
        if let demand, let excess = record.excess(others.reduce(demand, +), of: project) {
            waiting[unit] = desired
            return excess
        }
        demands[project, default: [:]][unit] = demand
        return nil
    }

    func waitingUnits(beside unit: UnitName) -> [(key: UnitName, value: DesiredUnitRecord)] {
        waiting.filter { $0.key.namespace == unit.namespace }.sorted { $0.key < $1.key }
    }

    mutating func remember(assignment pair: KeyValue) { found.append(pair) }

    /// The writes that bring those assignments up to date.
    mutating func takeCorrections(while leadership: Compare) -> [TxnRequest] {
        defer { found = [] }
        return found.compactMap { pair in
            guard
                case .assignment(let unit, _, var assignment?)? = ClusterRecord(
                    key: pair.key, value: pair.value),
                assignment.target != .gone,
                case let wanted = record(of: unit, assignment.edition),
                assignment.confinement != wanted
            else { return nil }
            assignment.confinement = wanted
            let isUnchanged = Compare(target: .mod, key: pair.key, number: pair.modRevision)
            return TxnRequest(
                compare: [leadership, isUnchanged], success: [.put(pair.key, assignment.encoded)])
        }
    }
}
