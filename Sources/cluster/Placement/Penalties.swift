internal import UnitFiles

/// Penalties make a machine rank as if it were fuller than it is.
///
/// They depend only on current records, so a penalty ends with its cause, survives a change of
/// leader, and can be explained by the CLI.
extension Placement {
    /// A machine's penalties, each as a fraction of its capacity.
    package struct Penalties: Equatable, Sendable {
        /// The units that keep failing there. The instances of a template count as one.
        package var failingUnits = 0
        package var forFailures = 0.0
        package var forPressure = 0.0
        package var hasFullDisk = false
    }

    package func penalties(of machine: String) -> Penalties {
        guard let host = machines.known(machine) else { return Penalties() }
        return Penalties(
            failingUnits: machines.hosts[host].failing.count,
            forFailures: machines.capacities[host].failurePenalty,
            forPressure: machines.capacities[host].pressure,
            hasFullDisk: machines.capacities[host].hasFullDisk)
    }

    /// By unit, the machines that it has had to leave after repeated failures, and may not return to yet.
    package var bans: [String: [String]] {
        var bans: [String: [String]] = [:]
        for (job, extra) in extras {
            let hosts = extra.failures.filter {
                $0.revision == jobs[job].revision
                    && jobs[job].assignments[on: $0.host]?.assigned?.target == nil
            }
            guard !hosts.isEmpty else { continue }
            bans[jobs[job].name.description] = hosts.map { machines.hosts[$0.host].name }.sorted()
        }
        return bans
    }

    /// One failing unit is probably faulty itself; only further ones count against the machine.
    mutating func countFailing(_ job: Int, on host: Int, _ sign: Int) {
        let name = (jobs[job].name.template ?? jobs[job].name).description
        let count = machines.hosts[host].failing[name, default: 0] + sign
        machines.hosts[host].failing[name] = count > 0 ? count : nil
        let further = max(0, machines.hosts[host].failing.count - 1)
        machines.capacities[host].failurePenalty = min(1, Double(further) * Limits.failure)
        shortlists.forget()
    }
}
