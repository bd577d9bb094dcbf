internal import Base
internal import ClusterModel
package import Wire

/// What the machines at the members' addresses report for a recovery.
package struct RecoverySurvey: Equatable, Sendable {
    package enum Answer: Equatable, Sendable {
        case status(RecoveryStatusResponse)
        case unreachable(String)
        /// It runs a release that cannot be recovered from a workstation.
        case tooOld
    }

    package struct Machine: Equatable, Sendable {
        package var address: String
        package var answer: Answer

        package init(address: String, answer: Answer) {
            (self.address, self.answer) = (address, answer)
        }

        package var status: RecoveryStatusResponse? {
            if case .status(let status) = answer { status } else { nil }
        }

        package var name: String { status?.machine ?? address }
        var store: StatusResponse? { status?.store }
        var clusterID: String? { store?.header.map { Hex.id($0.clusterID) } }

        /// It has data, and its store does not respond or is still joining a cluster without a leader.
        var isUnsettled: Bool {
            guard let status, status.hasData else { return false }
            return status.store.map { $0.leaderID == 0 && !status.activity.isEmpty } ?? true
        }

        func isAt(_ endpoint: String) -> Bool {
            ["\(address):", "[\(address)]:"].contains(where: endpoint.hasPrefix)
        }

        /// Whether `other` is this machine at another address.
        fileprivate func isAlso(_ other: Machine) -> Bool {
            guard let status else { return false }
            let id = store?.header?.memberID
            guard other.status == nil else {
                return other.name == name && other.store?.header?.memberID == id
            }
            return status.members.contains { $0.id == id && other.isAt($0.peerAddress) }
        }

        /// Its state in words.
        package var summary: String {
            switch answer {
            case .unreachable(let reason): return "unreachable: \(reason)"
            case .tooOld: return "runs an older release"
            case .status(let status):
                guard let store = status.store, !status.isRecovering else {
                    return status.isRecovering
                        ? status.activity
                        : status.hasData
                            ? "has data, but its store does not respond"
                            : "has not joined a cluster"
                }
                return (status.isEmpty ? "empty " : "") + "cluster \(clusterID ?? ""), "
                    + (store.leaderID == 0 ? "no leader" : "has a leader")
                    + "; its log ends at entry \(store.lastIndex) of term \(store.lastTerm)"
            }
        }
    }

    /// The machines whose stores belong to one cluster.
    struct Cluster {
        var id: String
        var machines: [Machine]
        /// The other machines of the survey.
        var others: [Machine]

        var hasLeader: Bool { machines.contains { $0.store?.leaderID != 0 } }
        var isEmpty: Bool { machines.contains { $0.status?.isEmpty == true } }

        /// The machine whose log Raft would elect.
        var longest: Machine {
            machines.dropFirst().reduce(machines[0]) { best, next in
                next.store!.logEnd > best.store!.logEnd ? next : best
            }
        }

        /// The voters that do not respond, by name. A survivor's list lacks those that only its
        /// unapplied entries name, so any other machine may then be one.
        var lost: [String] {
            let listed = longest.status?.members ?? []
            let silent = listed.filter { member in
                !member.learner && !machines.contains { $0.store?.header?.memberID == member.id }
            }
            let unlisted = others.filter { other in
                longest.store?.strandedEntries != 0
                    && !silent.contains { $0.name == other.name || other.isAt($0.peerAddress) }
            }
            return (silent.map(\.name) + unlisted.map(\.name)).sorted()
        }

        var hasMajority: Bool { machines.count { $0.store?.role != .learner } > lost.count }
    }

    package var machines: [Machine]

    package init(_ machines: [Machine]) { self.machines = machines }

    /// The addresses of machines that have responded at an earlier one, as they do behind NAT.
    /// A survivor that was counted twice could pass for a majority.
    package var aliases: [String] {
        machines.indices.filter { index in
            machines[..<index].contains { $0.isAlso(machines[index]) }
        }
        .map { machines[$0].address }
    }

    /// Whether no machine has told its status.
    package var isSilent: Bool { machines.allSatisfy { $0.status == nil } }

    /// The IDs of all clusters that the machines belong to, or that those have replaced.
    var clusterIDs: [String] { machines.compactMap(\.clusterID) + replaced }

    private var replaced: [String] {
        machines.flatMap { machine in
            (machine.status?.recovery?.replacedClusters ?? []).filter { $0 != machine.clusterID }
        }
    }

    /// Those that no recovery has replaced.
    var clusters: [Cluster] {
        Set(machines.compactMap(\.clusterID)).subtracting(replaced).sorted().map { id in
            Cluster(
                id: id, machines: machines.filter { $0.clusterID == id },
                others: machines.filter { $0.clusterID != id })
        }
    }
}
