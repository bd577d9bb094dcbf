internal import Base
internal import EventLoop
internal import Wire

/// Lets a client that is configured only with this machine's member use the other members while
/// that one is down, and returns to the local member when it serves again.
///
/// The other members are used only after the local member has served this client on its own TCP
/// address. A client without a certificate therefore never trusts a plaintext connection in a
/// cluster that has TLS, and one whose rights come from the unix socket stays there.
final class LocalFailover {
    private let client: Client
    private let onVerified: () -> Void
    /// Whether this client can use the members' TCP addresses.
    private(set) var isVerified = false
    /// The local member's TCP address, while it is being verified.
    private var candidate: Address?
    private var backoff = Limits.localProbe
    private var nextVerification = Instant.zero
    private var probe: RetriedCall?
    private var timer: Timer?

    init(_ client: Client, onVerified: @escaping () -> Void) {
        self.client = client
        self.onVerified = onVerified
        timer = Timer(on: client.loop) { [weak self] _ in self?.tick() }
        timer?.start(every: Limits.localProbe)
        timer?.unreference()
    }

    /// Starts to verify the TCP address of the local member.
    func verify(_ address: Address) {
        guard !isVerified, candidate != address else { return }
        candidate = address
        backoff = Limits.localProbe
        nextVerification = .zero
        tick()
    }

    private func tick() {
        guard probe?.isOver != false else { return }
        // A response puts the endpoint back into service.
        if let local = client.failedLocalEndpoint { return read(at: local) { _ in } }
        guard let candidate, client.loop.now >= nextVerification else { return }
        read(at: candidate) { [weak self] in self?.verified($0) }
    }

    private func verified(_ failure: ClientFailure?) {
        guard let failure else {
            isVerified = true
            candidate = nil
            return onVerified()
        }
        // The member logs each plaintext connection that it rejects.
        nextVerification = failure.requiresTLS ? .never : client.loop.now + backoff
        backoff = min(Instant.Span(nanoseconds: 2 * backoff.nanoseconds), Limits.longestLocalProbe)
    }

    /// A linearizable read, which succeeds only on a member that is in touch with the leader.
    private func read(at address: Address, then: @escaping (ClientFailure?) -> Void) {
        let request = RangeRequest(key: SystemKeys.nodes, countOnly: true)
        let policy = CallPolicy(timeout: Limits.timeout, rounds: 1)
        probe = client.call(.range, .read, request, policy, only: address) {
            (outcome: Result<RangeResponse, ClientFailure>) in
            if case .failure(let failure) = outcome { then(failure) } else { then(nil) }
        }
    }

    func close() {
        timer?.close()
        probe?.cancel()
    }
}
