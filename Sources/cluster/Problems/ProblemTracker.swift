package import Base
package import ClusterModel
package import Wire

/// Decides when problems begin and end, for the store's records and for the webhook.
///
/// Every scheduler that may lead has one. The leader's tracks all problems, and continues from the
/// records of the leader before it. Without a quorum nobody leads, so the first reachable member
/// tracks that one problem, in memory.
///
/// A problem is stored before it is announced, so that the next leader announces its end. It is marked
/// as announced after the webhook has answered: a leader that is lost in between causes a second
/// request, and never a missing one.
package struct ProblemTracker: Equatable, Sendable {
    private struct Sighting: Equatable {
        var delay: Instant.Span?
        var first: Instant
        /// Since when it has been a problem without a pause.
        var due: Instant?
    }

    private let machine: String
    /// Identifies this scheduler's leadership; nil if it has none. It is kept through an outage.
    private var term: Int64?
    var cluster: UInt64 = 0
    var records: [String: ProblemRecord] = [:]
    var webhook = Webhook(.problems)
    var heartbeatURL = Webhook(.heartbeat)
    var heartbeat = Heartbeat()
    private(set) var changes = CauseChanges()
    private var outages = OutageLog()
    private var sightings: [String: Sighting] = [:]
    /// Since when each open problem has had no finding.
    private var absences: [String: Instant] = [:]
    private var beginnings: [String: [Instant]] = [:]
    /// The IDs whose records the store does not have as they are.
    var unwritten: Set<String> = []
    /// Since when each new problem has waited for its record to appear in the store.
    private(set) var unstored: [String: Instant] = [:]

    package init(machine: String) { self.machine = machine }

    /// `isCurrent` is false while the view cannot follow the store. `term` is nil unless this
    /// scheduler leads. `now` counts from 1970.
    package mutating func observe(
        _ view: ClusterView, isCurrent: Bool, term: Int64?, refusals: [RefusedWrite] = [],
        at now: Instant
    ) {
        let outage = view.store?.outage
        let isInformed = isCurrent && view.store != nil && outage == nil
        if isInformed, term != self.term { begin(term, view) }
        let isJudging = isInformed && term != nil
        cluster = view.store?.clusterID ?? cluster
        unstored = unstored.filter { id, since in
            view.problemRecords[id] == nil && !(isJudging && now.since(since) >= Limits.storeWait)
        }
        var view = view
        (view.problemRecords, view.outages) = (records, outages.records)
        var findings = isJudging ? view.findings(at: now) + refusals.map(\.finding) : []
        if let outage, records[StoreReport.outageID] != nil || reportsOutage(view) {
            findings = [outage]
        }
        track(findings, at: now)
        if isJudging { outages.observe(lost: lostMachines(findings), in: view, at: now) }
        let hasError = findings.contains { view.problem(for: $0, at: now)?.severity == .error }
        heartbeat.observe(hasError: isJudging ? hasError : nil, at: now)
        let found = Set(findings.map(\.problem.id))
        for id in records.keys
        where !found.contains(id) && (isJudging || id == StoreReport.outageID) {
            endIfGone(id, at: now)
        }
        beginnings = beginnings.filter { now.since($1.last ?? .zero) < Limits.flapWindow }
        dropEndedRecords()
    }

    private mutating func begin(_ term: Int64?, _ view: ClusterView) {
        self.term = term
        let isLeading = term != nil
        let outage = records[StoreReport.outageID]
        records = isLeading ? view.problemRecords : [:]
        records[StoreReport.outageID] = outage
        (sightings, unwritten, unstored) = ([:], [], [:])
        absences = records.compactMapValues {
            $0.absentSince == 0 || $0.ended != 0 ? nil : Instant(nanoseconds: $0.absentSince)
        }
        outages = OutageLog(isLeading ? view.outages : [:])
        for kind in WebhookKind.allCases {
            self[kind].setStatus(isLeading ? view.webhookStatuses[kind] ?? WebhookStatus() : nil)
        }
    }

    /// A machine that was drained, is joining or reboots as planned is not lost.
    private func lostMachines(_ findings: [Finding]) -> Set<String> {
        let offline = findings.lazy.map(\.problem).filter { $0.kind == .machineOffline }
        return Set(
            offline.filter { $0.severity == .error && sightings[$0.id]?.due != nil }
                .map(\.subject.name))
    }

    private func reportsOutage(_ view: ClusterView) -> Bool {
        guard let first = view.store?.members.first(where: { $0.status != nil }) else {
            return term != nil
        }
        // After a start without a quorum, only the names tell which member is this machine's. If they
        // do not, a second report is better than none.
        if view.machines.isEmpty,
            view.store?.members.contains(where: { $0.name == machine }) != true
        {
            return true
        }
        return view.machines.machine(ofMember: first.name, at: first.peerAddress) == machine
    }

    private mutating func track(_ findings: [Finding], at now: Instant) {
        let previous = exchange(&sightings, with: [:])
        var present: [String] = []
        for finding in findings where finding.problem.id != WebhookKind.problems.rawValue {
            let id = finding.problem.id
            var sighting = previous[id] ?? Sighting(delay: finding.delay, first: now)
            if sighting.delay != finding.delay {
                (sighting.delay, sighting.first) = (finding.delay, now)
            }
            let isDue = finding.isDue(at: now, firstSeen: sighting.first)
            sighting.due = isDue ? sighting.due ?? now : nil
            sightings[id] = sighting
            // It would have ended by now, had it not been flapping.
            if let since = absences.removeValue(forKey: id), now.since(since) > Limits.endDelay {
                countBeginning(of: id, at: now)
            }
            guard let due = sighting.due, now.since(due) >= Limits.beginDelay else { continue }
            var problem = finding.problem
            problem.since = min(finding.since ?? now, sighting.first)
            set(problem, at: now)
            present.append(id)
        }
        changes.observe(present.map { ($0, records[$0]!) }, at: now)
    }

    /// A problem that becomes an error is announced again, once. A new cause is written when it is
    /// announced.
    private mutating func set(_ problem: Problem, at now: Instant) {
        var record = problem.record
        let old = records[problem.id]
        if let old {
            if old.absentSince == 0 { record.since = old.since }
            record.announcedCauses = old.announcedCauses
            // An earlier release has announced it, and kept no causes.
            if old.announcedTo != 0, old.announcedCauses.isEmpty {
                record.noteAnnouncement(of: old)
            }
            record.announcedTo = record.isError && !old.isError ? 0 : old.announcedTo
            record.isError = record.isError || old.isError && old.announcedTo != 0
        }
        if old == nil, problem.id != StoreReport.outageID { unstored[problem.id] = now }
        if old?.ended != 0 { countBeginning(of: problem.id, at: now) }
        if old?.ended != 0 || old?.absentSince != 0 || old?.kind != record.kind
            || old?.isError != record.isError
        {
            unwritten.insert(problem.id)
        }
        records[problem.id] = record
    }

    private mutating func countBeginning(of id: String, at now: Instant) {
        let recent = (beginnings[id] ?? []).filter { now.since($0) < Limits.flapWindow }
        beginnings[id] = recent + [now]
    }

    private mutating func endIfGone(_ id: String, at now: Instant) {
        guard records[id]?.ended == 0 else { return }
        let since = absences[id] ?? now
        absences[id] = since
        let isFlapping = beginnings[id]?.count ?? 0 > Limits.flaps
        guard now.since(since) >= Limits.endDelay else { return }
        if isFlapping, now.since(since) < Limits.flappingEndDelay {
            if records[id]?.absentSince != since.nanoseconds { unwritten.insert(id) }
            records[id]?.absentSince = since.nanoseconds
            return
        }
        records[id]?.ended = max(1, since.nanoseconds)
        absences[id] = nil
        unwritten.insert(id)
    }

    /// Without a webhook nobody waits for an end. Nor can one of an unknown kind be described.
    private mutating func dropEndedRecords() {
        for (id, record) in records
        where record.ended != 0 && (webhook.url == nil || Problem(id, record) == nil) {
            records[id] = nil
            unwritten.insert(id)
        }
    }

    // MARK: The store

    /// The next transaction's operations. If it fails, pass them to `writeFailed`.
    package mutating func takeWrites() -> [Operation] {
        unwritten.remove(StoreReport.outageID)
        guard term != nil else { return [] }
        let ids = unwritten.sorted().prefix(Limits.batch)
        unwritten.subtract(ids)
        let problems = ids.map {
            Operation.write(SystemKeys.problems + Array($0.utf8), records[$0]?.encoded)
        }
        return problems + outages.takeWrites() + webhook.takeWrites() + heartbeatURL.takeWrites()
    }

    package mutating func writeFailed(_ operations: [Operation]) {
        for operation in operations {
            switch ClusterRecord(key: operation.key, value: nil) {
            case .problem(let id, _)?: unwritten.insert(id)
            case .outages(let machine, _)?: outages.writeFailed(of: machine)
            case .webhookStatus(let kind, _)?: self[kind].writeFailed()
            default: preconditionFailure("the operations come from takeWrites")
            }
        }
    }
}
