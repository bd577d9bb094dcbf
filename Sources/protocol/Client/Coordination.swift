package import Base
internal import EventLoop
package import Wire

/// Locks, elections, and leases by the many.
extension Client {
    /// Twice is as good as once.
    @discardableResult
    package func keepAlive(
        _ request: LeaseKeepAliveManyRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<LeaseKeepAliveManyResponse>
    ) -> RetriedCall {
        call(.leaseKeepAliveMany, .repeatable, request, policy, then)
    }

    /// One page of the leases.
    @discardableResult
    package func leases(
        _ request: LeaseListRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<LeaseListResponse>
    ) -> RetriedCall {
        call(.leaseList, .read, request, policy, then)
    }

    /// Waits for a lock until the policy's timeout, if it has one. Keep the lease alive meanwhile.
    /// A retry with the same lease keeps its position in the queue, so a lost connection is
    /// harmless; cancelling gives the position up.
    @discardableResult
    package func lock(
        _ request: LockRequest, _ policy: CallPolicy = .init(), then: @escaping Then<LockResponse>
    ) -> RetriedCall {
        wait(.lock, request, policy, then)
    }

    @discardableResult
    package func unlock(
        _ request: UnlockRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<UnlockResponse>
    ) -> RetriedCall {
        write(.unlock, request, policy, then)
    }

    /// Waits until the election is won, as `lock` does.
    @discardableResult
    package func campaign(
        _ request: CampaignRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<CampaignResponse>
    ) -> RetriedCall {
        wait(.campaign, request, policy, then)
    }

    @discardableResult
    package func proclaim(
        _ request: ProclaimRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<ProclaimResponse>
    ) -> RetriedCall {
        write(.proclaim, request, policy, then)
    }

    @discardableResult
    package func resign(
        _ request: ResignRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<ResignResponse>
    ) -> RetriedCall {
        write(.resign, request, policy, then)
    }

    @discardableResult
    package func electionLeader(
        _ request: ElectionLeaderRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<ElectionLeaderResponse>
    ) -> RetriedCall {
        call(.electionLeader, .read, request, policy, then)
    }

    /// One try lasts as long as all of it: giving up a try would give up the place in line.
    private func wait<Request: WireMessage, Answer: WireMessage>(
        _ method: Method, _ request: Request, _ policy: CallPolicy, _ then: @escaping Then<Answer>
    ) -> RetriedCall {
        var policy = policy
        if let timeout = policy.timeout { policy.attempt = timeout }
        return call(
            method, .repeatable, request, policy, isStream: policy.timeout == nil, then)
    }

    /// Follows an election over any number of connections, until it is cancelled. `onAnswer` hears of
    /// the present leader at first, then of every change; `then` why it could not begin.
    @discardableResult
    package func observe(
        _ request: ElectionObserveRequest, _ policy: CallPolicy = .init(),
        onAnswer: @escaping (ElectionLeaderResponse) -> Void,
        then: @escaping (ClientFailure) -> Void
    ) -> RetriedCall {
        var told: KeyValue??
        return follow(
            .electionObserve, request, policy,
            onAnswer: { (answer: ElectionLeaderResponse) in
                guard told != .some(answer.leader) else { return }
                told = .some(answer.leader)
                onAnswer(answer)
            }, then: then)
    }

    /// Follows the members over any number of connections, until it is cancelled. `onAnswer` hears of all
    /// of them at first, then after every change; an answer may be older than one before. `then` hears why
    /// it could not begin.
    @discardableResult
    package func watchMembers(
        _ policy: CallPolicy = .init(), onAnswer: @escaping (MemberListResponse) -> Void,
        then: @escaping (ClientFailure) -> Void
    ) -> RetriedCall {
        follow(.memberWatch, MemberWatchRequest(), policy, onAnswer: onAnswer, then: then)
    }

    /// A stream that tells how things are, so that it can begin anew at any member.
    private func follow<Request: WireMessage, Answer: WireMessage>(
        _ method: Method, _ request: Request, _ policy: CallPolicy,
        onAnswer: @escaping (Answer) -> Void, then: @escaping (ClientFailure) -> Void
    ) -> RetriedCall {
        weak var known: RetriedCall?
        let operation = RetriedCall(
            self, method, .read, policy, isStream: true,
            encode: { request.encode(into: &$0) },
            onPart: { body, address in
                do throws(MessageFault) {
                    let answer = try Answer(decoding: body)
                    known?.retryForever()
                    onAnswer(answer)
                } catch {
                    known?.cancel()
                    then(.badAnswer(address, error.message))
                }
            },
            then: { outcome, _ in
                switch outcome {
                case .success: then(.cancelled)
                case .failure(let failure): then(failure)
                }
            })
        known = operation
        start(operation)
        return operation
    }
}

/// Keeps a lease alive, and says when that is no longer so.
///
/// It counts from the moment at which the last answered request was sent: the store, which began to count
/// later, never ends the lease before. The lease also counts as lost when the store is restored or
/// replaced, because the keys and locks that it held may be gone.
package final class LeaseKeeper {
    private let client: Client
    private let lease: Int64
    private let ttl: Int64
    private var timer: Timer?
    private var operation: RetriedCall?
    /// It is certain to live until then.
    private var safeUntil: Instant
    private var onLost: ((String) -> Void)?
    private var observer: ClusterObserver?

    /// - Parameter granted: when the lease was asked for.
    package init(
        _ client: Client, lease: Int64, ttl: Int64, granted: Instant,
        onLost: @escaping (String) -> Void
    ) {
        self.client = client
        self.lease = lease
        self.ttl = ttl
        self.onLost = onLost
        safeUntil = granted + .seconds(UInt64(ttl))
        timer = Timer(on: client.loop) { [weak self] _ in self?.beat() }
        observer = client.onClusterChange { [weak self] in self?.lost($0) }
        rest()
    }

    package func close() {
        onLost = nil
        observer?.cancel()
        timer?.close()
        timer = nil
        operation?.cancel()
        operation = nil
    }

    /// Thrice in its life, so that one lost beat does not end it.
    private func rest() {
        timer?.start(after: .milliseconds(UInt64(ttl) * 1_000 / 3))
    }

    private func beat() {
        let sent = client.loop.now
        guard sent < safeUntil else { return lost("the keep-alive timed out") }
        var policy = CallPolicy(timeout: safeUntil.since(sent), rounds: nil)
        policy.attempt = min(policy.attempt, .milliseconds(UInt64(ttl) * 1_000 / 3))
        // A twentieth of its life is no loss, and lets many share a sync.
        let request = LeaseKeepAliveRequest(id: lease, patienceMs: UInt32(min(ttl, 20)) * 50)
        operation = client.keepAlive(request, policy) { [weak self] in self?.answered($0, sent) }
    }

    private func answered(
        _ outcome: Result<LeaseKeepAliveResponse, ClientFailure>, _ sent: Instant
    ) {
        switch outcome {
        case .success:
            safeUntil = sent + .seconds(UInt64(ttl))
            rest()
        case .failure(let failure): lost(failure.message)
        }
    }

    private func lost(_ why: String) {
        let told = onLost
        close()
        told?(why)
    }
}
