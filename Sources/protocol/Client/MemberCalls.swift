package import Wire

/// Calls that change who belongs to a cluster, and how it goes from version to version.
extension Client {
    @discardableResult
    package func updateMember(
        _ request: MemberUpdateRequest, _ policy: Patience = .init(),
        then: @escaping Then<MemberListResponse>
    ) -> Errand {
        write(.memberUpdate, request, policy, then)
    }

    @discardableResult
    package func replaceMember(
        _ request: MemberReplaceRequest, _ policy: Patience = .init(),
        then: @escaping Then<MemberListResponse>
    ) -> Errand {
        write(.memberReplace, request, policy, then)
    }

    @discardableResult
    package func clusterVersion(
        _ request: ClusterVersionRequest = .init(), _ policy: Patience = .init(),
        then: @escaping Then<ClusterVersionResponse>
    ) -> Errand {
        read(.clusterVersion, request, policy, then)
    }
}
