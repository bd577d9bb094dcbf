internal import Base
internal import UnitFiles

/// The instances of a template that do not go down with one machine.
///
/// A rebooting machine checks the registered instances itself. Only the scheduler knows of those
/// that are not registered, because they wait for their machine or are still starting.
private struct OtherInstances {
    var healthy = 0
    /// These have their data on another machine, and do not run there yet.
    var absent: [UnitName] = []

    init(of unit: UnitName, besides machine: String, in placement: inout Placement) {
        guard let own = placement.places[unit.description],
            let family = placement.jobs[Int(own)].family
        else { return }
        for job in placement.families[Int(family)].members.map({ Int($0) })
        where placement.jobs[job].target == .running {
            let name = placement.jobs[job].name
            let present = placement.statuses(of: name).filter(\.isMachinePresent)
            guard !present.contains(where: { $0.machine == machine }) else { continue }
            if present.contains(where: { $0.condition == .up }) {
                healthy += 1
            } else if present.allSatisfy({ $0.condition ?? .down == .down }),
                placement.dataSites(of: job).contains(where: { $0.machine != machine })
            {
                absent.append(name)
            }
        }
    }
}

extension Controller {
    /// Why a unit with data must not stop with its machine yet.
    mutating func absenceReason(for unit: UnitName, on machine: String) -> String? {
        let statuses = placement.statuses(of: unit)
        guard statuses.contains(where: { $0.machine == machine && $0.condition == .up }) else {
            return nil
        }
        let others = OtherInstances(of: unit, besides: machine, in: &placement)
        guard let first = others.absent.min(),
            let text = desiredState(of: unit.description)?.edition.text,
            others.healthy < UnitFile(text).serviceMinimum
        else { return nil }
        return "still running '\(unit)' until '\(first)' is back: its service would have "
            + counted(others.healthy, "healthy instance")
    }
}
