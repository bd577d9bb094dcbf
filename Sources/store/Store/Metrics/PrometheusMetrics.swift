package import Base
internal import MVCC
internal import Prometheus
package import Raft
internal import Wire

/// What only the shell knows of this machine and process; looked up when metrics are asked for.
package struct MachineFacts: Equatable, Sendable {
    package var processorTime = Instant.Span(nanoseconds: 0)
    package var residentBytes: Int64 = 0
    package var virtualBytes: Int64 = 0
    package var openDescriptors: Int64 = 0
    package var maximumDescriptors: Int64 = 0
    /// Since 1970.
    package var started = Instant.zero
    /// The file of the state, and what of it is in use.
    package var stateBytes: Int64 = 0
    package var stateBytesInUse: Int64 = 0
    /// Connections of clients.
    package var connections: Int64 = 0
    /// Members whose connection is up, and those whose is not.
    package var reachable: [MemberID] = []
    package var unreachable: [MemberID] = []

    package init() {}
}

extension Store {
    mutating func serveMetrics(_ call: Call, _ body: Bytes) throws(RequestError) {
        _ = try MetricsRequest(request: body)
        recorder.isPrivate = true
        answer(call, MetricsResponse(header: header, text: metricsText))
    }

    /// All metrics, in the Prometheus text format 0.0.4. `machine` should be fresh.
    package var metricsText: [UInt8] {
        var page = Exposition()
        writeServerMetrics(&page)
        writeDiskMetrics(&page)
        writeKeyMetrics(&page)
        writeClientMetrics(&page)
        writePeerMetrics(&page)
        writeLeaseMetrics(&page)
        writeSnapshotMetrics(&page)
        writeProcessMetrics(&page)
        writeRequestMetrics(&page)
        writeStageMetrics(&page)
        writeMemberMetrics(&page)
        writeAlarmMetrics(&page)
        return page.bytes
    }

    private var own: String { hex(identity.member) }

    // MARK: Names that etcd's users know

    private func writeServerMetrics(_ page: inout Exposition) {
        precondition(appliedIndex <= raft.commitIndex, "only what is committed is applied")
        page.gauge(
            "etcd_server_has_leader", .init(raft.leader != nil),
            "Whether a leader exists: 1 if so, 0 otherwise.")
        page.gauge(
            "etcd_server_is_leader", .init(raft.role == .leader),
            "Whether this member is the leader: 1 if so, 0 otherwise.")
        page.gauge(
            "etcd_server_is_learner", .init(isLearner),
            "Whether this member is a learner: 1 if so, 0 otherwise.")
        page.counter(
            "etcd_server_leader_changes_seen_total", .init(metrics.leaderChanges),
            "Number of leader changes seen by this member.")
        page.gauge(
            "etcd_server_proposals_committed_total", .init(raft.commitIndex.rawValue),
            "Index of the last committed log entry.")
        page.gauge(
            "etcd_server_proposals_applied_total", .init(appliedIndex.rawValue),
            "Index of the last log entry applied by this member.")
        page.gauge(
            "etcd_server_proposals_pending", .init(proposals.waiters.count),
            "Number of pending proposals on this member.")
        page.counter(
            "etcd_server_proposals_failed_total", .init(metrics.failedProposals),
            "Number of proposals that timed out or whose outcome is unknown.")
        page.counter(
            "etcd_server_slow_apply_total", .init(metrics.slowTurns),
            "Number of event loop iterations that reached the slow-operation threshold.")
        page.counter(
            "etcd_server_slow_read_indexes_total", .init(metrics.slowReads),
            "Number of read index requests that timed out waiting for quorum.")
        page.counter(
            "etcd_server_heartbeat_send_failures_total", .init(metrics.unansweredHeartbeats),
            "Number of heartbeats not answered before the next one was sent.")
        page.counter(
            "etcd_server_health_success", .init(metrics.goodHealth),
            "Number of successful health checks.")
        page.counter(
            "etcd_server_health_failures", .init(metrics.badHealth),
            "Number of failed health checks.")
        page.family(
            "etcd_server_version", .gauge,
            "Server version, in the server_version label. The value is always 1.")
        page.sample(.init(true), ("server_version", identity.version))
        page.family(
            "etcd_server_id", .gauge,
            "Member ID in hexadecimal, in the server_id label. The value is always 1.")
        page.sample(.init(true), ("server_id", own))
    }

