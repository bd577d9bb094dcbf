package import Base
internal import Client
package import CommandBase
package import EventLoop
package import Wire

/// The status of every member, and the cluster health that follows from it.
package struct ClusterReport: Equatable, Sendable {
    package enum MemberResponse: Equatable, Sendable {
        case status(StatusResponse, at: Address)
        /// The member is unreachable, for this reason.
        case unreachable(String)
        /// It asks for a certificate that we lack, and a member that answered is connected to it.
        case behindTLS
    }

    package struct Row: Equatable, Sendable {
        package var id: UInt64
        package var name: String
        package var isLearner: Bool
        package var response: MemberResponse

        package init(id: UInt64, name: String, isLearner: Bool, response answer: MemberResponse) {
            self.id = id
            self.name = name
            self.isLearner = isLearner
            self.response = answer
        }
    }

    package enum Condition: Equatable, Sendable {
        case healthy
        /// The cluster has a leader, but some members are unreachable.
        case degraded
        case leaderless
        /// Two members have different data at the same applied index.
        case inconsistent(String, String)
        /// All members are reachable, but an alarm is active.
        case alarmed
        case unreachable
    }

    package var rows: [Row]
    /// The active alarms, and the cluster time that their age is measured against.
    package var alarms: AlarmsResponse

    package init(_ rows: [Row], alarms: AlarmsResponse = AlarmsResponse()) {
        self.rows = rows
        self.alarms = alarms
    }

    package var statuses: [StatusResponse] {
        rows.compactMap { row in
            guard case .status(let status, _) = row.response else { return nil }
            return status
        }
    }

    private var reachable: Int { statuses.count + rows.count { $0.response == .behindTLS } }

    /// The reachable member that reports itself as leader in the highest term.
    package var leader: StatusResponse? {
        statuses.filter { $0.role == .leader }
            .max { ($0.header?.raftTerm ?? 0) < ($1.header?.raftTerm ?? 0) }
    }

    package var condition: Condition {
        if statuses.isEmpty { return .unreachable }
        if let (one, other) = difference { return .inconsistent(one, other) }
        guard leader != nil || followsUnreachableLeader else { return .leaderless }
        guard reachable == rows.count else { return .degraded }
        return alarms.alarms.isEmpty ? .healthy : .alarmed
    }

    /// The leader is unreachable from here, but a reachable member follows it.
    private var followsUnreachableLeader: Bool { unreachableLeader != nil }

    /// The unreachable member that is reported as leader in the highest term.
    private var unreachableLeader: Row? {
        let newest = statuses.filter { $0.leaderID != 0 }
            .max { ($0.header?.raftTerm ?? 0) < ($1.header?.raftTerm ?? 0) }
        return rows.first { row in
            if case .status = row.response { false } else { row.id == newest?.leaderID }
        }
    }

    /// The leader, reachable or not.
    private var leading: (id: UInt64, name: String)? {
        if let leader { return (leader.header?.memberID ?? 0, ClusterReport.name(leader)) }
        return unreachableLeader.map { ($0.id, $0.name) }
    }

    private var difference: (String, String)? {
        for (index, one) in statuses.enumerated() {
            for other in statuses[(index + 1)...]
            where one.appliedIndex == other.appliedIndex && one.digest != other.digest {
                return (ClusterReport.name(one), ClusterReport.name(other))
            }
        }
        return nil
    }

    package static func name(_ status: StatusResponse) -> String {
        status.name.isEmpty ? Hex.id(status.header?.memberID ?? 0) : status.name
    }

    private var commitIndex: UInt64 { statuses.map(\.commitIndex).max() ?? 0 }

    /// The number of committed entries that the member has not applied yet.
    package func lag(_ status: StatusResponse) -> UInt64 {
        commitIndex - min(status.appliedIndex, commitIndex)
    }

    private var clusterID: UInt64? { statuses.first?.header?.clusterID }
}

// MARK: Text

