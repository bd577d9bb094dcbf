import Disk
import Raft
import Store
import WAL

/// What the log's thread owns: the segment files, their high-water mark and the slots. Nothing else
/// writes to them.
final class LogThread {
    private let files: WALSegmentFiles
    private let slots: DualSlots
    private let highWaterMark: HighWaterMarkFile

    init(_ storage: MemberStorage) {
        files = storage.files
        slots = storage.slots
        highWaterMark = storage.highWaterMark
    }

    /// Nil when it was done and is durable.
    func perform(_ job: LogJob, wallClock: UInt64) -> DiskFailure? {
        do throws(DiskFailure) {
            switch job {
            case .write(let writes):
                try files.perform(writes)
                highWaterMark.raise(after: writes)
            case .tidy(let writes): try files.perform(writes)
            case .save(let content):
                try slots.save(
                    DualSlots.Content(
                        term: content.hardState.term.rawValue,
                        vote: content.hardState.vote?.rawValue ?? 0,
                        knownDurable: content.durableGroup, wallClock: wallClock))
            }
            return nil
        } catch {
            return error
        }
    }
}
