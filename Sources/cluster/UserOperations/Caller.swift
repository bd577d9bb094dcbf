package import Client
internal import ClusterModel
package import Wire

/// A user on whose behalf an operation runs. The store authorizes each call of `client`.
package struct Caller {
    package enum Origin: Equatable, Sendable {
        /// With the name of the local account, if it is known.
        case commandLine(String?)
        /// With the name of the signed-in user.
        case dashboard(String)
        /// A member acts for the deployer with this name.
        case member(for: String)

        /// The user's name in the timeline.
        package func requester(_ status: AuthStatusResponse) -> String {
            switch self {
            case .dashboard(let user): "\(user) (dashboard)"
            case .member(let user): "\(user) (through \(status.caller))"
            case .commandLine(let user): status.caller.isEmpty ? user ?? "anonymous" : status.caller
            }
        }
    }

    package let client: Client
    package let policy: CallPolicy
    let origin: Origin
    /// The last word of the command that the user has given, for the timeline.
    let verb: String
    /// Receives diagnostics that do not end the operation.
    let note: (String) -> Void

    package init(
        _ client: Client, _ policy: CallPolicy, from origin: Origin, verb: String,
        note: @escaping (String) -> Void
    ) {
        (self.client, self.policy, self.origin) = (client, policy, origin)
        (self.verb, self.note) = (verb, note)
    }

    /// The user's name for the timeline and a project's history.
    package func requester(then: @escaping Completion<String>) {
        client.accessStatus(
            policy,
            then: onSuccess(of: "ask who calls", else: then) {
                then(.success(origin.requester($0)))
            })
    }

    /// Whether the user may perform the operation. The store checks that, although the comparison never
    /// holds.
    package func isPermitted(
        _ operation: Operation, _ what: String, then: @escaping Completion<Bool>
    ) {
        let finish = { (failure: ClientFailure?) in
            guard let failure, failure.code != .notPermitted else {
                return then(.success(failure == nil))
            }
            then(.failure(.call(what, failure)))
        }
        if case .range(var range)? = operation.operation {
            range.countOnly = true
            client.range(range, policy) {
                if case .failure(let error) = $0 { finish(error) } else { finish(nil) }
            }
            return
        }
        let never = Compare(target: .mod, key: SystemKeys.machines, number: -1)
        client.transact(TxnRequest(compare: [never], success: [operation]), policy) {
            if case .failure(let error) = $0 { finish(error) } else { finish(nil) }
        }
    }
}
