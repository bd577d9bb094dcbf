internal import Base
internal import ClusterModel
package import Wire

/// Which member `martlet cluster recover` makes the first of a new cluster, and what that loses.
package struct RecoveryPlan: Equatable, Sendable {
    package struct Request: Equatable, Sendable {
        package var backup: Backup?
        /// The name or address of the member to begin on.
        package var member: String?
        /// The backup may replace data that members have.
        package var overwrites: Bool

        package init(backup: Backup? = nil, member: String? = nil, overwrites: Bool = false) {
            (self.backup, self.member, self.overwrites) = (backup, member, overwrites)
        }
    }

    package struct Backup: Equatable, Sendable {
        package var clusterID: UInt64
        package var revision: Int64
        /// Seconds since 1970.
        package var time: UInt64

        package init(clusterID: UInt64, revision: Int64, time: UInt64) {
            (self.clusterID, self.revision, self.time) = (clusterID, revision, time)
        }

        var id: String { "\(Hex.id(clusterID))/\(revision)/\(time)" }
    }

    package struct Refusal: Error, Equatable, Sendable {
        package var message: String
        /// An election or a restart would explain it, so another survey may find otherwise.
        package var mayPass = false
    }

    package var machine: RecoverySurvey.Machine
    /// Its ID is 0 unless `isUnderWay`.
    package var record: RecoveryRecord
    /// An earlier run has started it.
    package var isUnderWay = false
    package var replacesRunning = false
    /// What is lost, and what the operator has to be sure of, in whole sentences.
    package var consequences: [String] = []

    package init(_ request: Request, _ survey: RecoverySurvey) throws(Refusal) {
        if let machine = try survey.unfinished(request), let record = machine.status?.recovery {
            (self.machine, self.record, isUnderWay) = (machine, record, true)
            return
        }
        try survey.checkAnswers(request)
        let chosen = try survey.machine(named: request.member)
        let used = survey.clusters.filter { !$0.isEmpty }
        if let backup = request.backup {
            if !request.overwrites, let cluster = used.first { throw cluster.overwriteRefusal }
            machine = chosen ?? survey.machines.first { $0.status != nil }!
            consequences = [
                "Everything that was written after \(UTC.text(seconds: backup.time)) is lost."
            ]
            consequences += used.map {
                "The data of cluster \($0.id) is replaced. \(listed($0.machines.map(\.name))) "
                    + "keep it in a directory beside the new one."
            }
        } else {
            let cluster = try survey.survivors(among: used.isEmpty ? survey.clusters : used, chosen)
            machine = chosen ?? cluster.longest
            consequences = cluster.losses(from: machine, beside: used)
        }
        replacesRunning = used.contains(where: \.hasLeader)
        let replaced = (request.backup.map { [Hex.id($0.clusterID)] } ?? []) + survey.clusterIDs
        record = RecoveryRecord(
            replacedClusters: Array(replaced.withoutRepeats.prefix(Limits.replacedClusters)),
            backup: request.backup?.id ?? "")
        let silent = survey.machines.filter { $0.status == nil }.map(\.address)
        if !silent.isEmpty {
            consequences.append(
                "Be sure that \(listed(silent)) cannot come back. A member that still runs there "
                    + "loses its writes, and joins the new cluster when it reaches it.")
        }
    }

    /// Whether the operator's consent to `other` covers this plan.
    package func isSame(as other: RecoveryPlan) -> Bool {
        (machine.address, record, replacesRunning, consequences)
            == (other.machine.address, other.record, other.replacesRunning, other.consequences)
    }
}

private func listed(_ names: [String]) -> String {
    names.map { "'\($0)'" }.joined(separator: ", ")
}

extension RecoverySurvey {
    private typealias Refusal = RecoveryPlan.Refusal

    /// A cluster with data has a leader, and no recovery is left to follow.
    package var isInService: Bool {
        clusters.contains { $0.hasLeader && !$0.isEmpty }
            && !machines.contains {
                $0.status?.isRecovering == true || $0.status?.recovery?.finished == false
            }
    }

    /// The machine whose recovery this request continues.
    fileprivate func unfinished(_ request: RecoveryPlan.Request) throws(RecoveryPlan.Refusal)
        -> Machine?
    {
        let isSame = { (machine: Machine) in
            request.backup.map { $0.id == machine.status?.recovery?.backup } ?? true
        }
        if let busy = machines.first(where: {
            $0.status?.isRecovering == true && $0.status?.recovery != nil
        }) {
            guard isSame(busy) else {
                throw Refusal(
                    message: "another recovery is under way on '\(busy.name)'. Follow it with "
                        + "'martlet cluster recover', without --backup")
            }
            return busy
        }
        let leading = clusters.filter(\.hasLeader).flatMap(\.machines)
        return leading.first { $0.status?.recovery?.finished == false && isSame($0) }
    }

