internal import Base
internal import ReleaseBundle
package import Wire

/// Advances and halts the groups' rollouts.
extension OmahaDatabase {
    /// A write that fails if another server has changed the record, and what to log if it succeeds.
    package struct Change {
        package let message: String
        package let request: TxnRequest

        init(_ message: String, key: [UInt8], value: [UInt8], revision: Int64) {
            self.message = message
            request = TxnRequest(
                compare: [Compare(target: .mod, key: key, number: revision)],
                success: [Operation(operation: .put(PutRequest(key: key, value: value)))])
        }
    }

    /// The groups that have a version to run.
    var rollouts: [(application: String, group: OmahaGroup, version: String)] {
        applications.values.sorted { $0.id < $1.id }.flatMap { application in
            application.groups.compactMap { group in
                application.target(of: group).map { (application.id, group, $0) }
            }
        }
    }

    /// A change for each group whose record is out of date.
    package func advanceStages(at time: UInt64) -> [Change] {
        rollouts.compactMap { application, group, version in
            let id = "\(application)/\(group.name)"
            let record = next(application, group, version, at: time)
            guard record != stages[id]?.record else { return nil }
            let state =
                record.halt.isEmpty
                ? "is at \(group.percent(at: record.stage)) %" : "has halted: \(record.halt)"
            return Change(
                "the rollout of version \(version) to group '\(group.name)' \(state)",
                key: OmahaKeys.stages + Array(id.utf8), value: record.encoded,
                revision: stages[id]?.revision ?? 0)
        }
    }

    private func next(
        _ application: String, _ group: OmahaGroup, _ version: String, at time: UInt64
    ) -> OmahaStageRecord {
        let tally = tally(application, group.name, version)
        var record =
            stage(application, group.name, version)
            ?? OmahaStageRecord(version: version, since: time, resumes: group.resumes)
        if record.resumes != group.resumes {
            (record.resumes, record.halt, record.acceptedFailures) = (
                group.resumes, "", UInt32(tally.failed)
            )
        }
        guard record.halt.isEmpty else { return record }
        // A failure that a machine has got past must not excuse its next one.
        record.acceptedFailures = min(
            record.acceptedFailures,
            UInt32(clamping: tally.offered - tally.installed - tally.updated))
        let failures = tally.failed - Int(record.acceptedFailures)
        if failures * 100 > tally.offered * Int(group.maxFailurePercent) {
            record.halt = "\(tally.failed) of \(counted(tally.offered, "machine")) failed"
        } else if !group.paused, record.stage < group.stages.count,
            case let end = record.since + UInt64(group.stages[Int(record.stage)].soakSeconds),
            time >= end, !isMissingClients(application, group.name, version, since: end),
            tally.updated > record.updated
                || !isAwaitingMachines(application, group, record, at: time)
        {
            (record.stage, record.since, record.updated) = (
                record.stage + 1, time, UInt32(tally.updated)
            )
        }
        return record
    }

    /// A stage in which no machine has updated proves nothing, unless it has none that could.
    private func isAwaitingMachines(
        _ application: String, _ group: OmahaGroup, _ record: OmahaStageRecord, at time: UInt64
    ) -> Bool {
        let (percent, target) = (group.percent(at: record.stage), ReleaseVersion(record.version))
        return instances.contains { id, instance in
            instance.group == group.name && instance.version != record.version
                && instance.seen + Limits.active >= time && id.hasPrefix(application + "/")
                && !(instance.target == record.version && instance.state == .failed)
                && rolloutRank(of: String(id.dropFirst(application.count + 1)), for: record.version)
                    < percent
                && ReleaseVersion(instance.version) < target
        }
    }
}
