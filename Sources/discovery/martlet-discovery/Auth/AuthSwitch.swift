import Client
import Wire

extension Authenticator {
    enum EnableFailure {
        case noRootUser
        case noRootRole
        case store(ClientFailure)
    }

    /// Enables authentication for either API.
    /// - Parameter createsGuestRole: as etcd's v2 API does; only with `--anonymous etcd`.
    func enable(
        by client: Client, createsGuestRole: Bool,
        then: @escaping (EnableFailure?, ResponseHeader?) -> Void
    ) {
        client.user(UserGetRequest(name: "root")) { [self] outcome in
            switch outcome {
            case .failure(let failure):
                then(failure.code == .userNotFound ? .noRootUser : .store(failure), nil)
            case .success(let root) where !root.roles.contains("root"): then(.noRootRole, nil)
            case .success:
                prepareGuest(createsRole: createsGuestRole) { [self] failure in
                    if let failure { return then(.store(failure), nil) }
                    enable(by: [client, daemonClient, anonymousClient][...], then: then)
                }
            }
        }
    }

    /// Sets up the guest account now, because a daemon without an identity cannot do so later.
    private func prepareGuest(createsRole: Bool, then: @escaping (ClientFailure?) -> Void) {
        guard let guest else { return then(nil) }
        let logIn = { (failure: ClientFailure?) in
            guard failure == nil else { return then(failure) }
            guest.client { _ in then(nil) }
        }
        createsRole ? guest.createRole(then: logIn) : logIn(nil)
    }

    /// To prevent a lockout, the store accepts this only from root, or from the anonymous login if
    /// root has a password. The caller is already authorized, so any of the clients will do.
    private func enable(
        by clients: ArraySlice<Client>, then: @escaping (EnableFailure?, ResponseHeader?) -> Void
    ) {
        clients.first?.enableAccess(true) { [self] outcome in
            switch outcome {
            case .success(let status): then(nil, status.header)
            case .failure(let failure) where failure.code == .notPermitted && clients.count > 1:
                enable(by: clients.dropFirst(), then: then)
            case .failure(let failure): then(.store(failure), nil)
            }
        }
    }
}
