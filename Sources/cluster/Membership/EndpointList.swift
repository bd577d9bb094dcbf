internal import Base
package import Wire

/// The value of `store` in an operator's config file, as the members change.
package struct EndpointList: Equatable, Sendable {
    package struct Member: Equatable, Sendable {
        package let id: UInt64
        /// Where the workstation might reach it. The preferred endpoint comes first.
        package let endpoints: [String]

        package init(_ member: MemberInfo, outside: String?) {
            id = member.id
            endpoints = ((outside.map { [$0] } ?? []) + member.clientAddresses).withoutRepeats
        }
    }

    package let entries: [String]
    /// A member that stays has answered at one of the entries.
    package let isUsable: Bool

    /// `answers` has the member that responds at each endpoint. An entry that the operator has written
    /// stays unless it is known to be the `leaving` member's, or is silent and among the `former` members'.
    package init(
        _ listed: [String], members: [Member], leaving: UInt64?, former: [String] = [],
        answers: [String: UInt64]
    ) {
        let owner = { (entry: String) in
            answers[entry] ?? members.first { $0.endpoints.contains(entry) }?.id
        }
        let staying = members.filter { $0.id != leaving }
        var entries = listed.filter { entry in
            owner(entry).map { $0 != leaving } ?? !former.contains(entry)
        }
        for member in staying where !entries.contains(where: { owner($0) == member.id }) {
            entries += member.endpoints.filter { answers[$0] == member.id }.prefix(1)
        }
        self.entries = entries
        isUsable = entries.contains { entry in staying.contains { $0.id == answers[entry] } }
    }
}
