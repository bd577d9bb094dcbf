internal import ClusterModel
package import UnitFiles
package import Wire

/// A request to change a unit that is stored already.
package enum UnitEdit: Equatable {
    case stop
    case unload
    case restart
    case scale(UInt32)
    /// Without a text, the unit keeps its file.
    case update(text: String?, resume: Bool = false, pause: Bool = false)

    /// Goes back to the file from before the update that `record` describes.
    package static func revert(_ name: UnitName, _ record: RolloutRecord?) throws(PlanRefusal)
        -> UnitEdit
    {
        guard let record, !record.before.isEmpty else {
            throw .failed("cannot roll back '\(name)': no previous unit file is recorded")
        }
        guard record.phase != .reverted else {
            throw .failed("'\(name)' was already rolled back: \(record.reason)")
        }
        return .update(text: record.before)
    }

    package func change(of name: UnitName, _ stored: StoredUnitSpec) throws(PlanRefusal)
        -> UnitChange
    {
        var desired = stored.spec
        switch self {
        case .stop:
            // systemd may have started a loaded unit as a dependency; its machine needs a new assignment.
            // A job would take that for a new run.
            if desired.target == .loaded, !desired.isJob(name) { desired.restarts += 1 }
            desired.target = .loaded
        case .unload: desired.target = .inactive
        case .restart:
            desired.target = .launched
            desired.restarts += 1
        case .scale(let count):
            try UnitEdit.checkScaling(desired, of: name, to: count)
            desired.count = count
            desired.target = count == 0 ? .inactive : .launched
        case .update(let text, let resume, let pause):
            desired.text = text ?? desired.text
            if resume {
                desired.approved = desired.hash
                desired.paused = 0
            }
            if pause { desired.paused = desired.hash }
        }
        return UnitChange(name: name, old: stored, new: desired)
    }

    private static func checkScaling(
        _ desired: DesiredUnitRecord, of name: UnitName, to count: UInt32
    )
        throws(PlanRefusal)
    {
        let spec = UnitSpec(desired.text, of: name)
        guard !spec.isGlobal else {
            throw .failed("cannot scale '\(name)': it runs on every machine (Global=)")
        }
        guard count > desired.instanceCount(spec) ?? 0 else { return }
        do throws(UnitFault) {
            try UnitCost.check(
                desired.text, spec, of: name, instances: Int(count) + spec.update.surge)
        } catch {
            throw .failed("cannot scale '\(name)': \(error)")
        }
    }
}
