internal import ClusterModel

/// The machines that the next wave is chosen from.
///
/// One worker and one follower are the canaries. The other workers follow in waves that are at most
/// as large as all that is done, so that there is room for their units on changed machines. Members
/// come last, one at a time, and the leader last of all, so that leadership moves once.
struct WaveOrder {
    let candidates: [String]
    let size: Int
    let isCanary: Bool
    /// All the machines, in the order of their turns after the canaries.
    let queue: [String]

    /// `changed` are the machines that have passed with the change, and `done` counts all that have
    /// passed. A rollback has no canaries.
    init(
        _ remaining: [String], changed: [String], done: Int, voters: [RebootSurvey.Voter],
        parallel: Int, isRollback: Bool = false
    ) {
        let members = Set(voters.map(\.machine))
        let leader = voters.first(where: \.isLeader)?.machine
        let workers = remaining.filter { !members.contains($0) }
        let followers = remaining.filter { members.contains($0) && $0 != leader }
        let last = remaining.filter { $0 == leader }
        queue = workers + followers + last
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
    }
}
