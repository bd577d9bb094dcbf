internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// The confinements of this machine's units.
struct UnitConfinements {
    /// By unit; each is the one that its files were last written with, or are about to be.
    var records: [String: Confinement] = [:]
    /// What is reported for a unit whose assignment breaks its confinement.
    var refusals: [String: UnitReport] = [:]
}

extension Agent {
    /// Whether the assignment breaks its confinement. Nothing of it reaches the machine then, and what
    /// ran under its name is removed, because that may have needed a grant that is gone.
    mutating func refuses(_ assignment: Assignment, of name: String) -> Bool {
        let wasRefused = confinements.refusals.removeValue(forKey: name) != nil
        guard let unit = UnitName(exactly: name),
            let fault = assignment.confinement?.fault(in: assignment.text, of: unit)
        else {
            if wasRefused { assignments.rejected.remove(name) }
            return false
        }
        assignments.unchecked[name] = nil
        reject(name, assignment, because: fault.description)
        confinements.refusals[name] = UnitReport(refusing: assignment, because: fault.description)
        if reconciler.runtimeOptions(of: name) != nil {
            setDesired(name, Assignment(target: .gone), isFromSnapshot: false)
        }
        return true
    }

    /// Call it before the reconciler gets the assignment. A container restarts to enter or to leave its
    /// user namespace, but not for new limits.
    mutating func acceptConfinement(of assignment: Assignment, for name: String) {
        let (old, new) = (confinements.records[name], assignment.confinement)
        guard assignment.target != .gone, old != new else { return }
        confinements.records[name] = new
        guard let current = reconciler.installedState(of: name) else { return }
        if (old == nil) != (new == nil) { reconciler.reinstall(name) }
        // A unit that is not restarted has its files written all the same, for its next start.
        guard current.text == assignment.text, reconciler.installedState(of: name) != nil else {
            return
        }
        effects.append(.file(.install(name, text: current.text, new)))
        reconciler.saveAgain(name)
        reconciler.requireReload()
    }

    /// The units of a namespace share the slice that has its limits, and each writes it with its own
    /// files. A replica that has failed to enter a confinement must not leave the limits to the others.
    mutating func forgetConfinement(of name: String) {
        guard confinements.records.removeValue(forKey: name)?.change != nil else { return }
        let namespace = UnitName(exactly: name)?.namespace
        for other in reconciler.running
        where other != name && UnitName(exactly: other)?.namespace == namespace {
            guard let current = reconciler.installedState(of: other) else { continue }
            effects.append(.file(.install(other, text: current.text, confinements.records[other])))
            return reconciler.requireReload()
        }
    }
}

extension UnitReport {
    init(refusing assignment: Assignment, because reason: String) {
        self.init(
            active: "failed", sub: "refused", hash: assignment.desiredUnit.hash, trouble: reason,
            hopeless: true, restarts: assignment.restarts)
    }
}
