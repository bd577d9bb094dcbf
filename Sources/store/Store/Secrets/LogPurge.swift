package import Base
internal import MVCC
internal import Raft
internal import WAL

/// The removal of all log entries up to some point, from memory and from the WAL, without the tail
/// that is normally kept for slow members and incremental backups.
struct LogPurge {
    /// The newest segment to remove. No more records are added to it.
    let segment: UInt64
    /// The newest entry to remove.
    let index: UInt64
    /// A checkpoint holds that entry, and the log in memory no longer does.
    var isTrimmed = false
}

extension Store {
    /// Starts to remove all that the log holds now.
    package mutating func beginLogPurge(at now: Instant) {
        precondition(versions.cluster >= .third, "only plain secrets are purged")
        takeUnrecordedInput(at: now)
        let index = max(raft.lastIndex.rawValue, wal.lastIndex)
        precondition(appliedIndex.rawValue <= index, "the purge covers every applied entry")
        logPurge = LogPurge(segment: wal.newestSegment, index: index)
        wal.leave(wal.newestSegment)
        checkInvariants()
    }

    /// Takes the next step; true when the entries and their segments are gone.
    package mutating func continueLogPurge(at now: Instant) -> Bool {
        guard let purge = logPurge else { return true }
        precondition(purge.segment <= wal.newestSegment, "segments are numbered upwards")
        precondition(
            !purge.isTrimmed || purge.index <= checkpointing.durable,
            "only a durable checkpoint trims the log")
        takeUnrecordedInput(at: now)
        if purge.isTrimmed, wal.lastIndex(in: purge.segment) == nil {
            if wal.abandoned.isEmpty { logPurge = nil }
        } else if wal.newestSegment > purge.segment, appliedIndex.rawValue >= purge.index {
            if checkpointing.inFlight == nil { checkpointing.isDue = true }
        } else if !isSecretsCommandInFlight {
            // Only a write starts the next segment.
            proposeSecretsCommand([])
        }
        checkInvariants()
        return logPurge == nil
    }

    /// A checkpoint is durable.
    mutating func purgeLog(below mark: SnapshotMark) {
        precondition(mark.index.rawValue == checkpointing.durable, "it is the newest checkpoint")
        guard let index = logPurge?.index, index <= mark.index.rawValue else { return }
        if let trimmed = checkpointing.trim(through: index, keeping: 0) {
            precondition(trimmed <= index, "later entries stay")
            raftStep(.compacted(upTo: LogIndex(rawValue: trimmed), mark: mark))
        }
        releaseLog(through: index)
        logPurge?.isTrimmed = true
    }

    /// Asks for a checkpoint, after which the store reads from the tables that the shell passes.
    package mutating func requestCheckpoint(at now: Instant) {
        precondition(!performing, "input comes between steps")
        takeUnrecordedInput(at: now)
        checkpointing.isDue = true
        checkInvariants()
    }
}
