package import Base
package import Wire

/// What one member does with its store's data in a recovery. It is kept on the member's disk, so that
/// it goes on after a crash.
///
/// The store has no config file from the first step to the last, so it cannot start on half of the
/// work. The data that the member had is moved aside, and is never deleted.
package struct RecoveryJob: Equatable, Sendable {
    package enum Kind: String, Equatable, Sendable {
        /// Makes a new cluster from the member's own data, or from a backup.
        case force, restore
        /// Leaves a cluster that another member has replaced.
        case rejoin
    }

    package enum Phase: String, Equatable, Sendable {
        case ordered, moved, built
        /// The new cluster's data is in place, and `Joiner` bootstraps with it.
        case ready
        case undoing, failed
    }

    /// Each can be repeated.
    package enum Step: Equatable, Sendable {
        /// Saves and removes the store's config file, and stops the store.
        case disableStore
        case moveDataAside
        /// Makes the data directory, in place of what an earlier attempt has left.
        case build
        case wait(Instant.Span)
        /// Removes the files that say that this machine has joined.
        case leaveCluster
        case moveDataBack
        /// Puts the config file back, and starts the store.
        case enableStore
        case enter(Phase)
        case delete
    }

    package var kind: Kind
    package var phase = Phase.ordered
    package var record: RecoveryRecord
    /// The member's own address or, for `rejoin`, that of a member of the new cluster.
    package var address: String
    package var replacesRunning = false
    package var skippedRevisions = Limits.skippedRevisions
    package var failure = ""

    private static let version: Int64 = 1

    package init(_ kind: Kind, _ record: RecoveryRecord, address: String) {
        (self.kind, self.record, self.address) = (kind, record, address)
    }

    /// The steps that lead out of the current phase.
    package var steps: [Step] {
        switch phase {
        case .ordered: [.disableStore, .moveDataAside, .enter(.moved)]
        case .moved where kind == .rejoin: [.leaveCluster, .delete]
        case .moved: [.build, .enter(.built)]
        case .built:
            (replacesRunning ? [.wait(Limits.replacement)] : []) + [.leaveCluster, .enter(.ready)]
        case .undoing: [.moveDataBack, .enableStore, .enter(.failed)]
        case .ready, .failed: []
        }
    }

    /// The job after a step has failed; nil if it must be tried again as it is. Other members follow
    /// the new cluster once it is built, so there is no way back from there.
    package func failing(_ reason: String) -> RecoveryJob? {
        guard kind != .rejoin, phase == .ordered || phase == .moved else { return nil }
        var job = self
        (job.phase, job.failure) = (.undoing, reason)
        return job
    }

    package var isRunning: Bool { !steps.isEmpty }

    /// The record, from the time at which the members of replaced clusters are to follow it.
    package var announcement: RecoveryRecord? {
        kind != .rejoin && (phase == .built || phase == .ready) ? record : nil
    }

    /// The suffix of the directory that keeps the member's earlier data.
    package var keptSuffix: String { ".before-recovery-\(Hex.id(record.id).prefix(8))" }

    package var activity: String {
        switch (kind, phase) {
        case (.rejoin, _): "leaving its cluster, which a recovery has replaced"
        case (_, .undoing), (_, .failed): "undoing a recovery that failed: \(failure)"
        case (_, .built) where replacesRunning:
            "waiting until the replaced cluster has stopped and its locks have expired"
        case (.force, _): "making a new cluster from its data"
        case (.restore, _): "restoring the backup"
        }
    }

    // MARK: The file

    package var encoded: [UInt8] {
        let json = JSON.object([
            .init("version", .integer(RecoveryJob.version)), .init("kind", .string(kind.rawValue)),
            .init("phase", .string(phase.rawValue)),
            .init("record", .string(Base64.encode(record.encoded))),
            .init("address", .string(address)), .init("replaces_running", .bool(replacesRunning)),
            .init("skipped_revisions", .integer(skippedRevisions)),
            .init("failure", .string(failure)),
        ])
        return Array(json.line.utf8)
    }

    /// Nil for a file that this version cannot read.
    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes),
            json["version"] == .integer(RecoveryJob.version),
            let kind = json["kind"]?.text.flatMap(Kind.init),
            let phase = json["phase"]?.text.flatMap(Phase.init),
            let encoded = json["record"]?.text.flatMap({ Base64.decode($0) }),
            let record = try? RecoveryRecord(decoding: encoded.span),
            let address = json["address"]?.text
        else { return nil }
        self.init(kind, record, address: address)
        self.phase = phase
        replacesRunning = json["replaces_running"] == .bool(true)
        skippedRevisions = json["skipped_revisions"]?.integer ?? skippedRevisions
        failure = json["failure"]?.text ?? ""
    }
}

extension RecoveryJob {
    /// The job for an operator's order, on a member whose store responds with this header.
    package init(
        _ request: RecoverRequest, on machine: String, at address: String, store: ResponseHeader?,
        after earlier: RecoveryJob?, now: Int64
    ) throws(JoinFailure) {
        let cluster = store?.clusterID
        guard var record = request.recovery, record.id != 0 else {
            throw .refused("the recovery has no ID")
        }
        guard earlier == nil || earlier?.phase == .failed else {
            throw .transient("another recovery is under way on '\(machine)'")
        }
        guard !record.backup.isEmpty || cluster != nil else {
            throw .refused("the store of '\(machine)' does not respond")
        }
        guard cluster.map({ record.replacedClusters.contains(Hex.id($0)) }) != false else {
            throw .refused("'\(machine)' has joined another cluster meanwhile")
        }
        (record.machine, record.time, record.finished) = (machine, UInt64(clamping: now), false)
        self.init(record.backup.isEmpty ? .force : .restore, record, address: address)
        replacesRunning = request.replacesRunning
        // The store may be far ahead of the backup, as after an earlier recovery.
        if kind == .restore, let revision = store?.revision {
            skippedRevisions = min(skippedRevisions + revision, Limits.mostSkippedRevisions)
        }
    }

    /// The job of a member of `cluster` to which the member at `address` has sent this status; nil if
    /// its cluster has not been replaced.
    package init?(following status: JoinStatusResponse, at address: String, cluster: UInt64) {
        guard status.replacedClusters.contains(Hex.id(cluster)) else { return nil }
        self.init(.rejoin, RecoveryRecord(id: cluster ^ status.recoveredAt), address: address)
    }
}
