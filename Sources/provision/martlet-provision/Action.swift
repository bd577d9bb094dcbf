import Client
import Join
import Wire

/// Called once when an action has ended; with nil if it succeeded.
typealias Completion = (JoinFailure?) -> Void
typealias Action = (@escaping Completion) -> Void

/// Runs the actions one after the other, up to the first failure.
func inOrder(_ actions: [Action], from index: Int = 0, _ done: @escaping Completion) {
    guard index < actions.count else { return done(nil) }
    let action = actions[index]
    action { failure in
        guard failure == nil else { return done(failure) }
        inOrder(actions, from: index + 1, done)
    }
}

/// A call to the store. The error `tolerated` counts as success, and `use` gets the answer.
func storeCall<Answer>(
    tolerating tolerated: ErrorCode? = nil,
    _ call: @escaping (CallPolicy, @escaping Client.Then<Answer>) -> Any,
    use: @escaping (Answer) -> Void = { _ in }
) -> Action {
    { done in
        _ = call(CallPolicy(timeout: Limits.storeCall, rounds: nil, mayRepeat: true)) { outcome in
            switch outcome {
            case .success(let answer):
                use(answer)
                done(nil)
            case .failure(let failure) where tolerated != nil && failure.code == tolerated:
                done(nil)
            case .failure(let failure): done(.transient("the store: \(failure.message)"))
            }
        }
    }
}

/// Runs `body`, and reports how it ended.
func complete(_ done: Completion, after body: () throws(JoinFailure) -> Void) {
    do {
        try body()
    } catch {
        return done(error)
    }
    done(nil)
}
