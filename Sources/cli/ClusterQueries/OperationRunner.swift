internal import Base
internal import Client
package import ClusterModel
package import CommandBase
internal import EventLoop
internal import Tickets
package import UserOperations

/// Runs operations of the cluster layer for a command, and waits for them.
package struct OperationRunner {
    private let session: CommandContext

    package init(_ session: CommandContext) { self.session = session }

    var origin: Caller.Origin {
        session.variable(ProjectCall.callerVariable).map { .member(for: $0) }
            ?? .commandLine(session.variable("USER"))
    }

    package func caller() throws(CommandError) -> Caller {
        Caller(
            try session.client(), session.retryPolicy, from: origin, verb: session.verbName,
            note: session.note)
    }

    package func run<Value>(_ begin: (Caller, @escaping Completion<Value>) -> Void)
        throws(CommandError) -> Value
    {
        let caller = try caller()
        return try wait { begin(caller, $0) }
    }

    /// For an operation that needs no store. It must have a timeout of its own.
    package func wait<Value>(_ begin: (@escaping Completion<Value>) -> Void) throws(CommandError)
        -> Value
    {
        var result: Result<Value, OperationError>?
        begin { result = $0 }
        while result == nil, !session.loop.isStopping {
            _ = session.loop.run(for: CommandBase.Limits.maximumTimeout) { result != nil }
        }
        guard let result else { throw .failed(ClientFailure.cancelled.message) }
        return try result.mapError { CommandError($0, session) }.get()
    }
}

extension CommandError {
    /// Adds the advice that depends on how the command was configured.
    package init(_ error: OperationError, _ session: CommandContext) {
        switch error {
        case .request(let error): self.init(error)
        case .call(let what, let failure): self = session.commandError(what, failure)
        case .machine(let message, _): self = .failed(message)
        }
    }

    package init(_ error: RequestError) {
        switch error {
        case .invalid(let message): self = .usage(message)
        case .failed(let message): self = .failed(message)
        }
    }

    /// Returns the value of a decision, or throws its error as the command's.
    package static func mapping<Value>(_ value: @autoclosure () throws(RequestError) -> Value)
        throws(CommandError) -> Value
    {
        do { return try value() } catch { throw CommandError(error) }
    }
}
