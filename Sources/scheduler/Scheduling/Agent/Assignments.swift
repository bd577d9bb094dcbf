internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// The assignments that the reconciler does not have, or no longer has.
struct Assignments {
    /// New units whose names have yet to be compared with those of the host's own units.
    var unchecked: [String: (assignment: Assignment, isFromSnapshot: Bool)] = [:]
    /// Units whose names conflict with the host's, or that break their confinement.
    var rejected: Set<String> = []
    /// Removals that could not be confirmed to the store, oldest first.
    var retries: [(unit: String, due: Instant)] = []
    /// Removals that are confirmed when the unit's lock has been released.
    var awaitingUnlock: Set<String> = []
    /// Orders to remove a unit that wait for the report of its end, and until when; see `EndReports`.
    var awaitingEnd: [String: Instant] = [:]
    /// The highest mod revision of the assignments that have arrived.
    var revision: Int64 = 0

    var nextRetry: Instant { min(retries.first?.due ?? .never, awaitingEnd.values.min() ?? .never) }
}

extension Agent {
    private var prefix: [UInt8] { SystemKeys.assignments(of: machine) }

    mutating func apply(_ update: WatchUpdate) {
        switch update {
        case .snapshot(let pairs): load(pairs)
        case .changes(let events):
            for event in events {
                guard let pair = event.kv, let name = unitName(pair) else { continue }
                assignments.revision = max(assignments.revision, pair.modRevision)
                event.type == .put ? set(name, pair.value, isFromSnapshot: false) : remove(name)
            }
        case .interrupted(let reason):
            effects.log(.warning, "lost the connection to the store: \(reason); units keep running")
        }
        planSoon()
    }

    /// The revision that the watch has reached means nothing in another cluster.
    mutating func readAssignmentsAgain() {
        effects += [.store(.unwatchAll), .store(.watch(prefix))]
    }

    private mutating func load(_ pairs: [KeyValue]) {
        let assigned = pairs.compactMap { pair in unitName(pair).map { ($0, pair.value) } }
        let names = Set(assigned.map(\.0))
        for name in reconciler.running where !names.contains(name) && !reconciler.isStray(name) {
            effects.log(
                .warning,
                "'\(name)' runs here, but the store has no assignment for it; leaving it running")
        }
        reconciler.keep(only: names)
        assignments.revision = pairs.map(\.modRevision).max() ?? 0
        for name in assignments.rejected.subtracting(names).sorted() { remove(name) }
        for (name, value) in assigned { set(name, value, isFromSnapshot: true) }
        (hasAssignments, awaitingStore) = (true, [:])
        resumeUnits()
    }

    private mutating func unitName(_ pair: KeyValue) -> String? {
        let name = pair.name(after: prefix)
        if (try? UnitName(name))?.description == name { return name }
        effects.log(.warning, "ignoring an assignment with an invalid unit name")
        return nil
    }

    private mutating func remove(_ name: String) {
        (assignments.unchecked[name], confinements.refusals[name]) = (nil, nil)
        assignments.awaitingEnd[name] = nil
        if assignments.rejected.remove(name) != nil { publish(nil, of: name) }
        reconciler.missing(name)
    }

    private mutating func set(_ name: String, _ value: [UInt8], isFromSnapshot: Bool) {
        guard let assignment = Assignment(stored: value) else {
            return effects.log(.warning, "ignoring the assignment of '\(name)': cannot decode it")
        }
        guard assignment.text.utf8.count <= UnitFiles.Limits.file else {
            return effects.log(
                .warning, "ignoring the assignment of '\(name)': the unit file is too large")
        }
        // The machine may have been installed again while the assignment waited for it.
        guard assignment.machineID.isEmpty || assignment.machineID == record.id else {
            return effects.log(
                .warning,
                "ignoring the assignment of '\(name)': its data is on an earlier machine of this name"
            )
        }
        assignments.awaitingEnd[name] = nil
        guard !refuses(assignment, of: name) else { return }
        if assignment.target == .gone, !isFromSnapshot, reconciler.hasEnded(name) {
            return awaitEndReport(of: name)
        }
        guard reconciler.runtimeOptions(of: name) == nil else {
            return setDesired(name, assignment, isFromSnapshot: isFromSnapshot)
        }
        assignments.unchecked[name] = (assignment, isFromSnapshot)
        effects.append(.file(.findHostUnit(name)))
    }

