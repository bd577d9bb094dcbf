internal import Base
internal import EventLoop
package import Wire

/// The directory tree. Its failures are answers: see `TreeResponse.failure`.
extension Client {
    /// A look or a change. A listing that may be longer than one frame is for `list`.
    @discardableResult
    package func tree(
        _ request: TreeRequest, _ policy: CallPolicy = .init(), then: @escaping Then<TreeResponse>
    ) -> RetriedCall {
        request.action == .get
            ? read(.tree, request, policy, then) : write(.tree, request, policy, then)
    }

    /// A listing of any length, at one index. A break begins it anew.
    @discardableResult
    package func list(
        _ request: TreeRequest, _ policy: CallPolicy = .init(), then: @escaping Then<TreeResponse>
    ) -> RetriedCall {
        var request = request
        request.chunked = true
        let body = request.encoded
        var nodes: [TreeNode] = []
        var fault: MessageFault?
        let operation = RetriedCall(
            self, .tree, .read, policy, isStream: true,
            encode: { out in
                nodes = []
                out += body
            },
            onPart: { part, _ in
                do throws(MessageFault) {
                    nodes += try TreeResponse(decoding: part).nodes
                } catch {
                    fault = error
                }
            },
            then: { outcome, address in
                if let fault { return then(.failure(.badAnswer(address!, fault.message))) }
                let answer: Result<TreeResponse, ClientFailure> = Client.read(outcome, address)
                then(
                    answer.map { last in
                        var whole = last
                        whole.nodes = nodes + last.nodes
                        return whole
                    })
            })
        start(operation)
        return operation
    }

    @discardableResult
    package func treeStatistics(
        _ policy: CallPolicy = .init(), then: @escaping Then<TreeStatisticsResponse>
    ) -> RetriedCall {
        read(.treeStatistics, TreeStatisticsRequest(), policy, then)
    }

    /// `onCreated` gets the first answer of each line, with the index from which on it tells;
    /// `onAnswer` gets events in order; `then` the answer that ends it (failure 401, or the event
    /// that was waited for `once`), or why it could not go on.
    @discardableResult
    package func watchTree(
        _ request: TreeWatchRequest, _ policy: CallPolicy = .init(),
        onNotice: @escaping (Watch.Notice) -> Void = { _ in },
        onCreated: @escaping (TreeResponse) -> Void = { _ in },
        onAnswer: @escaping (TreeResponse) -> Void, then: @escaping Then<TreeResponse>
    ) -> TreeWatch {
        let watch = TreeWatch(self, request, policy, onNotice, onCreated, onAnswer, then)
        watch.start()
        return watch
    }
}

/// What happens in the tree, from an index on, over any number of connections.
package final class TreeWatch {
    private let client: Client
    private let request: TreeWatchRequest
    private let policy: CallPolicy
    private var operation: RetriedCall?
    private var opening: Timer?
    /// The highest index that a member has reported.
    private var highestIndex: UInt64 = 0
    private var hasBegun = false
    private var isInterrupted = false
    private let onNotice: (Watch.Notice) -> Void
    private let onCreated: (TreeResponse) -> Void
    private let onAnswer: (TreeResponse) -> Void
    private let then: Client.Then<TreeResponse>
    /// The first index that was not seen yet; 0 before the store said where "now" is.
    package private(set) var next: UInt64

    fileprivate init(
        _ client: Client, _ request: TreeWatchRequest, _ policy: CallPolicy,
        _ onNotice: @escaping (Watch.Notice) -> Void,
        _ onCreated: @escaping (TreeResponse) -> Void,
        _ onAnswer: @escaping (TreeResponse) -> Void, _ then: @escaping Client.Then<TreeResponse>
    ) {
        self.client = client
        self.request = request
        self.policy = policy
        self.onNotice = onNotice
        self.onCreated = onCreated
        self.onAnswer = onAnswer
        self.then = then
        next = request.waitIndex
    }

    fileprivate func start(after pause: Instant.Span = .milliseconds(0)) {
        let operation = RetriedCall(
            client, .treeWatch, .read, policy, isStream: true,
            encode: { out in
                var request = self.request
                request.waitIndex = self.next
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
            self.then(
                .failure(.timedOut(timeout, because: operation.lastFailure, mayHaveHappened: false))
            )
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
            let answer = try TreeResponse(decoding: body)
            if answer.created { return began(answer) }
            guard let index = answer.node?.modifiedIndex, index >= next else { return }
            next = index + 1
            highestIndex = max(highestIndex, index)
            onAnswer(answer)
        } catch {
            cancel()
            then(.failure(.badAnswer(address, error.message)))
        }
    }

    private func began(_ answer: TreeResponse) {
        if answer.index < highestIndex { client.verify(index: highestIndex, reading: request.path) }
        highestIndex = max(highestIndex, answer.index)
        if next == 0 { next = answer.index + 1 }
        hasBegun = true
        isInterrupted = false
        opening?.close()
        operation?.retryForever()
        onCreated(answer)
        onNotice(.began(from: Int64(clamping: next)))
    }

    private func ended(_ outcome: Result<[UInt8], ClientFailure>, _ address: Address?) {
        opening?.close()
        operation = nil
        if case .failure(let failure) = outcome, hasBegun, failure.code == .cancelled {
            interrupted(failure.message)
            return start(after: Limits.rewatch)
        }
        then(Client.read(outcome, address))
    }

    /// Told once, however many tries it takes.
    private func interrupted(_ why: String) {
        guard hasBegun, !isInterrupted else { return }
        isInterrupted = true
        onNotice(.interrupted(why))
    }
}
