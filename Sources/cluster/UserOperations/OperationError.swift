package import Client
package import ClusterModel
internal import Wire

package typealias Completion<Value> = (Result<Value, OperationError>) -> Void

/// Why an operation has failed.
package enum OperationError: Error, Equatable, Sendable {
    case request(RequestError)
    /// A call has failed. The text follows "cannot".
    case call(String, ClientFailure)
    /// A machine's daemon has failed or refused. The text is the whole message.
    case machine(String, isDenied: Bool)

    package static func failed(_ message: String) -> OperationError { .request(.failed(message)) }

    /// Each attempt to commit has lost against another client.
    package static func conflicts(_ what: String) -> OperationError {
        .failed(
            "cannot \(what): other clients keep making conflicting changes. Nothing was changed; "
                + "try again")
    }

    package var message: String {
        switch self {
        case .request(let error): error.message
        case .call(let what, let failure): "cannot \(what): \(failure.message)"
        case .machine(let message, _): message
        }
    }

    /// Whether the user lacks a permission.
    package var isDenied: Bool {
        switch self {
        case .request: false
        case .call(_, let failure): failure.code == .notPermitted
        case .machine(_, let isDenied): isDenied
        }
    }

    /// For an error whose message is only a reason.
    package func context(_ what: String) -> OperationError {
        .machine("cannot \(what): \(message)", isDenied: isDenied)
    }
}

/// Makes the completion of one step of an operation. `next` gets the step's value, and completes
/// the operation unless it throws. Failures go to `then`.
package func onSuccess<Value, Final>(
    else then: @escaping Completion<Final>, _ next: @escaping (Value) throws(RequestError) -> Void
) -> Completion<Value> {
    { result in
        switch result {
        case .failure(let error): then(.failure(error))
        case .success(let value):
            do throws(RequestError) { try next(value) } catch { then(.failure(.request(error))) }
        }
    }
}

/// The same for a call of the client, whose error reads "cannot `what`: …".
package func onSuccess<Value, Final>(
    of what: String, else then: @escaping Completion<Final>,
    _ next: @escaping (Value) throws(RequestError) -> Void
) -> Client.Then<Value> {
    { onSuccess(else: then, next)($0.mapError { .call(what, $0) }) }
}