    private var isLearner: Bool {
        members.first { $0.id == identity.member }?.isLearner ?? true
    }

    private func writeDiskMetrics(_ page: inout Exposition) {
        page.histogram(
            "etcd_disk_wal_fsync_duration_seconds", metrics.logSync,
            "Latency of writing and syncing one batch of WAL entries.")
        page.histogram(
            "etcd_disk_backend_commit_duration_seconds", metrics.commit,
            "Latency of writing and syncing one database checkpoint.")
        page.gauge(
            "etcd_mvcc_db_total_size_in_bytes", .init(machine.stateBytes),
            "Size of the database file in bytes, excluding the WAL.")
        page.gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes", .init(machine.stateBytesInUse),
            "Bytes of the database file in use. The rest is free for reuse.")
    }

    private func writeKeyMetrics(_ page: inout Exposition) {
        precondition(
            mvcc.keyCount >= 0 && mvcc.compacted <= mvcc.revision, "only what has been is forgotten"
        )
        precondition(
            watches.cursorCount >= 0 && watches.cursorCount <= watches.count,
            "who is behind is a watch")
        for (name, method) in [
            ("put", Wire::Method.put), ("delete", .deleteRange), ("txn", .txn),
        ] {
            page.counter(
                "etcd_mvcc_\(name)_total", .init(metrics.applied(method)),
                "Number of \(name) requests applied by this member.")
        }
        page.counter(
            "etcd_mvcc_range_total", .init(metrics.answered(.range)),
            "Number of range requests served by this member.")
        page.gauge("etcd_debugging_mvcc_keys_total", .init(mvcc.keyCount), "Number of keys.")
        page.gauge(
            "etcd_debugging_mvcc_current_revision", .init(mvcc.revision.rawValue),
            "Current revision on this member.")
        page.gauge(
            "etcd_debugging_mvcc_compact_revision", .init(mvcc.compacted.rawValue),
            "Revision of the last compaction.")
        page.gauge(
            "etcd_debugging_mvcc_watcher_total", .init(watches.count),
            "Number of watches on this member.")
        page.gauge(
            "etcd_debugging_mvcc_slow_watcher_total", .init(watches.cursorCount),
            "Number of unsynced watches, which are catching up from history.")
        page.gauge(
            "martlet_store_watch_cursors", .init(watches.cursorCount),
            "Number of unsynced watches. Each holds only a position in history, with no buffered "
                + "events.")
        page.counter(
            "etcd_debugging_mvcc_events_total", .init(metrics.eventsMatched),
            "Number of events matched against the watches on this member.")
    }

    private func writeClientMetrics(_ page: inout Exposition) {
        page.counter(
            "etcd_network_client_grpc_received_bytes_total", .init(metrics.received),
            "Bytes received from clients.")
        page.counter(
            "etcd_network_client_grpc_sent_bytes_total", .init(metrics.sent),
            "Bytes sent to clients.")
        page.gauge(
            "martlet_store_client_connections", .init(machine.connections),
            "Number of open client connections.")
    }

    private func writePeerMetrics(_ page: inout Exposition) {
        page.family(
            "etcd_network_peer_sent_bytes_total", .counter, "Bytes sent to each peer.")
        for peer in metrics.peers { page.sample(.init(peer.sent), ("To", hex(peer.id))) }
        page.family(
            "etcd_network_peer_received_bytes_total", .counter, "Bytes received from each peer.")
        for peer in metrics.peers { page.sample(.init(peer.received), ("From", hex(peer.id))) }
        page.family(
            "etcd_network_peer_round_trip_time_seconds", .histogram,
            "Round-trip time of heartbeats, measured by the leader.")
        for peer in metrics.peers { page.samples(peer.roundTrip, ("To", hex(peer.id))) }
        page.family(
            "etcd_network_active_peers", .gauge,
            "Whether the connection to a peer is up: 1 if so, 0 otherwise.")
        for id in machine.reachable {
            page.sample(.init(true), ("Local", own), ("Remote", hex(id)))
        }
        for id in machine.unreachable {
            page.sample(.init(false), ("Local", own), ("Remote", hex(id)))
        }
    }

    private func writeLeaseMetrics(_ page: inout Exposition) {
        precondition(mvcc.leaseCount >= 0, "leases end once")
        page.counter(
            "etcd_debugging_lease_granted_total", .init(metrics.applied(.leaseGrant)),
            "Number of leases granted.")
        page.counter(
            "etcd_debugging_lease_revoked_total",
            .init(metrics.applied(.leaseRevoke) + metrics.leasesExpired),
            "Number of leases revoked or expired.")
        page.counter(
            "etcd_debugging_lease_renewed_total", .init(metrics.renewals),
            "Number of keep-alive requests served by this member.")
        page.family(
            "etcd_debugging_lease_ttl_total", .histogram, "TTLs of granted leases, in seconds.")
        page.samples(ticks: metrics.leaseTimes)
        page.gauge("martlet_store_leases", .init(mvcc.leaseCount), "Number of active leases.")
        page.counter(
            "martlet_store_leases_expired_total", .init(metrics.leasesExpired),
            "Number of leases expired.")
    }

    private func writeSnapshotMetrics(_ page: inout Exposition) {
        precondition(
            transfers.outgoing.isEmpty || raft.role == .leader, "only leaders send snapshots")
        page.histogram(
            "etcd_snap_db_save_total_duration_seconds", metrics.restores,
            "Time to receive and install a snapshot, measured from its first chunk.")
        page.family(
            "martlet_store_snapshots_total", .counter, "Number of snapshot transfers by result.")
        page.sample(.init(metrics.snapshotsSent), ("way", "sent"))
        page.sample(.init(metrics.snapshotsFailed), ("way", "failed"))
        page.sample(.init(metrics.snapshotsReceived), ("way", "received"))
        page.family(
            "martlet_store_snapshot_resumptions_total", .counter,
            "Number of transfers to a member with a partial snapshot, by whether they resumed or "
                + "restarted."
        )
        page.sample(.init(metrics.snapshotsResumed), ("way", "resumed"))
        page.sample(.init(metrics.snapshotsRestarted), ("way", "restarted"))
        page.gauge(
            "martlet_store_snapshots_without_room", .init(transfers.withoutRoom(at: now).count),
            "Number of members without disk space for the snapshot they need. The transfer is "
                + "retried.")
        page.gauge(
            "martlet_store_snapshots_sending", .init(transfers.outgoing.count),
            "Number of snapshots being sent to other members.")
        page.histogram(
            "martlet_store_checkpoint_seconds", metrics.checkpoints,
            "Duration of checkpoints, including time queued for the database thread.")
        page.counter(
            "martlet_store_checkpoint_bytes_total", .init(metrics.checkpointBytes),
            "Bytes of changes written by checkpoints.")
        page.gauge(
            "martlet_store_overlay_bytes", .init(mvcc.overlayBytes),
            "Bytes of in-memory changes that the next checkpoint will write.")
    }

    private func writeProcessMetrics(_ page: inout Exposition) {
        page.counter(
            "process_cpu_seconds_total", .init(seconds: machine.processorTime),
            "Total user and system CPU time in seconds.")
        page.gauge(
            "process_resident_memory_bytes", .init(machine.residentBytes),
            "Resident memory size in bytes.")
        page.gauge(
            "process_virtual_memory_bytes", .init(machine.virtualBytes),
            "Virtual memory size in bytes. Most of it is address space reserved for the database.")
        page.gauge(
            "process_open_fds", .init(machine.openDescriptors), "Number of open file descriptors.")
        page.gauge(
            "process_max_fds", .init(machine.maximumDescriptors),
            "Maximum number of open file descriptors.")
        page.gauge(
            "process_start_time_seconds",
            .init(seconds: Instant.Span(nanoseconds: machine.started.nanoseconds)),
            "Start time of the process in seconds since the Unix epoch.")
    }

    // MARK: Names of our own

    private func writeRequestMetrics(_ page: inout Exposition) {
        precondition(
            proposals.bytes >= 0 && reads.count >= 0, "nobody gives back more than they hold")
        page.family(
            "martlet_store_requests_total", .counter,
            "Number of completed requests by method and outcome.")
        for (number, count) in metrics.answered.enumerated() where count > 0 {
            page.sample(
                .init(count), ("method", Metrics.name(of: UInt32(number))), ("outcome", "ok"))
        }
        for refusal in metrics.errors.rows {
            page.sample(
                .init(refusal.count), ("method", Metrics.name(of: refusal.method)),
                ("outcome", Metrics.name("\(ErrorCode(rawValue: refusal.code))")))
        }
        page.family(
            "martlet_store_slow_operations_total", .counter,
            "Number of operations that reached the slow-operation threshold, by main cause.")
        for (cause, count) in zip(SlowOperation.Cause.names, slow.counts) {
            page.sample(.init(count), ("cause", cause))
        }
        page.gauge(
            "martlet_store_recorded_events", .init(recorder.count),
            "Number of events in the flight recorder.")
        page.gauge(
            "martlet_store_recorded_bytes", .init(recorder.byteCount),
            "Size of the events in the flight recorder in bytes.")
        page.counter(
            "martlet_store_proposals_refused_total", .init(metrics.errors.count(of: .overloaded)),
            "Number of requests rejected because this member was overloaded.")
        page.gauge(
            "martlet_store_waiting_bytes", .init(proposals.bytes),
            "Size of pending proposals in bytes.")
        page.gauge(
            "martlet_store_waiting_reads", .init(reads.count),
            "Number of pending linearizable reads.")
    }

    private func writeStageMetrics(_ page: inout Exposition) {
        page.histogram(
            "martlet_store_write_seconds", metrics.writes,
            "Latency of client writes on this member, from arrival until applied.")
        page.histogram(
            "martlet_store_read_seconds", metrics.reads,
            "Latency of linearizable reads on this member, from arrival until served.")
        page.histogram(
            "martlet_store_turn_seconds", metrics.turns,
            "Processing time per event loop iteration, during which no other request is served.")
        page.family(
            "martlet_store_stage_seconds", .histogram,
            "Write latency by stage. queue: from arrival until the entry is sent to the WAL or "
                + "the leader. sync: WAL write until durable on this member. replicate: WAL write "
                + "until committed by a quorum. apply: applying the entries committed in one loop "
                + "iteration. reply: writing one iteration's responses to the sockets.")
        for (stage, values) in [
            ("queue", metrics.queue), ("sync", metrics.sync), ("replicate", metrics.replicate),
            ("apply", metrics.apply), ("reply", metrics.reply),
        ] {
            page.samples(values, ("stage", stage))
        }
    }

    private func writeMemberMetrics(_ page: inout Exposition) {
        precondition(!members.isEmpty || raft.role != .leader, "a leader leads somebody")
        page.family(
            "martlet_store_members", .gauge, "Number of cluster members by role (voter or learner)."
        )
        let learners = members.count { $0.isLearner }
        precondition(learners <= members.count, "learners are members")
        page.sample(.init(members.count - learners), ("seat", "voter"))
        page.sample(.init(learners), ("seat", "learner"))
        page.family(
            "martlet_store_member_lag_entries", .gauge,
            "Number of log entries by which each member lags, as seen by the leader.")
        for member in raft.progress {
            let behind = raft.lastIndex.rawValue - min(member.match, raft.lastIndex).rawValue
            page.sample(.init(behind), ("member", hex(member.id)))
        }
    }
}

extension Metrics {
    /// A method as it is written in `proto/`, in lower case.
    static func name(of method: UInt32) -> String {
        guard let method = Int32(exactly: method), method > 0 else { return "unknown" }
        return name("\(Wire::Method(rawValue: method))")
    }

    /// `deleteRange` → `delete_range`
    static func name(_ swift: String) -> String {
        var name = ""
        for scalar in swift.unicodeScalars {
            switch scalar {
            case "A"..."Z":
                name += "_"
                name.unicodeScalars.append(Unicode.Scalar(scalar.value + 32)!)
            case "a"..."z", "0"..."9": name.unicodeScalars.append(scalar)
            default: return "unknown"
            }
        }
        return name
    }

    /// Calls that kept leases alive here; the commands that do so stand for many of them.
    var renewals: UInt64 { answered(.leaseKeepAlive) + answered(.leaseKeepAliveMany) }
}
