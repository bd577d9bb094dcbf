import Placement
import UnitFiles
import Wire

/// What the checks of decisions and of convergence must know about units with data.
extension LeaderView {
    private func records(of unit: UnitName) -> [VolumeRecord] {
        volumes.values.filter { $0.unit == unit.description }
    }

    private func isIntact(_ record: VolumeRecord) -> Bool {
        machine(record.machine).map { record.machineID.isEmpty || $0.id == record.machineID }
            ?? false
    }

    func mayBeHeldByData(_ unit: UnitName, _ world: World) -> Bool {
        let assigned = places(unit.description).map { assignment(unit.description, on: $0)?.text }
        return world.volumes.mayHold(
            unit, assigned + [desiredStates.value(ofUnit: unit.description)?.text])
    }

    /// The instances of a job run in order, so one that waits for its data holds up the later ones.
    func followsPendingInstance(_ unit: UnitName, _ world: World) -> Bool {
        guard let template = unit.template, let number = Int(unit.instance!) else { return false }
        return mayBeHeldByData(unit, world)
            && (1..<number).contains { pendingReason(template.instance($0).description) != nil }
    }

    /// Whether the unit's records say that its data is not on this machine.
    func hasDataElsewhere(_ unit: UnitName, than machine: String) -> Bool {
        records(of: unit).contains { $0.machine == machine ? !isIntact($0) : !$0.abandoned }
    }

    /// Whether all of the unit's data is on one machine, and nothing else speaks against that one.
    func mayStartOnItsData(_ unit: UnitName, _ spec: UnitSpec, _ world: World) -> Bool {
        let records = records(of: unit)
        guard spec.keepsData, let home = records.first?.machine,
            records.allSatisfy({ $0.machine == home && !$0.abandoned && isIntact($0) })
        else { return false }
        return obstacle(unit, spec, on: home, world) == nil
            && !isReplaced(unit, spec, on: home, world)
    }
}
