internal import Base
internal import EventLoop
package import Wire

/// A range of keys, kept up as the store has it, for as long as it is wanted.
///
/// Reads all, then follows every change from there on; when the store has compacted what was missed, or
/// begins again from a backup, it reads all again. While nobody answers, what was told stays.
package final class Replica {
    package enum Notice: Equatable, Sendable {
        /// All that there is at this revision; what was told before and is not among it is gone.
        case whole([KeyValue], revision: Int64)
        /// One revision's changes, or more, in order.
        case changed([Event], revision: Int64)
        /// The store cannot be followed at the moment: what is known may be old.
        case stale(String)
        /// It can again, and nothing was missed.
        case fresh
    }

    private let client: Client
    private let range: RangeRequest
    private let onNotice: (Notice) -> Void
    private var scan: Scan?
    private var watch: Watch?
    private var pause: Timer?
    private var isStale = false
    private var isOver = false

    fileprivate init(
        _ client: Client, _ key: [UInt8], _ end: [UInt8], _ onNotice: @escaping (Notice) -> Void
    ) {
        self.client = client
        range = RangeRequest(key: key, rangeEnd: end)
        self.onNotice = onNotice
    }

    fileprivate func read() {
        var found: [KeyValue] = []
        scan = client.scan(
            range, onPart: { found += $0.kvs },
            then: { [weak self] outcome in
                switch outcome {
                case .success(let last): self?.follow(found, last.header?.revision ?? 0)
                case .failure(let failure): self?.retry(failure)
                }
            })
    }

    private func follow(_ found: [KeyValue], _ revision: Int64) {
        isStale = false
        scan = nil
        onNotice(.whole(found, revision: revision))
        guard !isOver else { return }
        watch = client.watch(
            WatchRequest(key: range.key, rangeEnd: range.rangeEnd, startRevision: revision + 1),
            onNotice: { [weak self] in self?.heard($0) },
            onAnswer: { [weak self] answer in
                self?.onNotice(
                    .changed(answer.events, revision: answer.header?.revision ?? 0))
            },
            then: { [weak self] in self?.retry($0) })
    }

    private func heard(_ notice: Watch.Notice) {
        switch notice {
        case .began where isStale:
            isStale = false
            onNotice(.fresh)
        case .began: break
        case .interrupted(let why): doubt(why)
        }
    }

    private func doubt(_ why: String) {
        guard !isStale else { return }
        isStale = true
        onNotice(.stale(why))
    }

    /// The watch can never go on, or nobody could be asked: all is read again.
    private func retry(_ failure: ClientFailure) {
        guard !isOver, failure != .cancelled else { return }
        doubt(failure.message)
        let pause = pause ?? Timer(on: client.loop) { [weak self] _ in self?.read() }
        self.pause = pause
        pause.start(after: Limits.reread)
    }

    package func cancel() {
        isOver = true
        pause?.close()
        scan?.cancel()
        watch?.cancel()
    }
}

extension Client {
    /// Follows the keys from `key` to before `end`, until it is cancelled.
    package func replica(
        _ key: [UInt8], to end: [UInt8], onNotice: @escaping (Replica.Notice) -> Void
    ) -> Replica {
        let replica = Replica(self, key, end, onNotice)
        replica.read()
        return replica
    }
}

extension Replica.Notice {
    /// Calls `reset` if the notice replaces all that was known, and then `apply` for each key, with a
    /// nil value for a deleted one.
    package func replay(reset: () -> Void, apply: (KeyValue, _ value: [UInt8]?) -> Void) {
        switch self {
        case .whole(let pairs, _):
            reset()
            for pair in pairs { apply(pair, pair.value) }
        case .changed(let events, _):
            for event in events {
                if let pair = event.kv { apply(pair, event.type == .put ? pair.value : nil) }
            }
        case .stale, .fresh: break
        }
    }
}
