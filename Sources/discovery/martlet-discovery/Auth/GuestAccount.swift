import Base
import Client
import EventLoop
import KeysAPI
import Wire

/// The store user that stands for this machine's anonymous clients under `--anonymous etcd`.
///
/// It has the role `guest` and a random password that only this process knows, so the store
/// enforces the role, also on open watches. It is created when it is first needed.
final class GuestAccount {
    static let role = "guest"
    private static let prefix = "martlet-guest:"

    /// etcd has no such users, so the HTTP APIs do not list them.
    static func isGuest(_ user: String) -> Bool { user.hasPrefix(prefix) }

    private let daemonClient: Client
    private let users: UserClients
    private let credentials: UserCredentials
    private var hasPassword = false
    private lazy var check = BatchedCall<UserClients.Outcome> { [unowned self] in logIn(then: $0) }

    init(_ daemonClient: Client, _ users: UserClients, machine: String) {
        self.daemonClient = daemonClient
        self.users = users
        credentials = UserCredentials(
            user: GuestAccount.prefix + machine, password: Hex.id(Loop.seed()) + Hex.id(Loop.seed())
        )
    }

    /// Calls `then` with the guest's client. Fails with `roleNotFound` if there is no role `guest`.
    func client(then: @escaping (UserClients.Outcome) -> Void) { check.request(then) }

    /// Creates the role with access to the whole tree unless it exists, as etcd does when
    /// authentication is enabled through the v2 API.
    func createRole(then: @escaping (ClientFailure?) -> Void) {
        daemonClient.addRole(RoleAddRequest(name: GuestAccount.role)) { [daemonClient] outcome in
            if let failure = outcome.failure {
                return then(failure.code == .roleExists ? nil : failure)
            }
            let grant = RoleGrantRequest(
                name: GuestAccount.role, permission: RoleChange.guestPermission)
            daemonClient.grantPermission(grant) { then($0.failure) }
        }
    }

    private func logIn(then: @escaping (UserClients.Outcome) -> Void) {
        guard hasPassword else { return setUp(then: then) }
        users.client(for: credentials) { [self] outcome in
            guard case .success(let client) = outcome else {
                hasPassword = outcome.failure?.isWrongPassword != true
                return hasPassword ? then(outcome) : setUp(then: then)
            }
            // Deleting the role takes it from its users, and creating it again does not return it.
            client.user(UserGetRequest(name: credentials.user)) { [self] user in
                guard case .success(let user) = user, user.roles.isEmpty else {
                    return then(outcome)
                }
                setUp(then: then)
            }
        }
    }

    private func setUp(then: @escaping (UserClients.Outcome) -> Void) {
        daemonClient.role(RoleGetRequest(name: GuestAccount.role)) { [self] role in
            if let failure = role.failure { return then(.failure(failure)) }
            setPassword { [self] failure in
                if let failure { return then(.failure(failure)) }
                hasPassword = true
                grantRole(then: then)
            }
        }
    }

    private func setPassword(then: @escaping (ClientFailure?) -> Void) {
        guard !hasPassword else { return then(nil) }
        let (name, password) = (credentials.user, credentials.password)
        daemonClient.addUser(UserAddRequest(name: name, password: password), .password) {
            [daemonClient] in
            guard $0.failure?.code == .userExists else { return then($0.failure) }
            daemonClient.setPassword(UserPasswordRequest(name: name, password: password), .password)
            {
                then($0.failure)
            }
        }
    }

    private func grantRole(then: @escaping (UserClients.Outcome) -> Void) {
        let grant = UserGrantRoleRequest(name: credentials.user, role: GuestAccount.role)
        daemonClient.grantRole(grant) { [self] outcome in
            if let failure = outcome.failure { return then(.failure(failure)) }
            users.client(for: credentials, then: then)
        }
    }
}
