internal import Base
internal import EventLoop
internal import Wire

/// Detects that the store was replaced, as by a restore from a backup, and ends everything that
/// depends on its history.
///
/// A restored cluster has a new ID, which members send when a connection opens. A cluster that is
/// restored from the same backup twice, or founded again with the same members, keeps its ID; a
/// watch detects that by a revision lower than one it has seen.
final class ClusterChanges {
    /// The ID of the cluster that last served a call; nil before the first.
    private(set) var clusterID: UInt64?
    private var streams: [Int: RetriedCall] = [:]
    private var observers: [Int: (String) -> Void] = [:]
    private var lastNumber = 0
    /// The read that checks whether the history was rewound.
    var verification: RetriedCall?

    /// Ends `stream` at the next change.
    func track(_ stream: RetriedCall) {
        lastNumber += 1
        stream.trackingNumber = lastNumber
        streams[lastNumber] = stream
    }

    func forget(_ stream: RetriedCall) {
        if let number = stream.trackingNumber.take() { streams[number] = nil }
    }

    func observe(_ handler: @escaping (String) -> Void) -> ClusterObserver {
        lastNumber += 1
        observers[lastNumber] = handler
        return ClusterObserver { [weak self, lastNumber] in self?.observers[lastNumber] = nil }
    }

    /// Notes that a member of cluster `id` has responded; 0 if it has not named its cluster.
    func served(by id: UInt64, at address: Address) {
        guard id != 0, id != clusterID else { return }
        let previous = clusterID
        clusterID = id
        guard let previous else { return }
        let (old, new) = (String(previous, radix: 16), String(id, radix: 16))
        report("its cluster ID changed from \(old) to \(new)", by: address)
    }

    func report(_ evidence: String, by address: Address) {
        let reason = "the store was restored or replaced: \(evidence)"
        let failure = ClientFailure.refused(
            WireError(code: .clusterMismatch, message: reason), by: address)
        let ended = streams.sorted { $0.key < $1.key }.map(\.value)
        for number in observers.keys.sorted() { observers[number]?(reason) }
        for stream in ended {
            _ = stream.cancelAttempt()
            stream.end(.failure(failure), address)
        }
    }
}

/// A registration for `Client.onClusterChange`. It lasts until it is cancelled.
package struct ClusterObserver {
    package let cancel: () -> Void
}

extension ClientFailure {
    /// Whether the call ended because the store was restored or replaced. Revisions, indexes and
    /// leases from before are meaningless.
    package var isClusterChange: Bool { code == .clusterMismatch }
}

extension Client {
    /// The ID of the cluster that last served a call; nil before the first.
    package var clusterID: UInt64? { changes.clusterID }

    /// Calls `handler` with a description each time the store turns out to be restored or replaced,
    /// before open streams end with `ClientFailure.isClusterChange`.
    @discardableResult
    package func onClusterChange(_ handler: @escaping (String) -> Void) -> ClusterObserver {
        changes.observe(handler)
    }

    /// Checks a member's claim that the store has not reached `revision`. The member may only be
    /// lagging, so a linearizable read of `key` decides.
    func verify(revision: Int64, reading key: [UInt8]) {
        let request = RangeRequest(key: key, countOnly: true)
        verify("revision", UInt64(revision), .range, request) { (answer: RangeResponse) in
            answer.header.map { UInt64(clamping: $0.revision) }
        }
    }

    /// The same for an index of the tree.
    func verify(index: UInt64, reading path: [UInt8]) {
        verify("index", index, .tree, TreeRequest(path: path)) { (answer: TreeResponse) in
            max(answer.index, answer.failure?.index ?? 0)
        }
    }

    private func verify<Answer: WireMessage>(
        _ noun: String, _ seen: UInt64, _ method: Method, _ request: some WireMessage,
        position: @escaping (Answer) -> UInt64?
    ) {
        guard changes.verification?.isOver != false else { return }
        let (body, cluster) = (request.encoded, clusterID)
        let read = RetriedCall(
            self, method, .read, CallPolicy(timeout: nil, rounds: nil), encode: { $0 += body },
            then: { [changes] outcome, address in
                let answer: Result<Answer, ClientFailure> = Client.read(outcome, address)
                guard let address, changes.clusterID == cluster,
                    let current = (try? answer.get()).flatMap(position), current < seen
                else { return }
                changes.report("its \(noun) went back from \(seen) to \(current)", by: address)
            })
        changes.verification = read
        start(read)
    }
}
