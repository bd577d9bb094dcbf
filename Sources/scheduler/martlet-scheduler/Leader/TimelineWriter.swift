import Base
import Client
import EventLoop
import Records
import Timeline
import Wire

/// Writes the cluster's timeline while this scheduler leads.
///
/// Every candidate follows the cluster and keeps its last events, so that a new leader can write those
/// that the old one missed, such as the loss of its own machine.
final class TimelineWriter {
    private let client: Client
    private let isLeading: () -> Bool
    private var recorder = TimelineRecorder()
    private var replicas: [Replica] = []
    private var pending: [(entry: TimelineRecorder.Entry, since: Instant)] = []
    private var timer: Timer?
    private var isWriting = false
    private var writtenSinceTrim = TimelineWriter.trimInterval

    /// A burst of more changes than this loses its oldest events.
    private static let pendingLimit = 1_000
    private static let retention = Instant.Span.seconds(60)
    private static let interval = Instant.Span.milliseconds(250)
    private static let batch = 100
    private static let trimInterval = 200

    init(_ client: Client, isLeading: @escaping () -> Bool) {
        self.client = client
        self.isLeading = isLeading
        timer = Timer(on: client.loop) { [weak self] _ in self?.write() }
        replicas = TimelineRecorder.prefixes.map { prefix in
            client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in self?.handle($0)
            }
        }
    }

    private func handle(_ notice: Replica.Notice) {
        var isLoading = false
        notice.replay(
            reset: { isLoading = true },
            apply: { pair, value in
                let entries = recorder.observe(pair, value, at: Loop.wallClock)
                if !isLoading { pending += entries.map { ($0, client.loop.now) } }
            })
        pending.removeFirst(max(0, pending.count - TimelineWriter.pendingLimit))
        schedule()
    }

    private func schedule() {
        guard !pending.isEmpty, !isWriting, timer?.isActive == false else { return }
        timer?.start(after: TimelineWriter.interval)
    }

    private func write() {
        pending.removeAll { client.loop.now.since($0.since) > TimelineWriter.retention }
        guard isLeading(), !pending.isEmpty else { return schedule() }
        let batch = Array(pending.prefix(TimelineWriter.batch))
        pending.removeFirst(batch.count)
        isWriting = true
        let puts = batch.map { Operation.put($0.entry.key, $0.entry.event.encoded) }
        client.transact(TxnRequest(success: puts), CallPolicy(mayRepeat: true)) {
            [weak self] result in
            guard let self else { return }
            isWriting = false
            if case .failure = result {
                pending = batch + pending
            } else {
                writtenSinceTrim += batch.count
            }
            if writtenSinceTrim >= TimelineWriter.trimInterval { trim() }
            schedule()
        }
    }

    /// Deletes the oldest events beyond the capacity.
    private func trim() {
        writtenSinceTrim = 0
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
        for replica in replicas { replica.cancel() }
        timer?.close()
        timer = nil
    }
}
