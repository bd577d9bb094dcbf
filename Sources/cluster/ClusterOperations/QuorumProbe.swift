internal import Base
internal import Client
internal import EventLoop
internal import Wire

/// Reads a key now and then, until it is closed. A member without a quorum keeps its watches open,
/// so only a read shows that nothing can change.
final class QuorumProbe {
    /// The first failure since the store last answered.
    private(set) var failure: String?
    private let client: Client
    private let key: [UInt8]
    private var pause: Timer?
    private var call: RetriedCall?

    private static let interval = Instant.Span.seconds(5)
    private static let retry = Instant.Span.seconds(1)

    init(_ client: Client, key: [UInt8]) {
        (self.client, self.key) = (client, key)
        pause = Timer(on: client.loop) { [weak self] _ in self?.read() }
        pause?.start(after: QuorumProbe.interval)
    }

    private func read() {
        let policy = CallPolicy(timeout: QuorumProbe.interval)
        call = client.range(RangeRequest(key: key, countOnly: true), policy) { [weak self] in
            guard let self else { return }
            if case .failure(let error) = $0, error.code != .notPermitted {
                failure = failure ?? "\(error.message) (the store may have lost its quorum)"
            } else {
                failure = nil
            }
            pause?.start(after: failure == nil ? QuorumProbe.interval : QuorumProbe.retry)
        }
    }

    func close() {
        call?.cancel()
        pause?.close()
        pause = nil
    }
}
