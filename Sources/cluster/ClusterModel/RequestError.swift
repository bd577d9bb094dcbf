/// Why a user's request cannot be carried out, in one line for that user.
package enum RequestError: Error, Equatable, Sendable {
    /// The request is wrong, whatever the state of the cluster.
    case invalid(String)
    /// The state of the cluster or of a file does not allow it.
    case failed(String)

    package var message: String {
        switch self {
        case .invalid(let message), .failed(let message): message
        }
    }
}

/// A pure function that may refuse a request.
package typealias Decision<Input, Output> = (Input) throws(RequestError) -> Output
