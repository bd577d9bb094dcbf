internal import Base
internal import EventLoop
package import Wire

/// What happens to a range of keys, from a revision on, over any number of connections.
///
/// It ends only when the store says that it can never go on (the revision was compacted, the
/// request is wrong), when the store was restored or replaced, or when nobody could be reached at the very beginning.
package final class Watch {
    package enum Notice: Equatable, Sendable {
        /// The store has begun, or begun again: events come from this revision on.
        case began(from: Int64)
        /// The line was lost, or the member has trouble; another try follows by itself.
        case interrupted(String)
    }

    private let client: Client
    private let request: WatchRequest
    private let policy: CallPolicy
    private var cursor: WatchCursor
    private var operation: RetriedCall?
    /// The highest revision that a member has reported.
    private var highestRevision: Int64 = 0
    private var hasBegun = false
    private var isInterrupted = false
    private var opening: Timer?
    private let onNotice: (Notice) -> Void
    private let onCreated: (WatchResponse) -> Void
    private let onAnswer: (WatchResponse) -> Void
    private let then: (ClientFailure) -> Void

    fileprivate init(
        _ client: Client, _ request: WatchRequest, _ policy: CallPolicy,
        _ onNotice: @escaping (Notice) -> Void,
        _ onCreated: @escaping (WatchResponse) -> Void,
        _ onAnswer: @escaping (WatchResponse) -> Void, _ then: @escaping (ClientFailure) -> Void
    ) {
        self.client = client
        self.request = request
        self.policy = policy
        self.onNotice = onNotice
        self.onCreated = onCreated
        self.onAnswer = onAnswer
        self.then = then
        cursor = WatchCursor(start: request.startRevision)
    }

    /// The first revision that was not seen yet; 0 before the store said where "now" is.
    package var next: Int64 { cursor.next }

    fileprivate func start(after pause: Instant.Span = .milliseconds(0)) {
        let operation = RetriedCall(
            client, .watch, .read, policy, isStream: true,
            encode: { out in
                var request = self.request
                request.startRevision = self.cursor.next
                request.encode(into: &out)
            },
            onPart: { body, address in self.take(body, address) },
            then: { outcome, address in self.ended(outcome, address) })
        operation.onRetry = { self.interrupted($0.message) }
        operation.notBefore = client.loop.now + pause
        self.operation = operation
        if hasBegun { operation.retryForever() } else { watchOpening(operation) }
        client.start(operation)
    }

    /// Until it has begun, a watch is a call like others: it must begin in time.
    private func watchOpening(_ operation: RetriedCall) {
        guard let timeout = policy.timeout else { return }
        let timer = Timer(on: client.loop) { _ in
            guard !operation.isOver, !self.hasBegun else { return }
            self.cancel()
            self.then(.timedOut(timeout, because: operation.lastFailure, mayHaveHappened: false))
        }
        timer.start(after: timeout)
        opening = timer
    }

    package func cancel() {
        opening?.close()
        operation?.cancel()
        operation = nil
    }

    private func take(_ body: Bytes, _ address: Address) {
        do throws(MessageFault) {
            let answer = cursor.advance(try WatchResponse(decoding: body))
            let revision = answer.header?.revision ?? 0
            if answer.created, revision < highestRevision { verifyHistory() }
            highestRevision = max(highestRevision, revision)
            if answer.created { return began(answer) }
            onAnswer(answer)
        } catch {
            cancel()
            then(.badAnswer(address, error.message))
        }
    }

    /// From now on it goes on for as long as it takes.
    private func began(_ answer: WatchResponse) {
        hasBegun = true
        isInterrupted = false
        opening?.close()
        operation?.retryForever()
        onCreated(answer)
        onNotice(.began(from: cursor.next))
    }

    private func ended(_ outcome: Result<[UInt8], ClientFailure>, _ address: Address?) {
        opening?.close()
        operation = nil
        switch outcome {
        case .failure(let failure) where isBehind(failure):
            if failure.code == .futureRevision { verifyHistory() }
            goOn(failure.message)
        case .failure(let failure): then(failure)
        case .success: goOn("\(address!) ended the watch")
        }
    }

    private func verifyHistory() {
        client.verify(revision: highestRevision, reading: request.key.isEmpty ? [0] : request.key)
    }

    /// A member that has not caught up with what others have shown us, or that ended it politely.
    private func isBehind(_ failure: ClientFailure) -> Bool {
        hasBegun && (failure.code == .futureRevision || failure.code == .cancelled)
    }

    private func goOn(_ why: String) {
        interrupted(why)
        start(after: Limits.rewatch)
    }

    /// Told once, however many tries it takes.
    private func interrupted(_ why: String) {
        guard hasBegun, !isInterrupted else { return }
        isInterrupted = true
        onNotice(.interrupted(why))
    }
}

extension Client {
    /// `onCreated` hears whenever the store has begun, or begun again; `onAnswer` gets events, whole
    /// revisions in order, and progress marks if they were asked for; `then` why it ended, if that was not by `cancel`.
    @discardableResult
    package func watch(
        _ request: WatchRequest, _ policy: CallPolicy = .init(),
        onNotice: @escaping (Watch.Notice) -> Void = { _ in },
        onCreated: @escaping (WatchResponse) -> Void = { _ in },
        onAnswer: @escaping (WatchResponse) -> Void,
        then: @escaping (ClientFailure) -> Void
    ) -> Watch {
        let watch = Watch(self, request, policy, onNotice, onCreated, onAnswer, then)
        watch.start()
        return watch
    }
}
