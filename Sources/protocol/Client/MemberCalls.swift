internal import Base
internal import EventLoop
package import Wire

/// Calls that change who belongs to a cluster, and how it goes from version to version.
extension Client {
    @discardableResult
    package func updateMember(
        _ request: MemberUpdateRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<MemberListResponse>
    ) -> RetriedCall {
        write(.memberUpdate, request, policy, then)
    }

    @discardableResult
    package func replaceMember(
        _ request: MemberReplaceRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<MemberListResponse>
    ) -> RetriedCall {
        write(.memberReplace, request, policy, then)
    }

    @discardableResult
    package func clusterVersion(
        _ request: ClusterVersionRequest = .init(), _ policy: CallPolicy = .init(),
        then: @escaping Then<ClusterVersionResponse>
    ) -> RetriedCall {
        read(.clusterVersion, request, policy, then)
    }
}
