import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import ImageCatalog
import Wire

/// Writes the transactions of `ImageUsage.collection` while this scheduler leads.
final class ImageCollector {
    private let client: Client
    private let mirror: ClusterMirror
    private let log: Log
    private let isLeading: () -> Bool
    private var timer: Timer?
    private var isWriting = false

    /// A change of an image or a tag is looked at after the first, and the units after the second.
    private static let delay = Instant.Span.seconds(2)
    private static let review = Instant.Span.seconds(60)

    init(_ client: Client, _ mirror: ClusterMirror, _ log: Log, isLeading: @escaping () -> Bool) {
        (self.client, self.mirror, self.log, self.isLeading) = (client, mirror, log, isLeading)
        timer = Timer(on: client.loop) { [weak self] _ in self?.review() }
    }

    func handle(_ notice: Replica.Notice) {
        guard !mirror.view.pushedImages.images.isEmpty else { return }
        var isRelevant = timer?.isActive == false
        if case .changed(let events, _) = notice, !isRelevant {
            isRelevant = events.contains { $0.kv?.key.starts(with: SystemKeys.imageNames) == true }
        }
        if isRelevant { timer?.start(after: ImageCollector.delay) }
    }

    private var now: UInt64 { Loop.wallClock.nanoseconds / 1_000_000_000 }

    /// The mirror's kinds may be of different ages, so the decision is made again from a new reading.
    private func review() {
        guard !mirror.view.pushedImages.images.isEmpty else { return }
        timer?.start(after: ImageCollector.review)
        guard isLeading(), mirror.staleness == nil, !isWriting,
            ImageUsage(mirror.view).collection(at: now, after: 0) != nil
        else { return }
        isWriting = true
        client.range(RangeRequest(key: SystemKeys.pushedImages)) { [self] start in
            ClusterReader(ImageUsage.kinds).read(with: client) { [self] snapshot in
                guard let revision = try? start.get().header?.revision,
                    let view = try? snapshot.get().view,
                    let request = ImageUsage(view).collection(at: now, after: revision)
                else {
                    isWriting = false
                    return
                }
                client.transact(request) { [self] in finish(request, $0) }
            }
        }
    }

    private func finish(_ request: TxnRequest, _ outcome: Result<TxnResponse, ClientFailure>) {
        isWriting = false
        switch outcome {
        case .success(let response) where response.succeeded:
            for operation in request.success {
                guard case .deleteRange? = operation.operation,
                    let key = ImageKey(key: operation.key), key.kind == .image
                else { continue }
                log.info("collected the unused image '\(key.name)'")
            }
        case .success: timer?.start(after: ImageCollector.delay)
        case .failure(.cancelled): break
        case .failure(let failure): log.warning("cannot collect unused images: \(failure.message)")
        }
    }

    func close() { timer.take()?.close() }
}