    fileprivate func checkAnswers(_ request: RecoveryPlan.Request) throws(RecoveryPlan.Refusal) {
        if let old = machines.first(where: { $0.answer == .tooOld }) {
            throw Refusal(
                message: "the member at \(old.address) runs a release without this command. See "
                    + "'martlet store force-new-cluster --help' and 'martlet store restore --help'")
        }
        guard !isSilent else {
            throw Refusal(
                message: "no member responds. If all are lost, add --backup, and name new machines "
                    + "or boot blank ones at their addresses with member.yaml")
        }
        guard request.member == nil, !request.overwrites,
            let silent = machines.first(where: \.isUnsettled)
        else { return }
        throw Refusal(
            message:
                "'\(silent.name)' has data, but its store is stopped or starting. Start it, or go "
                + "on all the same: "
                + (request.backup == nil ? "name a survivor with --from" : "add --overwrite"),
            mayPass: true)
    }

    fileprivate func machine(named name: String?) throws(RecoveryPlan.Refusal) -> Machine? {
        guard let name else { return nil }
        guard
            let found = machines.first(where: {
                $0.status != nil && ($0.name == name || $0.address == name)
            })
        else { throw Refusal(message: "no member '\(name)' responds") }
        return found
    }

    /// The cluster that goes on, if it has lost its quorum or the operator has chosen among several.
    fileprivate func survivors(among candidates: [Cluster], _ chosen: Machine?)
        throws(RecoveryPlan.Refusal) -> Cluster
    {
        guard let first = candidates.first else {
            throw Refusal(
                message:
                    "no member that responds has any data. Start one that has, or on which a recovery "
                    + "has begun. If there is none, add --backup")
        }
        guard candidates.count == 1 || chosen != nil else {
            throw Refusal(
                message: "the members belong to \(candidates.count) clusters that all have data. "
                    + "Name a member of the one to keep with --from")
        }
        guard
            let cluster = chosen == nil
                ? first : candidates.first(where: { $0.id == chosen?.clusterID })
        else { throw Refusal(message: "'\(chosen?.name ?? "")' has no data to recover from") }
        guard candidates.count == 1 else { return cluster }
        guard !cluster.hasLeader else {
            let strays = clusters.filter { $0.id != cluster.id }.flatMap(\.machines).map(\.name)
            let former = machines.filter { machine in
                machine.store != nil && !clusters.contains { $0.id == machine.clusterID }
            }
            let advice =
                if !former.isEmpty {
                    ". What \(listed(former.map(\.name))) accept is lost: they are still in the cluster "
                        + "that it has replaced. Stop them, or let them reach '\(cluster.longest.name)', and they join it"
                } else if !strays.isEmpty {
                    ". Run 'martlet machine reset --local' on \(listed(strays)), to end their empty cluster"
                } else if cluster.isEmpty {
                    ". It is empty: if its members have replaced lost ones, add --backup"
                } else {
                    ""
                }
            throw Refusal(
                message: "cluster \(cluster.id) has a leader, and needs no recovery" + advice)
        }
        guard chosen != nil || !cluster.hasMajority else {
            throw Refusal(
                message: "a majority of the members responds, so they can elect a leader once they "
                    + "reach each other. See 'martlet status', or name a survivor with --from",
                mayPass: true)
        }
        return cluster
    }
}

extension RecoverySurvey.Cluster {
    fileprivate var overwriteRefusal: RecoveryPlan.Refusal {
        let state =
            hasLeader
            ? "cluster \(id) has a leader and data, and needs no recovery."
            : "'\(longest.name)' has survived with data, which is likely newer than the backup. "
                + "Recover from it without --backup."
        return RecoveryPlan.Refusal(
            message: state + " To replace that data with the backup, add --overwrite")
    }

    fileprivate func losses(from machine: RecoverySurvey.Machine, beside clusters: [Self])
        -> [String]
    {
        let ahead = machines.filter { hasLeader || $0.store!.logEnd > machine.store!.logEnd }
        let others = lost + ahead.map(\.name).filter { $0 != machine.name }
        return [
            "'\(machine.name)' keeps all of its log. Writes that reached only "
                + (others.isEmpty ? "other members" : listed(others)) + " are lost."
        ]
            + clusters.filter { $0.id != id }.map {
                "Everything in cluster \($0.id), on \(listed($0.machines.map(\.name))), is lost."
            }
    }
}
