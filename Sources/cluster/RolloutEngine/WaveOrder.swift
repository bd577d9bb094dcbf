internal import ClusterModel
internal import VolumeControl

/// The machines that the next wave is chosen from.
///
/// One worker and one follower are the canaries. The other workers follow in waves that are at most
/// as large as all that is done, so that there is room for their units on changed machines. Members
/// come last, one at a time, and the leader last of all, so that leadership moves once.
///
/// Two rules come before those. A machine waits for those that have the standby copies of its volumes,
/// so that each volume switches once. And one that is being emptied may be gone before its turn.
struct WaveOrder {
    let candidates: [String]
    let size: Int
    let isCanary: Bool
    /// The machines that install the release ahead of their turn.
    let upcoming: [String]

    /// `changed` are the machines that have passed with the change, and `done` counts all that have
    /// passed. A rollback has no canaries.
    init(
        _ remaining: [String], changed: [String], done: Int, voters: [RebootSurvey.Voter],
        parallel: Int, switches: PlannedSwitches, in view: ClusterView, isRollback: Bool = false
    ) {
        let staying = remaining.filter { !view.isEmptying($0) }
        let remaining = switches.unblocked(among: staying.isEmpty ? remaining : staying)
        let members = Set(voters.map(\.machine))
        let leader = voters.first(where: \.isLeader)?.machine
        let workers = remaining.filter { !members.contains($0) }
        let followers = remaining.filter { members.contains($0) && $0 != leader }
        let last = remaining.filter { $0 == leader }
        if !isRollback, !workers.isEmpty, changed.allSatisfy(members.contains) {
            (candidates, size, isCanary) = (workers, 1, true)
        } else if !isRollback, !followers.isEmpty, !changed.contains(where: members.contains) {
            (candidates, size, isCanary) = (followers, 1, true)
        } else if !workers.isEmpty {
            (candidates, isCanary) = (workers, false)
            size = max(1, isRollback ? parallel : min(parallel, done))
        } else {
            (candidates, size) = (followers.isEmpty ? last : followers, 1)
            isCanary = !isRollback && changed.isEmpty
        }
        upcoming = isCanary ? [] : Array((workers + followers + last).prefix(2 * parallel))
    }
}
