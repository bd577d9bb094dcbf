/// The unit files that a unit's instances have when a rolling update begins.
struct PreviousFiles {
    private var running: [Controller.Edition] = []
    private var unseen: [Controller.Edition] = []
    /// The hashes of files with which an instance is down.
    private var down: Set<UInt64> = []

    var isEmpty: Bool { running.isEmpty && unseen.isEmpty && down.isEmpty }

    /// Those that a rollback may return to. The file of an instance on a lost machine counts unless
    /// another instance is down with it.
    var good: [Controller.Edition] { running + unseen.filter { !down.contains($0.hash) } }

    mutating func add(_ edition: Controller.Edition, _ status: Placement.AssignmentStatus) {
        let hasEnded = status.condition == .ended && status.version == edition.version
        if status.isSteady(by: edition) || hasEnded {
            running.append(edition)
        } else if status.isMachinePresent {
            down.insert(edition.hash)
        } else {
            unseen.append(edition)
        }
    }
}
