internal import Base
internal import EventLoop
package import Wire

/// A range of any length, read in parts, all at one revision, over any number of connections.
package final class Scan {
    private let client: Client
    private let policy: CallPolicy
    private var cursor: RangeCursor
    private var operation: RetriedCall?
    private var silence: Timer?
    private let onPart: (RangeResponse) -> Void
    private let then: Client.Then<RangeResponse>

    /// `onPart` gets the pairs as they come, in order; `then` an answer without pairs, with the
    /// count and the revision, or the failure.
    fileprivate init(
        _ client: Client, _ request: RangeRequest, _ policy: CallPolicy,
        _ onPart: @escaping (RangeResponse) -> Void, _ then: @escaping Client.Then<RangeResponse>
    ) {
        self.client = client
        self.policy = policy
        self.onPart = onPart
        self.then = then
        cursor = RangeCursor(request)
    }

    fileprivate func start() {
        let operation = RetriedCall(
            client, .range, .read, policy, isStream: true,
            encode: { self.cursor.next().encode(into: &$0) },
            onPart: { body, address in self.take(body, address) },
            then: { outcome, address in self.ended(outcome, address) })
        self.operation = operation
        if let timeout = policy.timeout {
            let timer = Timer(on: client.loop) { _ in self.fellSilent() }
            timer.start(after: limit(timeout))
            silence = timer
        }
        client.start(operation)
    }

    /// How long no part may come before another member is asked: time must be left for that.
    private func limit(_ timeout: Instant.Span) -> Instant.Span {
        max(min(timeout, policy.attempt), Instant.Span(nanoseconds: timeout.nanoseconds / 2))
    }

    package func cancel() {
        silence?.close()
        operation?.cancel()
        operation = nil
    }

    private func take(_ body: Bytes, _ address: Address) {
        do throws(MessageFault) {
            let part = try RangeResponse(decoding: body)
            let fresh = cursor.advance(part)
            progressed()
            onPart(fresh)
        } catch {
            cancel()
            then(.failure(.badAnswer(address, error.message)))
        }
    }

    private func progressed() {
        guard let timeout = policy.timeout else { return }
        operation?.deadline = client.loop.now + timeout
        operation?.unreachedCount = 0
        silence?.start(after: limit(timeout))
    }

    private func fellSilent() {
        guard let operation, !operation.isOver, let timeout = policy.timeout else { return }
        silence?.start(after: limit(timeout))
        guard let address = operation.cancelAttempt() else { return }
        client.failed(operation, address, .expired("timed out waiting for data from \(address)"))
    }

    private func ended(_ outcome: Result<[UInt8], ClientFailure>, _ address: Address?) {
        silence?.close()
        operation = nil
        let answer: Result<RangeResponse, ClientFailure> = Client.read(outcome, address)
        guard case .success(let last) = answer else { return then(answer) }
        if !last.kvs.isEmpty { onPart(last) }
        then(.success(cursor.finish(last)))
    }
}

extension Client {
    @discardableResult
    package func scan(
        _ request: RangeRequest, _ policy: CallPolicy = .init(),
        onPart: @escaping (RangeResponse) -> Void, then: @escaping Then<RangeResponse>
    ) -> Scan {
        let scan = Scan(self, request, policy, onPart, then)
        scan.start()
        return scan
    }
}
