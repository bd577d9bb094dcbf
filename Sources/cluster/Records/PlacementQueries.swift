internal import Base
package import ClusterModel
package import Placement
internal import UnitFiles
internal import Wire

extension ClusterView {
    /// The units that `MachineID=` pins to the machine, except jobs, which end on their own.
    package func pinnedUnits(on machine: String) -> Set<String> {
        var specs = SpecCache(self)
        let id = machines[machine]?.id ?? machine
        return Set(
            toMove(from: machine).filter { unit in
                guard let spec = specs[unit]?.spec, !spec.isJob, let name = try? UnitName(unit)
                else { return false }
                return [machine, id, String(id.prefix(8))].contains(
                    spec.resolved(for: name).machine)
            })
    }

    /// Whether the unit has no volume record. For one that keeps data and is assigned, this means that
    /// the leading scheduler is of a release that does not know volumes.
    package func lacksVolumeRecord(_ unit: String) -> Bool {
        var specs = SpecCache(self)
        return specs[unit]?.spec.keepsData == true && volumes?.contains { $0.unit == unit } == false
    }

    /// Whether such a scheduler would move the unit away from its data if the machine were drained.
    package func wouldLoseData(_ unit: String, on machine: String) -> Bool {
        lacksVolumeRecord(unit) && !pinnedUnits(on: machine).contains(unit)
            && machines.keys.contains { $0 != machine && marks[$0]?.cordoned != true }
    }

    /// The scheduler's placement state, rebuilt from the store's current data.
    package func placement() -> Placement {
        var placement = Placement(seed: 0)
        for name in machines.keys.sorted() {
            let machine = Machine(machines[name]!, marks[name], name: name)
            placement.set(machine: name, machine, at: .zero)
        }
        for binding in (volumes ?? []).compactMap(VolumeBinding.init) {
            placement.set(binding, isStored: true)
        }
        for text in locations.keys.sorted() {
            guard let unit = try? UnitName(text) else { continue }
            for place in locations[text]! {
                placement.set(unit, on: place.machine, place.assignment?.assigned)
                placement.heard(
                    unit, on: place.machine, place.report?.condition,
                    version: place.report?.version ?? 0)
            }
        }
        for text in desiredStates.keys.sorted() {
            guard let unit = try? UnitName(text) else { continue }
            var faults: [UnitFault] = []
            let unitSpec = UnitSpec(UnitFile(desiredStates[text]!.text), of: unit, &faults)
            // Only the leading scheduler knows which instances of a job should run.
            guard faults.isEmpty, !unitSpec.isJob else { continue }
            if let run = jobs[text] { Completions.add(run.progress, of: unit, to: &placement) }
            placement.set(unit: unit, desiredStates[text]!.placementState(unitSpec))
        }
        return placement
    }
}
