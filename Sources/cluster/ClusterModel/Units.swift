internal import Base
package import UnitFiles
package import Wire

extension ClusterView {
    /// The units that are assigned, reported or pending, including instances of templates.
    package var units: [String] { unsortedUnits.sorted() }

    package var unsortedUnits: Set<String> {
        let waiting = desiredStates.filter { $1.target != .inactive && !$0.isTemplateName }.keys
        return Set(locations.keys).union(verdicts.keys).union(waiting)
    }

    /// The unit's desired state. An instance without one inherits its template's.
    package func desiredState(of unit: String) -> DesiredUnitRecord? {
        desiredStates.value(ofUnit: unit)
    }

    /// The name under which the unit's desired state is stored: its own, or else its template's.
    package func owner(of unit: String) -> String {
        desiredStates[unit] == nil ? unit.templateName ?? unit : unit
    }

    /// The machines on which the unit is assigned or still active, with their reports.
    package func currentLocations(_ unit: String) -> [UnitLocation] {
        (locations[unit] ?? []).filter {
            $0.assignment?.target != .gone || $0.report?.active == "active"
        }
    }

    /// Whether the unit is started, by its name or by its template's count, and has not ended.
    package func shouldRun(_ unit: String) -> Bool {
        guard let desired = desiredState(of: unit), desired.target == .launched, !hasEnded(unit),
            let name = UnitName(exactly: unit)
        else { return false }
        return desiredStates[unit] != nil || desired.covers(name)
    }

    /// Whether the unit is assigned nowhere, and an online machine has yet to stop it. A client
    /// that may not read assignments sees only the report.
    package func isStopping(_ unit: String) -> Bool {
        let places = (locations[unit] ?? []).filter { machines[$0.machine] != nil }
        return !places.isEmpty
            && places.allSatisfy { place in
                place.assignment.map { $0.target == .gone }
                    ?? (place.report?.active == "deactivating")
            }
    }

    /// `units`, and the jobs that have finished.
    package var listedUnits: [String] {
        unsortedUnits.union(jobs.keys.filter { jobState(of: $0) != nil }).sorted()
    }

    /// Whether the unit passes the filters of `martlet unit list`. `state` is one of systemd's active
    /// states, "pending", or the state of a job.
    package func isListed(_ unit: String, state: String?, on machine: String? = nil) -> Bool {
        let places = currentLocations(unit).filter { (machine ?? $0.machine) == $0.machine }
        guard places.isEmpty else {
            return state == nil || places.contains { $0.report?.active == state }
        }
        guard let job = jobState(of: unit) else {
            return machine == nil && (state ?? "pending") == "pending"
        }
        return [nil, jobResults(of: unit).first?.machine].contains(machine)
            && [nil, job.activeState, job.rawValue].contains(state)
    }

    /// The units that follow the desired state stored under `name`: the unit itself, or those
    /// instances of a template that have no desired state of their own. Only units that are
    /// assigned or reported are listed.
    package func placedUnits(of name: UnitName) -> [String] {
        guard name.isTemplate else {
            return locations[name.description] == nil ? [] : [name.description]
        }
        return locations.keys.filter { owner(of: $0) == name.description }.sorted()
    }
}

extension String {
    /// For the name of an instance or a template, that of the template. It does not validate the
    /// name, so that it is fast enough for every unit of a cluster.
    package var templateName: String? {
        guard let at = utf8.firstIndex(of: UInt8(ascii: "@")),
            let dot = utf8.lastIndex(of: UInt8(ascii: ".")), at < dot
        else { return nil }
        return String(self[...at]) + self[dot...]
    }

    package var isTemplateName: Bool { templateName == self }
}

extension UnitName {
    /// Fails unless `text` is a full name, as keys have it.
    package init?(exactly text: String) {
        guard let name = try? UnitName(text), name.description == text else { return nil }
        self = name
    }

    /// For a template where an instance is needed.
    package var adviceToNameInstance: String {
        "'\(self)' is a template: specify an instance, such as '\(instance(1))'"
    }
}

extension DesiredUnitRecord {
    package var hash: UInt64 { Hash64.of(Array(text.utf8)) }

    /// The number of instances of a template: from `martlet unit scale`, or else from `Count=`.
    package func instanceCount(_ spec: UnitSpec) -> Int? { count > 0 ? Int(count) : spec.count }

    /// What the unit is, at its present number of instances.
    package func lifecycle(_ spec: UnitSpec) -> Lifecycle {
        var scaled = spec
        scaled.count = instanceCount(spec)
        return scaled.lifecycle
    }

    /// Whether `instance` is one of those that this template's count covers.
    package func covers(_ instance: UnitName) -> Bool {
        guard let template = instance.template, let number = instance.instance.flatMap({ Int($0) })
        else { return false }
        return number > 0 && number <= instanceCount(UnitSpec(text, of: template)) ?? 0
            && template.instance(number) == instance
    }
}

extension UnitReport {
    /// Identifies what runs: the hash of the unit file, and the restart counter.
    package static func version(_ hash: UInt64, _ restarts: UInt64) -> UInt64 {
        Hash64.of(Array("\(hash) \(restarts)".utf8))
    }

    package var version: UInt64 { UnitReport.version(hash, restarts) }

    /// Why it does not run: the scheduler's finding, or else how its process ended.
    package var cause: String { trouble.isEmpty ? failure : trouble }

    /// Such as "3 restarts; last exit: exited with status 1"; nil if it has never been restarted.
    package var restartSummary: String? {
        guard automaticRestarts > 0 else { return nil }
        return "\(counted(automaticRestarts, "restart")); last exit: \(lastExit)"
    }

    /// Its process has exited, and `Restart=` is going to start it again.
    package var awaitsRestart: Bool { sub.hasPrefix("auto-restart") }
}
