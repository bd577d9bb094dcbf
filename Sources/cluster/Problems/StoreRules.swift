internal import Base
internal import ClusterModel
internal import Wire

extension StoreReport {
    static let outageID = "store/quorum"

    /// Nil if the store has a leader.
    var outage: Finding? {
        guard leading == nil else { return nil }
        let names = members.filter { $0.status != nil }.map { "'\($0.name)'" }
        var cause =
            "has no leader, so nothing can be changed; reachable: " + names.joined(separator: ", ")
        if names.isEmpty {
            let reason = members.lazy.compactMap { fault(of: $0)?.reason }.first
            cause = "is unreachable" + (reason.map { ": \($0)" } ?? "")
        }
        return Finding(
            Problem(
                StoreReport.outageID, .storeUnavailable, .error, .init(.store, "store"), cause,
                run: "martlet status"))
    }
}

extension StoreReport.Fault {
    fileprivate var reason: String? {
        if case .unreachable(let reason) = self { reason } else { nil }
    }
}

extension ClusterView {
    func storeFindings(_ reboots: PlannedReboots, at now: Instant) -> [Finding] {
        guard let store else { return [] }
        let members = store.members.compactMap { member -> Finding? in
            let machine = machines.machine(ofMember: member.name, at: member.peerAddress)
            guard let fault = store.fault(of: member) else { return nil }
            let delay = member.isJoining && fault != .withoutRoom ? Limits.join : .seconds(0)
            return Finding(problem(fault, of: member, in: store).on(machine), after: delay)
                .excused(if: reboots.machines.contains(machine))
        }
        return inconsistency(store) + members + alarms(store, at: now) + history(store)
    }

    private func history(_ store: StoreReport) -> [Finding] {
        guard let leader = store.leader, let revision = leader.header?.revision else { return [] }
        let old = revision - leader.compactedRevision - leader.keys
        guard old >= max(Limits.oldRevisions, leader.keys) else { return [] }
        let room = leader.quotaBytes > 0 ? leader.quotaBytes : leader.spaceBytes + leader.freeBytes
        let limit = Limits.neverCompacted
        let isUnbounded =
            leader.compactedRevision == 0
            && (old >= limit.revisions || leader.spaceBytes >= limit.bytes)
        guard isUnbounded || leader.spaceBytes > room / Limits.historyShare else { return [] }
        // The revision is rounded, because a record of the problem is itself a new revision.
        let problem = Problem(
            "store/history", .storeUncompacted, .warning, .init(.store, "store"),
            "is growing with old revisions; set or lower the store option 'auto-compaction-age' "
                + "on every member, or compact it now",
            run: "martlet store compact \(revision - revision % Limits.oldRevisions)")
        return [Finding(problem)]
    }

    private func inconsistency(_ store: StoreReport) -> [Finding] {
        if case .divided(let clusters) = store.condition {
            let problem = Problem(
                "store/consistency", .storeInconsistent, .error, .init(.store, "store"),
                "is divided: \(clusters)", run: "martlet cluster recover")
            return [Finding(problem)]
        }
        guard case .inconsistent(let one, let other) = store.condition else { return [] }
        let problem = Problem(
            "store/consistency", .storeInconsistent, .error, .init(.store, "store"),
            "has different data on '\(one)' and '\(other)'; stop all writes and keep both data directories",
            run: "martlet store digest")
        return [Finding(problem)]
    }

    private func problem(
        _ fault: StoreReport.Fault, of member: StoreReport.Member, in store: StoreReport
    ) -> Problem {
        let lag = counted(member.status.map(store.lag) ?? 0, "entry", "entries")
        let (kind, cause): (Problem.Kind, String) =
            switch fault {
            case .unreachable(let reason): (.memberUnreachable, "is unreachable: \(reason)")
            case .cutOff: (.memberCutOff, "is cut off from its peers, and has no leader")
            case .withoutRoom:
                (.memberStuck, "is stuck: it has too little disk space for a snapshot")
            case .stalled: (.memberStuck, "is stuck \(lag) behind, and applies none")
            }
        return Problem(
            "member/\(member.name)", kind, .error, .init(.member, member.name), cause,
            run: "martlet status")
    }

    private func alarms(_ store: StoreReport, at now: Instant) -> [Finding] {
        let command = "martlet store alarm list"
        guard !store.alarms.alarms.isEmpty else {
            // Listing alarms needs a right that counting them does not.
            let problem = Problem(
                "alarm", .storeAlarm, .error, .init(.store, "store"), "has an alarm", run: command)
            return store.leader?.alarms ?? 0 > 0 ? [Finding(problem)] : []
        }
        return store.alarms.alarms.map { alarm in
            let member = store.members.first { $0.id == alarm.member }?.name
            let age = Instant(nanoseconds: store.alarms.clusterTime).since(
                Instant(nanoseconds: alarm.since))
            let problem = Problem(
                "alarm/\(member ?? "store")/\(alarm.kind.word)", .storeAlarm,
                alarm.kind == .digestUnchecked ? .warning : .error,
                member.map { .init(.member, $0) } ?? .init(.store, "store"),
                "has the alarm '\(alarm.kind.word)': \(alarm.words)", run: command)
            return Finding(problem, since: now.nanoseconds - min(age.nanoseconds, now.nanoseconds))
        }
    }
}
