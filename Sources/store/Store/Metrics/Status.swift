package import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// What only the shell knows of this process.
package struct ProcessFacts: Equatable, Sendable {
    package var diskBytes: Int64 = 0
    /// Bytes of state on the disk: in use, and of its file.
    package var stateBytes: Int64 = 0
    package var fileBytes: Int64 = 0
    /// Bytes that the disk still takes; below zero: not known.
    package var freeBytes: Int64 = -1
    package var residentBytes: Int64 = 0
    package var started = Instant.zero
    /// The clock on the wall, nanoseconds since 1970; 0 when nobody looked.
    package var wallClock: UInt64 = 0

    package init() {}
}

extension Store {
    mutating func status(_ call: Call, _ body: Bytes) throws(RequestError) {
        _ = try StatusRequest(request: body)
        let isLearner = members.first { $0.id == identity.member }?.isLearner ?? true
        let role: Wire::Role =
            switch raft.role {
            case .leader: .leader
            case .candidate, .preCandidate: .candidate
            case .follower: isLearner ? .learner : .follower
            }
        precondition(appliedIndex <= raft.commitIndex, "only what is committed is carried out")
        precondition(mvcc.compacted <= mvcc.revision, "only what has happened is forgotten")
        precondition(raft.durableIndex <= raft.lastIndex, "what is durable is in the log")
        answer(
            call,
            StatusResponse(
                header: header, version: identity.version, name: identity.name, role: role,
                leaderID: raft.leader?.rawValue ?? 0, commitIndex: raft.commitIndex.rawValue,
                appliedIndex: appliedIndex.rawValue, durableIndex: raft.durableIndex.rawValue,
                compactedRevision: mvcc.compacted.rawValue, keys: Int64(mvcc.keyCount),
                leases: Int64(mvcc.leaseCount), watchers: Int64(watches.count),
                diskBytes: process.diskBytes, residentBytes: process.residentBytes,
                proposals: proposals.acknowledged, digest: mvcc.digest,
                uptimeSeconds: Int64(now.since(process.started).nanoseconds / 1_000_000_000),
                quotaBytes: Int64(clamping: settings.quotaBytes),
                spaceBytes: Int64(clamping: spaceBytes), freeBytes: max(0, process.freeBytes),
                alarms: UInt32(activeAlarms.count), clusterVersion: versions.cluster.rawValue,
                supportedVersion: settings.supportedVersion.rawValue,
                withoutRoom: transfers.withoutRoom(at: now).map(plainName),
                wallTime: process.wallClock, lastIndex: raft.lastIndex.rawValue,
                lastTerm: raft.lastTerm.rawValue
            ))
    }
}
