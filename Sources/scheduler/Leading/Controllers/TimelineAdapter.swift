internal import Base
internal import ClusterModel
internal import Scheduling
internal import Timeline
internal import Wire

/// Writes the events of `TimelineRecorder`, and deletes the oldest beyond the timeline's capacity.
struct TimelineAdapter: LeaderController {
    private enum Trim {
        /// → `counting` after enough new events.
        case idle
        /// → `listing` if there are too many, → `idle` otherwise.
        case counting
        /// → `idle` with the deletion.
        case listing(excess: Int64)
    }

    let subject = "the timeline"
    let spacing = Limits.timeline
    private var recorder = TimelineRecorder()
    private var backlog = TimelineBacklog()
    private var trim = Trim.idle

    mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {
        var entries: [TimelineRecorder.Entry] = []
        update.replay { entries += recorder.observe($0, $1, at: Instant(nanoseconds: time.wall)) }
        if !update.isSnapshot { backlog.add(entries, at: time.now) }
    }

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool { backlog.hasWork }

    mutating func interrupt() { if case .listing = trim { trim = .counting } }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        let puts = backlog.beginBatch(at: pass.time.now).map {
            Operation.put($0.key, $0.event.encoded)
        }
        return [puts, deletions(&pass.queries)].filter { !$0.isEmpty }.map {
            Write(transaction: TxnRequest(success: $0), atomicCount: 1)
        }
    }

    mutating func finish(_ write: Write, isStored: Bool) {
        guard case .put? = write.transaction.success.first?.operation else { return }
        if backlog.finishBatch(succeeded: isStored), case .idle = trim { trim = .counting }
    }

    private mutating func deletions(_ queries: inout Queries) -> [Operation] {
        var request = RangeRequest(
            key: Timeline.prefix, rangeEnd: SystemKeys.end(of: Timeline.prefix))
        switch trim {
        case .idle: return []
        case .counting: request.countOnly = true
        case .listing(let excess): (request.limit, request.keysOnly) = (excess, true)
        }
        guard let answer = queries.take(.range(request)) else { return [] }
        trim = .idle
        guard case .store(.range(let response)) = answer else { return [] }
        if request.countOnly, response.count > Timeline.capacity {
            trim = .listing(excess: response.count - Int64(Timeline.capacity))
            return deletions(&queries)
        }
        guard let last = response.kvs.last else { return [] }
        let range = DeleteRangeRequest(key: Timeline.prefix, rangeEnd: last.key + [0])
        return [Operation(operation: .deleteRange(range))]
    }
}
