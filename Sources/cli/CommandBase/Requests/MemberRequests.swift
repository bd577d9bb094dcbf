internal import Client
package import Wire

extension CommandContext {
    package func members() throws(CommandError) -> MemberListResponse {
        try call("list members") { $0.members(self.retryPolicy, then: $1) }
    }
}
