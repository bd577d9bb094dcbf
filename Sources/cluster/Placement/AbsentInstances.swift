internal import Base
internal import UnitFiles

/// Holds a reboot back while a service with data lacks instances.
///
/// The rebooting machine checks the registered instances itself. Only the scheduler knows of those
/// that are not registered, because they wait for their machine or are still starting.
extension Controller {
    /// Why the unit must not stop with its machine yet.
    mutating func absenceReason(for unit: UnitName, on machine: String) -> String? {
        let statuses = placement.statuses(of: unit)
        guard statuses.contains(where: { $0.machine == machine && $0.condition == .up }) else {
            return nil
        }
        let (healthy, absent) = placement.otherInstances(of: unit, besides: machine)
        guard let first = absent.min(), let text = desiredState(of: unit.description)?.edition.text,
            healthy < UnitFile(text).serviceMinimum
        else { return nil }
        return "still running '\(unit)' until '\(first)' is back: its service would have "
            + counted(healthy, "healthy instance")
    }
}

extension Placement {
    /// The instances of the unit's template that have their data on other machines.
    fileprivate mutating func otherInstances(of unit: UnitName, besides machine: String)
        -> (healthy: Int, absent: [UnitName])
    {
        guard let own = places[unit.description], let family = jobs[Int(own)].family else {
            return (0, [])
        }
        var (healthy, absent) = (0, [UnitName]())
        for job in families[Int(family)].members.map({ Int($0) })
        where jobs[job].target == .running {
            let present = statuses(of: jobs[job].name).filter(\.isMachinePresent)
            guard !present.contains(where: { $0.machine == machine }) else { continue }
            if present.contains(where: { $0.condition == .up }) {
                healthy += 1
            } else if present.allSatisfy({ $0.condition ?? .down == .down }),
                dataSites(of: job).contains(where: { $0.machine != machine })
            {
                absent.append(jobs[job].name)
            }
        }
        return (healthy, absent)
    }
}