extension ClusterReport {
    package func text(_ paint: (String, Terminal.Colour) -> String) -> String {
        guard !statuses.isEmpty else {
            return ([headline(paint)] + rows.map(unreachableLine))
                .joined(separator: "\n")
        }
        let raised = alarms.alarms.map {
            "  " + paint(Rendering.plainText($0, at: alarms.clusterTime), .red)
        }
        let warnings = (plaintextWarnings + diskSpaceWarnings).map { "  " + paint($0, .yellow) }
        return ([headline(paint)] + raised + warnings + ["", table, "", tail]).joined(
            separator: "\n")
    }

    private var plaintextWarnings: [String] {
        let addresses = statuses.filter { !$0.unencrypted.isEmpty }.map {
            "'\(ClusterReport.name($0))' on \($0.unencrypted.joined(separator: ", "))"
        }
        guard !addresses.isEmpty else { return [] }
        return [
            "warning: no TLS (\(addresses.joined(separator: "; "))): anyone who can connect can "
                + "read all secrets and run code as root on every machine; see 'martlet cert'"
        ]
    }

    /// A warning for each member that, according to the leader, lacks the space for a snapshot.
    private var diskSpaceWarnings: [String] {
        (leader?.withoutRoom ?? []).map { name in
            "member '\(name)' has too little disk space to receive a snapshot; free some "
                + "space there, and the transfer is retried automatically"
        }
    }

    /// Summarizes the health in one line.
    package func headline(_ paint: (String, Terminal.Colour) -> String = { text, _ in text })
        -> String
    {
        let cluster = "cluster \(Hex.id(clusterID ?? 0))"
        let leads = leading.map { ", leader '\($0.name)'" } ?? ""
        switch condition {
        case .healthy: return "\(cluster) is \(paint("healthy", .green)): \(count)\(leads)"
        case .degraded: return "\(cluster) is \(paint("degraded", .yellow)): \(count)\(leads)"
        case .leaderless:
            return
                "\(cluster) is \(paint("unavailable", .red)): no leader, so writes fail; \(count)"
        case .inconsistent(let one, let other):
            return
                "\(cluster) is \(paint("inconsistent", .red)): members '\(one)' and "
                + "'\(other)' have different data. Stop all writes and keep both data "
                + "directories"
        case .alarmed:
            let count = Formatting.count(alarms.alarms.count, "active alarm")
            return "\(cluster) is \(paint("degraded", .yellow)): \(count), \(self.count)\(leads)"
        case .unreachable: return "cluster is \(paint("unavailable", .red)): no member is reachable"
        }
    }

    private var count: String {
        "\(reachable) of \(Formatting.count(rows.count, "member")) reachable"
    }

    private var table: String {
        var table = Table(
            ["  MEMBER", "ROLE", "REVISION", "LAG", "DISK", "MEMORY", "UPTIME", "ADDRESS"],
            right: [2, 3, 4, 5])
        for row in rows {
            switch row.response {
            case .unreachable(let why): table.add(["  \(row.name)", "unreachable: \(why)"])
            case .behindTLS:
                table.add(["  \(row.name)", "connected; for details, add --ca, --cert and --key"])
            case .status(let status, let address): table.add(cells(row, status, address))
            }
        }
        return table.text
    }

    private func cells(_ row: Row, _ status: StatusResponse, _ address: Address) -> [String] {
        [
            "  \(row.name)", role(row, status), String(status.header?.revision ?? 0),
            Formatting.count(Int64(clamping: lag(status))), Formatting.size(status.diskBytes),
            Formatting.size(status.residentBytes), Formatting.time(seconds: status.uptimeSeconds),
            address.description,
        ]
    }

    private func role(_ row: Row, _ status: StatusResponse) -> String {
        switch status.role {
        case .leader: "leader"
        case .candidate: "candidate"
        case .learner: "learner"
        case .follower: row.isLearner ? "learner" : "follower"
        case .unrecognized(let number): "role \(number)"
        }
    }

    private func unreachableLine(_ row: Row) -> String {
        guard case .unreachable(let why) = row.response else { return "" }
        return row.name.isEmpty ? "  \(why)" : "  \(row.name): \(why)"
    }

