import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import NetworkAllocation
import Wire

/// Writes the transactions of `NetworkAllocator` while this scheduler leads.
final class NetworkPlanWriter {
    private let client: Client
    private let mirror: ClusterMirror
    private let log: Log
    private let isLeading: () -> Bool
    private var allocator = NetworkAllocator()
    private var timer: Timer?
    private var isScheduled = false
    private var wasLeading = false
    private var isWriting = false
    private var isFailing = false
    /// It grows with the time that a pass takes, so that a large cluster spends a tenth at most.
    private var delay = NetworkPlanWriter.shortestDelay

    private static let shortestDelay = Instant.Span.milliseconds(20)
    private static let retry = Instant.Span.seconds(1)
    /// Unused addresses expire without an event.
    private static let review = Instant.Span.seconds(60)

    init(_ client: Client, _ mirror: ClusterMirror, _ log: Log, isLeading: @escaping () -> Bool) {
        (self.client, self.mirror, self.log, self.isLeading) = (client, mirror, log, isLeading)
        timer = Timer(on: client.loop) { [weak self] _ in self?.write() }
    }

    func checkLeadership() {
        guard isLeading() != wasLeading else { return }
        wasLeading.toggle()
        schedule()
    }

    func handle(_ notice: Replica.Notice) {
        guard isLeading(), !isScheduled else { return }
        guard case .changed(let events, _) = notice else { return schedule() }
        if events.contains(where: { NetworkAllocator.depends(on: $0.kv?.key ?? [], mirror.view) }) {
            schedule()
        }
    }

    private func schedule() {
        isScheduled = true
        timer?.start(after: delay)
    }

    private func write() {
        isScheduled = false
        guard isLeading(), mirror.staleness == nil, !isWriting else { return }
        let began = Loop.clock
        let request = allocator.transaction(for: mirror.view, at: began)
        let took = Loop.clock.since(began).nanoseconds
        delay = max(NetworkPlanWriter.shortestDelay, Instant.Span(nanoseconds: took * 10))
        timer?.start(after: NetworkPlanWriter.review)
        guard let request else { return }
        isWriting = true
        client.transact(request, CallPolicy(mayRepeat: true)) { [weak self] in self?.finish($0) }
    }

    private func finish(_ outcome: Result<TxnResponse, ClientFailure>) {
        isWriting = false
        guard case .failure(let failure) = outcome else {
            isFailing = false
            return schedule()
        }
        if !isFailing, failure != .cancelled {
            log.warning("cannot store the addresses of services: \(failure.message); retrying")
        }
        isFailing = true
        timer?.start(after: NetworkPlanWriter.retry)
    }

    func close() { timer.take()?.close() }
}
