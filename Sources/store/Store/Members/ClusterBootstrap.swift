internal import Base
package import Raft

/// The cluster ID, member ID and initial members that a new data directory starts with.
package struct ClusterBootstrap: Equatable, Sendable {
    package var cluster: UInt64
    package var member: MemberID
    package var members: [Member]

    package enum Fault: Error, Equatable, Sendable, CustomStringConvertible {
        case invalidEntry(String)
        case notListed(String)
        case duplicate(String)

        package var description: String {
            switch self {
            case .invalidEntry(let entry):
                "invalid entry '\(entry)' in --initial-cluster: expected name=host:port or "
                    + "name=host:port/client-host:port"
            case .notListed(let name):
                "member '\(name)' is not in --initial-cluster; add it, or correct --name"
            case .duplicate(let name):
                "'\(name)' appears twice in --initial-cluster; names and addresses must be unique"
            }
        }
    }

    /// Derives the IDs from the member names, peer addresses and token, so that members started
    /// with the same list agree without communicating.
    package init(
        name: String, peerAddress: String, clientAddresses: [String], initialCluster: String?,
        token: String
    ) throws(Fault) {
        var listed = try ClusterBootstrap.parse(initialCluster ?? "\(name)=\(peerAddress)")
        guard let own = listed.firstIndex(where: { $0.name == name }) else {
            throw .notListed(name)
        }
        if listed[own].clients.isEmpty { listed[own].clients = clientAddresses }
        let text = listed.map { "\($0.name)=\($0.peer)" }.sorted().joined(separator: ",")
        let cluster = Hash64.of(Array("\(token)\n\(text)".utf8))
        self.cluster = cluster
        member = ClusterBootstrap.id(name, in: cluster)
        members = listed.map { entry in
            Member(
                id: ClusterBootstrap.id(entry.name, in: cluster), name: entry.name,
                peerAddress: entry.peer, clientAddresses: entry.clients)
        }
        precondition(members.count == listed.count, "everybody on the list belongs")
        precondition(members[own].id == member, "who founds belongs")
    }

    package static func id(_ name: String, in cluster: UInt64) -> MemberID {
        MemberID(rawValue: Hash64.of(Array(name.utf8), seed: cluster) | 1)
    }

    /// For a member that joins an existing cluster.
    package init(cluster: UInt64, member: MemberID, members: [Member]) {
        self.cluster = cluster
        self.member = member
        self.members = members
    }

    private typealias Entry = (name: String, peer: String, clients: [String])

    private static func parse(_ text: String) throws(Fault) -> [Entry] {
        var entries: [Entry] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let entry = try parse(entry: part)
            guard !entries.contains(where: { $0.name == entry.name }) else {
                throw .duplicate(entry.name)
            }
            guard !entries.contains(where: { $0.peer == entry.peer }) else {
                throw .duplicate(entry.peer)
            }
            entries.append(entry)
        }
        precondition(!entries.isEmpty, "a list names somebody")
        return entries
    }

    private static func parse(entry text: Substring) throws(Fault) -> Entry {
        let halves = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard halves.count == 2, !halves[0].isEmpty else { throw .invalidEntry(String(text)) }
        let addresses = halves[1].split(
            separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard addresses.allSatisfy({ isAddress($0) }) else { throw .invalidEntry(String(text)) }
        return (
            String(halves[0].drop { $0 == " " }), String(addresses[0]),
            addresses.dropFirst().map(String.init)
        )
    }

    private static func isAddress(_ text: Substring) -> Bool {
        guard let colon = text.lastIndex(of: ":"), colon != text.startIndex else { return false }
        return UInt16(text[text.index(after: colon)...]).map { $0 > 0 } ?? false
    }
}
