internal import Base
package import Wire

/// The status of every member of the store, and the condition that follows from it.
package struct StoreReport: Equatable, Sendable {
    package enum Response: Equatable, Sendable {
        case status(StatusResponse, at: String)
        /// The member is unreachable, for this reason.
        case unreachable(String)
        /// It asks for a certificate that we lack, and a member that answered is connected to it.
        case behindTLS
    }

    package struct Member: Equatable, Sendable {
        package var id: UInt64
        package var name: String
        package var response: Response
        package var isLearner = false
        /// It is a learner that becomes a voter when it has caught up.
        package var isJoining = false
        package var peerAddress = ""
        package var clientAddresses: [String] = []
        /// It lacks committed entries, and applied none while it was observed.
        package var isStalled = false

        package init(id: UInt64, name: String, response: Response) {
            (self.id, self.name, self.response) = (id, name, response)
        }

        package var status: StatusResponse? {
            if case .status(let status, _) = response { status } else { nil }
        }
    }

    /// Why a member does not take part in the cluster.
    package enum Fault: Equatable, Sendable {
        case unreachable(String)
        /// It answers, but has no leader although the others have one.
        case cutOff
        /// It needs a snapshot, and lacks the disk space for it.
        case withoutRoom
        case stalled
    }

    package enum Condition: Equatable, Sendable {
        case healthy
        /// The cluster has a leader, but some members have a `Fault`.
        case degraded
        case leaderless
        /// Two members have different data at the same applied index.
        case inconsistent(String, String)
        /// The endpoints belong to several clusters, which the text lists.
        case divided(String)
        /// No member has a fault, but an alarm is active.
        case alarmed
        case unreachable
    }

    package var members: [Member]
    /// The active alarms, and the cluster time that their age is measured against.
    package var alarms: AlarmsResponse
    /// Of every endpoint that has responded, whether it is in the member list or not.
    package var endpoints: [StatusResponse] = []

    package init(_ members: [Member], alarms: AlarmsResponse = AlarmsResponse()) {
        self.members = members
        self.alarms = alarms
    }

    package var statuses: [StatusResponse] { members.compactMap(\.status) }

    package var reachable: Int { statuses.count + members.count { $0.response == .behindTLS } }

    package var clusterID: UInt64? { statuses.first?.header?.clusterID }

    /// The reachable member that reports itself as leader in the highest term.
    package var leader: StatusResponse? {
        StoreReport.newest(statuses.filter { $0.role == .leader })
    }

    /// The leader, also if it is unreachable from here and a reachable member follows it.
    package var leading: Member? {
        if let leader { return members.first { $0.status == leader } }
        let followed = StoreReport.newest(statuses.filter { $0.leaderID != 0 })?.leaderID
        return members.first { $0.status == nil && $0.id == followed }
    }

    private static func newest(_ statuses: [StatusResponse]) -> StatusResponse? {
        statuses.max { ($0.header?.raftTerm ?? 0) < ($1.header?.raftTerm ?? 0) }
    }

    package var condition: Condition {
        if statuses.isEmpty { return .unreachable }
        if let division { return .divided(division) }
        if let (one, other) = difference { return .inconsistent(one, other) }
        guard leading != nil else { return .leaderless }
        guard members.allSatisfy({ fault(of: $0) == nil }) else { return .degraded }
        return alarms.alarms.isEmpty ? .healthy : .alarmed
    }

    package func fault(of member: Member) -> Fault? {
        if case .unreachable(let reason) = member.response { return .unreachable(reason) }
        if leader?.withoutRoom.contains(member.name) == true { return .withoutRoom }
        guard let status = member.status, let leading, !member.isJoining else { return nil }
        return status.leaderID != leading.id ? .cutOff : member.isStalled ? .stalled : nil
    }

    /// The survivor to recover from; nil if members are too old to report their logs.
    package var longestLog: StatusResponse? {
        statuses.filter { $0.lastIndex > 0 }.max { $0.logEnd < $1.logEnd }
    }

    private var division: String? {
        let ids = Set(endpoints.compactMap(\.header?.clusterID)).sorted()
        guard ids.count > 1 else { return nil }
        return ids.map { id in
            let names = endpoints.filter { $0.header?.clusterID == id }.map(StoreReport.name)
            return names.map { "'\($0)'" }.joined(separator: ", ") + " in cluster \(Hex.id(id))"
        }.joined(separator: "; ")
    }

    private var difference: (String, String)? {
        let statuses = statuses
        for (index, one) in statuses.enumerated() {
            for other in statuses[(index + 1)...]
            where one.appliedIndex == other.appliedIndex && one.digest != other.digest {
                return (StoreReport.name(one), StoreReport.name(other))
            }
        }
        return nil
    }

    package static func name(_ status: StatusResponse) -> String {
        status.name.isEmpty ? Hex.id(status.header?.memberID ?? 0) : status.name
    }

    /// The number of committed entries that the member has not applied yet.
    package func lag(_ status: StatusResponse) -> UInt64 {
        let commitIndex = statuses.map(\.commitIndex).max() ?? 0
        return commitIndex - min(status.appliedIndex, commitIndex)
    }

    /// The member's role as people know it.
    package func role(of member: Member) -> String {
        switch member.status?.role {
        case nil: "unreachable"
        case .leader: "leader"
        case .candidate: "candidate"
        case .learner: "learner"
        case .follower: member.isLearner ? "learner" : "follower"
        case .unrecognized(let number): "role \(number)"
        }
    }
}

extension StatusResponse {
    /// Orders logs as Raft does in an election.
    package var logEnd: (term: UInt64, index: UInt64) { (lastTerm, lastIndex) }

    /// The entries that the member cannot apply for lack of a leader. They may have been acknowledged.
    package var strandedEntries: UInt64 {
        leaderID == 0 ? lastIndex - min(appliedIndex, lastIndex) : 0
    }
}

extension AlarmKind {
    package static let words: [(kind: AlarmKind, word: String)] = [
        (.quota, "quota"), (.disk, "disk"), (.corrupt, "corrupt"),
        (.digestUnchecked, "digest-unchecked"),
    ]

    package init?(word: String) {
        guard let found = AlarmKind.words.first(where: { $0.word == word }) else { return nil }
        self = found.kind
    }

    package var word: String {
        AlarmKind.words.first { $0.kind == self }?.word ?? "kind \(rawValue)"
    }
}
