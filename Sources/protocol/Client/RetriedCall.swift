internal import Base
internal import EventLoop
internal import RPC
internal import Wire

/// One call with all its attempts.
///
/// `RetryDecision` decides after each failed attempt whether another is safe.
package final class RetriedCall {
    let method: Method
    let kind: CallKind
    let policy: CallPolicy
    /// Encodes the request of the next attempt. A stream requests only what is still missing.
    let encode: (inout [UInt8]) -> Void
    let started: Instant
    /// If set, the only member to use.
    let only: Address?
    /// A stream has no timeout per attempt; its owner may apply an idle timeout.
    let isStream: Bool
    /// The size of the request, if known in advance.
    var size = 0
    var deadline: Instant
    var rounds: Int?
    /// The leader that a member redirected to.
    var target: Address?
    var hops = 0
    var pauses = 0
    /// The attempts that failed before sending anything, newest last.
    var unreached: [ClientFailure.Unreached] = []
    var unreachedCount = 0
    /// An attempt may have been executed.
    var isInDoubt = false
    var lastFailure: String?
    /// Its number in `ClusterChanges`, if it ends when the store is replaced.
    var trackingNumber: Int?
    var channel: Channel?
    var call: Call?
    var notBefore = Instant.zero
    private weak var client: Client?
    private var onPart: ((Bytes, Address) -> Void)?
    private var then: ((Result<[UInt8], ClientFailure>, Address?) -> Void)?
    /// Called for each failed attempt that will be retried.
    var onRetry: ((AttemptFailure) -> Void)?
    /// Called when the write's session has expired. Returns true if it has handled that.
    var onSessionLost: ((Address) -> Bool)?
    /// Called on completion or cancellation.
    var onCompletion: (() -> Void)?

    init(
        _ client: Client, _ method: Method, _ kind: CallKind, _ policy: CallPolicy,
        only: Address? = nil, isStream: Bool = false, encode: @escaping (inout [UInt8]) -> Void,
        onPart: ((Bytes, Address) -> Void)? = nil,
        then: @escaping (Result<[UInt8], ClientFailure>, Address?) -> Void
    ) {
        self.client = client
        self.method = method
        self.kind = kind
        self.policy = policy
        self.only = only
        self.isStream = isStream
        self.encode = encode
        self.onPart = onPart
        self.then = then
        // The caller may have worked for seconds in this turn.
        let now = Loop.clock
        (started, rounds) = (now, policy.rounds)
        deadline = policy.timeout.map { now + $0 } ?? .never
    }

    /// It has completed or was cancelled.
    package var isOver: Bool { then == nil }

    /// It has a timeout, and is not meant to try each endpoint only once.
    var mayOutwaitHandshake: Bool { deadline != .never && rounds != 1 }

    /// Cancels the call; no callback follows. A write may still be executed.
    package func cancel() {
        guard !isOver else { return }
        forget()
        call?.cancel()
        call = nil
        client?.left(self)
    }

    /// Cancels the current attempt, and returns its address.
    func cancelAttempt() -> Address? {
        guard let call, let channel else { return nil }
        self.call = nil
        call.cancel()
        return channel.address
    }

    private func forget() {
        then = nil
        onPart = nil
        onRetry = nil
        onSessionLost = nil
    }

    /// Removes the deadline and the limit on rounds.
    func retryForever() {
        deadline = .never
        rounds = nil
    }

    func part(_ body: Bytes, _ address: Address) { onPart?(body, address) }

    func end(_ outcome: Result<[UInt8], ClientFailure>, _ address: Address?) {
        guard let then else { return }
        forget()
        client?.left(self)
        then(outcome, address)
    }

    /// The timeout of the next attempt.
    func limit(at now: Instant) -> Instant.Span? {
        if isStream { return nil }
        guard deadline != .never else { return kind == .write ? nil : policy.attempt }
        let rest = deadline.since(now)
        return kind == .write ? rest : min(rest, policy.attempt)
    }
}
