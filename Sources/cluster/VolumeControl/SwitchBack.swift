internal import ClusterModel
internal import Volumes
internal import Wire

extension OperationSteps {
    /// Ends an operation whose units have not become healthy on its target. A planned switch then
    /// goes back.
    func failStart(_ operation: VolumeOperation, of group: VolumeGroup, _ fault: String) {
        guard var planned = operation.plannedSwitch, !planned.goesBack else {
            let reason = "the data is now on '\(operation.target)', and the earlier copy is kept"
            return draft.enter(.failed, operation, reason: "\(reason), but \(fault)")
        }
        (planned.goesBack, planned.fault) = (true, String(fault.prefix(Limits.reason)))
        if group.isOnline(draft.view.machines) {
            // A unit that keeps crashing may look healthy at this moment.
            planned.unit =
                draft.fault(of: group)?.unit ?? draft.view.runningUnits(of: group).first ?? ""
        }
        draft.enter(
            .failed, operation, reason: "the data goes back to '\(operation.source)', as \(fault)")
        // The units may have taken writes, so the copy that they have left cannot be promoted.
        var back = VolumeOperation(.move, of: group, to: operation.source, in: draft.view)
        (back.id, back.cluster, back.automatic) = (draft.newID(), operation.cluster, true)
        (back.targetID, back.needsLostSource) = (operation.sourceID, false)
        back.plannedSwitch = planned
        draft.enter(.requested, back)
    }
}
