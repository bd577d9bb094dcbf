package import CommandBase
package import Plans

extension CommandError {
    package init(_ refusal: PlanRefusal) {
        switch refusal {
        case .usage(let message): self = .usage(message)
        case .failed(let message): self = .failed(message)
        }
    }
}

/// The result of a plan, with its refusal as the command's error.
package func planned<Value>(_ plan: () throws(PlanRefusal) -> Value) throws(CommandError) -> Value {
    do { return try plan() } catch { throw CommandError(error) }
}
