import Base
import Client
import ClusterModel
import EventLoop
import Records
import Timeline
import Wire

/// Writes the cluster's timeline while this scheduler leads.
final class TimelineWriter {
    private let client: Client
    private let isLeading: () -> Bool
    private var recorder = TimelineRecorder()
    private var backlog = TimelineBacklog()
    private var timer: Timer?

    private static let interval = Instant.Span.milliseconds(250)

    init(_ client: Client, isLeading: @escaping () -> Bool) {
        self.client = client
        self.isLeading = isLeading
        timer = Timer(on: client.loop) { [weak self] _ in self?.write() }
    }

    /// Takes the notices of the cluster's records.
    func handle(_ notice: Replica.Notice) {
        var isLoading = false
        var entries: [TimelineRecorder.Entry] = []
        notice.replay(
            reset: { isLoading = true },
            apply: { pair, value in
                let observed = recorder.observe(pair, value, at: Loop.wallClock)
                if !isLoading { entries += observed }
            })
        backlog.add(entries, at: client.loop.now)
        schedule()
    }

    private func schedule() {
        guard backlog.hasWork, timer?.isActive == false else { return }
        timer?.start(after: TimelineWriter.interval)
    }

    private func write() {
        let batch = backlog.beginBatch(isLeading: isLeading(), at: client.loop.now)
        guard !batch.isEmpty else { return schedule() }
        let puts = batch.map { Operation.put($0.key, $0.event.encoded) }
        client.transact(TxnRequest(success: puts), CallPolicy(mayRepeat: true)) {
            [weak self] result in
            guard let self else { return }
            if backlog.finishBatch(succeeded: (try? result.get()) != nil) { trim() }
            schedule()
        }
    }

    /// Deletes the oldest events beyond the capacity.
    private func trim() {
        let (prefix, end) = (Timeline.prefix, SystemKeys.end(of: Timeline.prefix))
        client.range(RangeRequest(key: prefix, rangeEnd: end, countOnly: true)) { [client] result in
            guard let count = try? result.get().count, count > Timeline.capacity else { return }
            let excess = count - Int64(Timeline.capacity)
            client.range(RangeRequest(key: prefix, rangeEnd: end, limit: excess, keysOnly: true)) {
                result in
                guard let last = try? result.get().kvs.last else { return }
                client.delete(DeleteRangeRequest(key: prefix, rangeEnd: last.key + [0])) { _ in }
            }
        }
    }

    func close() {
        timer?.close()
        timer = nil
    }
}