    /// Accepts a new unit, unless it would override one of the host's own.
    mutating func accept(_ name: String, hostUnit: String?) {
        guard let (assignment, isFromSnapshot) = assignments.unchecked.removeValue(forKey: name)
        else { return }
        assignments.rejected.remove(name)
        guard let hostUnit else {
            return setDesired(name, assignment, isFromSnapshot: isFromSnapshot)
        }
        guard assignment.target != .gone else {
            publish(nil, of: name)
            return confirmRemoval(name)
        }
        let reason =
            "the name conflicts with the machine's own unit '\(hostUnit)'; rename your unit"
        reject(name, assignment, because: reason)
    }

    mutating func reject(_ name: String, _ assignment: Assignment, because reason: String) {
        effects.log(.warning, "rejected '\(name)': \(reason)")
        assignments.rejected.insert(name)
        publish(UnitReport(refusing: assignment, because: reason), of: name)
    }

    mutating func setDesired(_ name: String, _ assignment: Assignment, isFromSnapshot: Bool) {
        acceptConfinement(of: assignment, for: name)
        if let pull = jobs.pending[name]?.pull,
            assignment.target != .running
                || RuntimeOptions(assignment.text, of: name).images != pull.images
        {
            withdrawPull(for: name)
        }
        reconciler.setDesired(name, assignment.desiredUnit)
        acceptGrants(of: assignment, for: name)
        reports.assign(name, assignment, isJob: reconciler.runtimeOptions(of: name)?.isJob == true)
        // A restored store may have a lock that this machine released after the backup.
        if isFromSnapshot, assignment.target == .gone || isExclusive(name) {
            reconciler.foundFenced(name)
        }
        planSoon()
    }

    func isExclusive(_ unit: String) -> Bool {
        reconciler.runtimeOptions(of: unit)?.isExclusive == true
    }

    // MARK: Removals

    /// The report is deleted first: a report without an assignment would look like a stray unit.
    ///
    /// The lock goes before both, because only the assignment tells the next agent process that
    /// there may be one. Other exclusive units would keep its lease alive for ever.
    mutating func confirmRemoval(_ unit: String) {
        guard !fence.isUnlocking(unit) else {
            assignments.awaitingUnlock.insert(unit)
            return
        }
        let report = SystemKeys.report(of: unit, by: machine)
        let request = TxnRequest(compare: isStillGone(unit), success: [.delete(report)])
        effects.append(.store(.call(.deleteReport(unit), .transact(request))))
    }

    /// A request may reach the store only after the unit has been assigned here again, and even
    /// after the order to remove that copy.
    private func isStillGone(_ unit: String) -> [Compare] {
        let key = prefix + unit.utf8
        return [
            Compare(target: .value, key: key, value: Assignment(target: .gone).encoded),
            Compare(result: .less, target: .mod, key: key, number: assignments.revision + 1),
        ]
    }

    /// Deletes the assignment, unless the unit has been assigned here again.
    mutating func deleteAssignment(_ unit: String) {
        guard !isBack(unit) else { return }
        let key = prefix + Array(unit.utf8)
        // A worker cannot write its assignments; a member deletes the key for it.
        let operation = workerRequests.map { Operation.put($0 + key, []) } ?? .delete(key)
        let request = TxnRequest(compare: isStillGone(unit), success: [operation])
        effects.append(.store(.call(.deleteAssignment(unit), .transact(request))))
    }

    /// Until the assignment is deleted, the unit's capacity stays reserved.
    mutating func postponeRemoval(_ unit: String, _ failure: String, at now: Instant) {
        effects.log(
            .warning,
            "removed '\(unit)', but cannot confirm that to the store: \(failure); retrying")
        assignments.retries.append((unit, now + Limits.removalPause))
    }

    mutating func retryRemovals(at now: Instant) {
        let ready = assignments.retries.prefix { $0.due <= now }.map(\.unit)
        assignments.retries.removeFirst(ready.count)
        for unit in ready { resumeRemoval(unit) }
        for unit in assignments.awaitingEnd.filter({ $1 <= now }).keys.sorted() {
            removeEnded(unit)
        }
    }

    mutating func handleUnlock(_ unit: String) {
        fence.handleUnlock(unit, &effects)
        if assignments.awaitingUnlock.remove(unit) != nil { resumeRemoval(unit) }
    }

    private func isBack(_ unit: String) -> Bool {
        reconciler.runtimeOptions(of: unit) != nil || assignments.rejected.contains(unit)
    }

    private mutating func resumeRemoval(_ unit: String) {
        guard !isBack(unit) else { return }
        confirmRemoval(unit)
    }
}
