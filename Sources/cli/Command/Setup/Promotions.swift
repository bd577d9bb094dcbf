internal import Base
internal import ClusterCommands
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Membership
internal import Problems
internal import Wire

/// Makes workers members.
struct Promotions {
    let session: CommandContext
    let folder: OperatorFolder

    /// Promotes workers until the number of members is right, or `upTo`. Returns their names.
    func fill(upTo largest: Int = .max, earlier: [Problem]) throws(CommandError) -> [String] {
        let (view, members) = (
            try ClusterWait(session).working().view, try session.members().members
        )
        let workers = Membership(view, members: members).changes().promotions.prefix(
            max(0, largest - members.count))
        for worker in workers { try promote(worker, earlier: earlier) }
        if !workers.isEmpty { try MemberFollowing(session, folder).follow() }
        return Array(workers)
    }

    func promote(_ worker: String, earlier: [Problem]?) throws(CommandError) {
        session.note("making '\(worker)' a member")
        let listed = try session.members().members.compactMap(ClusterMember.init)
        try RoleOrders(session).promote(
            worker, with: folder.cloudConfig(of: .member, listing: listed))
        try ClusterWait(session).settle(
            [], members: [worker], earlier: earlier, done: "'\(worker)' was told to become a member"
        )
    }
}
