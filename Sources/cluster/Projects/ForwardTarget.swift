package import ClusterModel
internal import Problems
package import UnitFiles
internal import Wire

/// The container to which `martlet port-forward` sends a new connection.
package struct ForwardTarget: Equatable {
    package let unit: UnitName
    package let machine: String

    /// The first healthy one of those that run, or else the first. A template stands for its instances.
    package init?(among names: [UnitName], _ view: ClusterView) {
        let conditions = UnitConditions(view)
        let units = names.flatMap(view.placedUnits).sorted {
            ($0.utf8.count, $0) < ($1.utf8.count, $1)
        }
        let running = units.flatMap { unit in view.currentLocations(unit).map { (unit, $0) } }
            .filter {
                $1.report?.active == "active" && view.machines[$1.machine] != nil
            }
        let healthy = running.first {
            conditions.condition(of: $0, $1) == .healthy && $1.assignment?.target != .gone
        }
        guard let (unit, place) = healthy ?? running.first, let name = UnitName(exactly: unit)
        else {
            return nil
        }
        (self.unit, machine) = (name, place.machine)
    }
}
