internal import Base
internal import EventLoop
package import Wire

/// Calls that change who belongs to a cluster, and how it goes from version to version.
extension Client {
    /// The voting members, each with its own status; nil for one that does not answer.
    package func voters(then: @escaping Then<[(member: MemberInfo, status: StatusResponse?)]>) {
        members { [self] result in
            let voters = ((try? result.get())?.members ?? []).filter { !$0.learner }
            var statuses: [UInt64: StatusResponse] = [:]
            let addresses = voters.flatMap(\.clientAddresses).compactMap { try? Address($0) }
            var open = addresses.count
            let finish = { then(result.map { _ in voters.map { ($0, statuses[$0.id]) } }) }
            if open == 0 { return finish() }
            for address in addresses {
                status(of: address, CallPolicy(rounds: 1)) { answer in
                    if let status = try? answer.get() {
                        statuses[status.header?.memberID ?? 0] = status
                    }
                    open -= 1
                    if open == 0 { finish() }
                }
            }
        }
    }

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
