/// Shares one store call among concurrent requests. Each request gets the result of a call that
/// started after it arrived, so the result is never older than the request.
final class BatchedCall<Outcome> {
    private let start: (@escaping (Outcome) -> Void) -> Void
    private var waiting: [(Outcome) -> Void] = []
    private(set) var isRunning = false

    init(_ start: @escaping (@escaping (Outcome) -> Void) -> Void) { self.start = start }

    func request(_ then: @escaping (Outcome) -> Void) {
        waiting.append(then)
        if !isRunning { run() }
    }

    private func run() {
        let batch = waiting
        waiting = []
        isRunning = true
        start { outcome in
            for then in batch { then(outcome) }
            self.isRunning = false
            if !self.waiting.isEmpty { self.run() }
        }
    }
}