    private var tail: String {
        let best = leader ?? statuses.max { $0.appliedIndex < $1.appliedIndex }!
        let watchers = statuses.reduce(0) { $0 + $1.watchers }
        return [
            Formatting.count(best.keys, "key"), Formatting.count(best.leases, "lease"),
            Formatting.count(watchers, "watcher"),
        ].joined(separator: ", ")
            + (best.compactedRevision > 0
                ? "; compacted up to revision \(best.compactedRevision)" : "")
            + alarmSuffix
    }

    private var alarmSuffix: String {
        let count = statuses.map(\.alarms).max() ?? 0
        guard count > 0 else { return "" }
        return "; \(Formatting.count(Int(count), "alarm")) (see 'martlet store alarm list')"
    }
}

// MARK: JSON

extension ClusterReport {
    package var json: JSON {
        Rendering.object([
            ("well", .bool(condition == .healthy)), ("state", .string(state)),
            ("cluster", clusterID.map { .string(Hex.id($0)) } ?? .null),
            ("leader", leading.map { .string(Hex.id($0.id)) } ?? .null),
            ("leader_name", leading.map { .string($0.name) } ?? .null),
            ("term", .integer(Int64(clamping: statuses.compactMap(\.header?.raftTerm).max() ?? 0))),
            ("revision", .integer(statuses.compactMap(\.header?.revision).max() ?? 0)),
            ("alarms", .array(alarms.alarms.map { Rendering.json($0, at: alarms.clusterTime) })),
            ("without_room", .array((leader?.withoutRoom ?? []).map { .string($0) })),
            ("members", .array(rows.map(json))),
        ])
    }

    private var state: String {
        switch condition {
        case .healthy: "well"
        case .degraded: "limps"
        case .leaderless: "leaderless"
        case .inconsistent: "damaged"
        case .alarmed: "alarmed"
        case .unreachable: "silent"
        }
    }

    private func json(_ row: Row) -> JSON {
        var members: [(String, JSON)] = [
            ("id", .string(Hex.id(row.id))), ("name", .string(row.name)),
        ]
        switch row.response {
        case .unreachable(let why):
            members += [("answers", .bool(false)), ("why", .string(why))]
        case .behindTLS:
            members += [("answers", .bool(false)), ("why", .string("it requires TLS"))]
            members.append(("connected", .bool(true)))
        case .status(let status, let address):
            members += [("answers", .bool(true)), ("address", .string(address.description))]
            members += facts(row, status)
        }
        return Rendering.object(members)
    }

    private func facts(_ row: Row, _ status: StatusResponse) -> [(String, JSON)] {
        [
            ("version", .string(status.version)), ("role", .string(role(row, status))),
            ("revision", .integer(status.header?.revision ?? 0)),
            ("lag", .integer(Int64(clamping: lag(status)))),
            ("commit_index", .integer(Int64(clamping: status.commitIndex))),
            ("applied_index", .integer(Int64(clamping: status.appliedIndex))),
            ("durable_index", .integer(Int64(clamping: status.durableIndex))),
            ("compacted_revision", .integer(status.compactedRevision)),
            ("keys", .integer(status.keys)), ("leases", .integer(status.leases)),
            ("watchers", .integer(status.watchers)), ("disk_bytes", .integer(status.diskBytes)),
            ("memory_bytes", .integer(status.residentBytes)),
            ("proposals", .integer(Int64(clamping: status.proposals))),
            ("digest", .string(Hex.id(status.digest))),
            ("uptime_seconds", .integer(status.uptimeSeconds)),
            ("quota_bytes", .integer(status.quotaBytes)),
            ("space_bytes", .integer(status.spaceBytes)),
            ("free_bytes", .integer(status.freeBytes)), ("alarms", .integer(Int64(status.alarms))),
            ("cluster_version", .integer(Int64(status.clusterVersion))),
        ] + plaintextFields(status)
    }

    private func plaintextFields(_ status: StatusResponse) -> [(String, JSON)] {
        guard !status.unencrypted.isEmpty else { return [] }
        return [("plaintext_addresses", .array(status.unencrypted.map { .string($0) }))]
    }
}
