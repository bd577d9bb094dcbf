package import Base
package import ClusterModel
internal import ClusterQueries
package import CommandBase
package import Problems
internal import Wire

// MARK: Text

extension StoreReport {
    /// `isWhole` is false if only the store could be examined.
    package func text(
        _ problems: [Problem], isWhole: Bool, _ paint: (String, Terminal.Colour) -> String
    ) -> String {
        guard !statuses.isEmpty else {
            return ([headline(paint)] + members.map(unreachableLine)).joined(separator: "\n")
        }
        var first = (isWhole || condition != .healthy ? "" : "the store of ") + headline(paint)
        if condition == .healthy, !problems.isEmpty {
            first =
                "\(name) has \(paint(problems.summary, problems.colour)); store: \(count)\(leads)"
        }
        let warnings = plaintextWarnings.map { "  " + paint($0, .yellow) }
        let lines =
            [first] + problems.briefLines(limit: 10, paint) + warnings + ["", table, "", tail]
        return (lines + survivorLines).joined(separator: "\n")
    }

    private var survivorLines: [String] {
        guard condition == .leaderless, let longestLog else { return [] }
        return [
            "'\(StoreReport.name(longestLog))' has the longest log, up to entry "
                + "\(longestLog.lastIndex) of term \(longestLog.lastTerm). If a majority is lost for "
                + "good, run 'martlet cluster recover'"
        ]
    }

    private var name: String { "cluster \(Hex.id(clusterID ?? 0))" }
    private var leads: String { leading.map { ", leader '\($0.name)'" } ?? "" }

    private var plaintextWarnings: [String] {
        let addresses = statuses.filter { !$0.unencrypted.isEmpty }.map {
            "'\(StoreReport.name($0))' on \($0.unencrypted.joined(separator: ", "))"
        }
        guard !addresses.isEmpty else { return [] }
        return [
            "warning: no TLS (\(addresses.joined(separator: "; "))): anyone who can connect can "
                + "read all secrets and run code as root on every machine; see 'martlet cert'"
        ]
    }

    /// Summarizes the store's condition in one line.
    package func headline(_ paint: (String, Terminal.Colour) -> String = { text, _ in text })
        -> String
    {
        switch condition {
        case .healthy: return "\(name) is \(paint("healthy", .green)): \(count)\(leads)"
        case .degraded: return "\(name) is \(paint("degraded", .yellow)): \(count)\(leads)"
        case .leaderless:
            return
                "\(name) is \(paint("unavailable", .red)): no leader, so writes fail; \(count)"
        case .inconsistent(let one, let other):
            return
                "\(name) is \(paint("inconsistent", .red)): members '\(one)' and "
                + "'\(other)' have different data. Stop all writes and keep both data "
                + "directories"
        case .divided(let clusters):
            return "the store is \(paint("divided", .red)): \(clusters)"
        case .alarmed:
            let count = Formatting.count(alarms.alarms.count, "active alarm")
            return "\(name) is \(paint("degraded", .yellow)): \(count), \(self.count)\(leads)"
        case .unreachable: return "cluster is \(paint("unavailable", .red)): no member is reachable"
        }
    }

    private var count: String {
        "\(reachable) of \(Formatting.count(members.count, "member")) reachable"
    }

    private var table: String {
        var table = Table(
            ["  MEMBER", "ROLE", "REVISION", "LAG", "DISK", "MEMORY", "UPTIME", "ADDRESS"],
            right: [2, 3, 4, 5])
        for member in members {
            switch member.response {
            case .unreachable(let reason):
                table.add(["  \(member.name)", "unreachable: \(reason)"])
            case .behindTLS:
                table.add([
                    "  \(member.name)", "connected; for details, add --ca, --cert and --key",
                ])
            case .status(let status, let address): table.add(cells(member, status, address))
            }
        }
        return table.text
    }

    private func cells(_ member: Member, _ status: StatusResponse, _ address: String) -> [String] {
        [
            "  \(member.name)", role(of: member), String(status.header?.revision ?? 0),
            Formatting.count(Int64(clamping: lag(status))), Formatting.size(status.diskBytes),
            Formatting.size(status.residentBytes), Formatting.time(seconds: status.uptimeSeconds),
            address,
        ]
    }

    private func unreachableLine(_ member: Member) -> String {
        guard case .unreachable(let reason) = member.response else { return "" }
        return member.name.isEmpty ? "  \(reason)" : "  \(member.name): \(reason)"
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

extension StoreReport {
    package var json: JSON {
        Rendering.object([
            ("well", .bool(condition == .healthy)), ("state", .string(state)),
            ("store_healthy", .bool(condition == .healthy)),
            ("store_state", .string(standardState)),
            ("cluster", clusterID.map { .string(Hex.id($0)) } ?? .null),
            ("leader", leading.map { .string(Hex.id($0.id)) } ?? .null),
            ("leader_name", leading.map { .string($0.name) } ?? .null),
            ("term", .integer(Int64(clamping: statuses.compactMap(\.header?.raftTerm).max() ?? 0))),
            ("revision", .integer(statuses.compactMap(\.header?.revision).max() ?? 0)),
            ("alarms", .array(alarms.alarms.map { Rendering.json($0, at: alarms.clusterTime) })),
            ("without_room", .array((leader?.withoutRoom ?? []).map { .string($0) })),
            ("members", .array(members.map(json))),
        ])
    }

    private var standardState: String {
        switch condition {
        case .healthy: "healthy"
        case .degraded, .alarmed: "degraded"
        case .leaderless, .unreachable: "unavailable"
        case .inconsistent, .divided: "inconsistent"
        }
    }

    private var state: String {
        switch condition {
        case .healthy: "well"
        case .degraded: "limps"
        case .leaderless: "leaderless"
        case .inconsistent, .divided: "damaged"
        case .alarmed: "alarmed"
        case .unreachable: "silent"
        }
    }

    private func json(_ member: Member) -> JSON {
        var fields: [(String, JSON)] = [
            ("id", .string(Hex.id(member.id))), ("name", .string(member.name)),
        ]
        let isReachable = JSON.bool(member.status != nil)
        fields += [("answers", isReachable), ("reachable", isReachable)]
        switch member.response {
        case .unreachable(let reason):
            fields += [("why", .string(reason)), ("error", .string(reason))]
        case .behindTLS:
            fields += [
                ("why", "it requires TLS"), ("error", "it requires TLS"),
                ("connected", .bool(true)),
            ]
        case .status(let status, let address):
            fields += [("address", .string(address))] + facts(member, status)
        }
        return Rendering.object(fields)
    }

    private func facts(_ member: Member, _ status: StatusResponse) -> [(String, JSON)] {
        [
            ("version", .string(status.version)), ("role", .string(role(of: member))),
            ("revision", .integer(status.header?.revision ?? 0)),
            ("lag", .integer(Int64(clamping: lag(status)))),
            ("commit_index", .integer(Int64(clamping: status.commitIndex))),
            ("applied_index", .integer(Int64(clamping: status.appliedIndex))),
            ("durable_index", .integer(Int64(clamping: status.durableIndex))),
            ("last_index", .integer(Int64(clamping: status.lastIndex))),
            ("last_term", .integer(Int64(clamping: status.lastTerm))),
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
