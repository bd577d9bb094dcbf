internal import Base
internal import Client
internal import EventLoop
internal import Wire

/// Checks that the store answers this daemon and has a leader.
final class StoreMonitor {
    /// Nil while the store is usable.
    private(set) var failure: String? = "the store has not responded yet"
    private let client: Client
    private let onResult: (_ failure: String?) -> Void
    private var timer: Timer?
    private var call: RetriedCall?
    private var waiting: [() -> Void] = []

    /// `onResult` is called after each check, with nil if the store is usable.
    init(_ client: Client, onResult: @escaping (_ failure: String?) -> Void) {
        self.client = client
        self.onResult = onResult
        timer = Timer(on: client.loop) { [weak self] _ in self?.check() }
        // Daemons start together with the store, so the first check leaves it time.
        timer?.start(after: Limits.unhealthyInterval)
    }

    /// Checks now; `done` is called when `failure` is current.
    func check(then done: @escaping () -> Void = {}) {
        waiting.append(done)
        guard call == nil else { return }
        let policy = CallPolicy(timeout: Limits.storeCheck, rounds: nil)
        call = client.status(policy) { [weak self] in self?.receive($0) }
    }

    func close() {
        timer?.close()
        timer = nil
        call?.cancel()
    }

    private func receive(_ result: Result<StatusResponse, ClientFailure>) {
        guard let timer else { return }
        call = nil
        switch result {
        case .success(let status): failure = status.leaderID == 0 ? "the store has no leader" : nil
        case .failure(let error): failure = "cannot reach the store: \(error.message)"
        }
        onResult(failure)
        timer.start(after: failure == nil ? Limits.healthyInterval : Limits.unhealthyInterval)
        let done = waiting
        waiting = []
        for body in done { body() }
    }
}
