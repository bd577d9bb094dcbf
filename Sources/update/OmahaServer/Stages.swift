internal import Base
internal import ReleaseBundle
package import Wire

/// Advances and halts the groups' rollouts.
extension OmahaDatabase {
    /// A transaction for each group whose record changes. Each fails if another server was first.
    package func advanceStages(at time: UInt64) -> [(message: String, request: TxnRequest)] {
        applications.values.sorted { $0.id < $1.id }.flatMap { application in
            application.groups.compactMap { group in
                let id = "\(application.id)/\(group.name)"
                guard let version = application.target(of: group),
                    case let record = next(application.id, group, version, at: time),
                    record != stages[id]?.record
                else { return nil }
                let state =
                    record.halt.isEmpty
                    ? "is at \(group.percent(at: record.stage)) %" : "has halted: \(record.halt)"
                let key = OmahaKeys.stages + Array(id.utf8)
                let request = TxnRequest(
                    compare: [Compare(target: .mod, key: key, number: stages[id]?.revision ?? 0)],
                    success: [
                        Operation(operation: .put(PutRequest(key: key, value: record.encoded)))
                    ])
                return (
                    "the rollout of version \(version) to group '\(group.name)' \(state)", request
                )
            }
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
        let failures = tally.failed - Int(record.acceptedFailures)
        if failures * 100 > tally.offered * Int(group.maxFailurePercent) {
            record.halt = "\(tally.failed) of \(counted(tally.offered, "machine")) failed"
        } else if !group.paused, record.stage < group.stages.count,
            time >= record.since + UInt64(group.stages[Int(record.stage)].soakSeconds),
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
