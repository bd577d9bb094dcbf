internal import Base
internal import Client
package import CommandBase
internal import EventLoop
package import Wire

extension CommandContext {
    /// A leader hands over before it is removed, and its successor is busy until its first commit.
    @discardableResult
    package func remove(_ member: MemberInfo, with folder: OperatorFolder? = nil)
        throws(CommandError) -> MemberListResponse
    {
        try MemberFollowing(self, folder).follow(leaving: member)
        let deadline = Loop.clock + (retryPolicy.timeout ?? CommandBase.Limits.timeout)
        while true {
            let answer: MemberListResponse? = try call("remove member '\(member.name)'") {
                client, then in
                client.removeMember(MemberRemoveRequest(id: member.id), retryPolicy) { result in
                    if case .failure(let failure) = result, failure.code == .membershipBusy,
                        Loop.clock < deadline
                    {
                        return then(.success(nil))
                    }
                    then(result.map { $0 })
                }
            }
            if let answer { return answer }
            _ = loop.run(for: .milliseconds(100)) { false }
        }
    }
}
