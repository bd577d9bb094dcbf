import Base
import Client
import GatewayAPI
import Wire

/// Serves one request to `/v3/auth`, other than `authenticate`.
struct V3AuthHandler {
    let exchange: V3Exchange
    let client: Client
    let authenticator: Authenticator

    func serve() {
        switch exchange.plan {
        case .enableAccess(true): enable()
        case .enableAccess(false):
            client.enableAccess(false, then: exchange.respond { .header($0.header) })
        case .users:
            client.users(
                then: exchange.respond { list in
                    let names = list.names.filter { !GuestAccount.isGuest($0) }
                    return UserListResponse(header: list.header, names: names).json
                })
        case .user(let request): client.user(request, then: exchange.respond())
        case .addUser(let request):
            client.addUser(request, .password, then: exchange.respond { .header($0.header) })
        case .deleteUser(let request):
            client.deleteUser(request, then: exchange.respond { .header($0.header) })
        case .setPassword(let request):
            client.setPassword(request, .password, then: exchange.respond { .header($0.header) })
        case .grantRole(let request):
            client.grantRole(request, then: exchange.respond { .header($0.header) })
        case .revokeRole(let request): revokeRole(request)
        case .accessStatus: client.accessStatus(then: exchange.respond())
        default: serveRoles()
        }
    }

    private func serveRoles() {
        switch exchange.plan {
        case .addRole(let request) where request.name == "root": acknowledge()
        case .grantPermission(let request) where request.name == "root": acknowledge()
        case .role(let request): client.role(request, then: exchange.respond())
        case .addRole(let request):
            client.addRole(request, then: exchange.respond { .header($0.header) })
        case .deleteRole(let request):
            client.deleteRole(request, then: exchange.respond { .header($0.header) })
        case .grantPermission(let request):
            client.grantPermission(request, then: exchange.respond { .header($0.header) })
        case .revokePermission(let request):
            client.revokePermission(request, then: exchange.respond { .header($0.header) })
        default: client.roles(then: exchange.respond())
        }
    }

    /// etcd's users create the role root, which in the store always exists and permits everything.
    /// Listing the roles checks that the caller may manage them.
    private func acknowledge() { client.roles(then: exchange.respond { .header($0.header) }) }

    private func enable() {
        authenticator.enable(by: client, createsGuestRole: false) { failure, header in
            switch failure {
            case nil: exchange.answer(.header(header))
            case .noRootUser: exchange.refuse(.unmet("root user does not exist"))
            case .noRootRole: exchange.refuse(.unmet("root user does not have root role"))
            case .store(let failure): exchange.fail(failure)
            }
        }
    }

    /// The store ignores a role that the user does not have; etcd refuses it.
    private func revokeRole(_ request: UserRevokeRoleRequest) {
        client.user(
            UserGetRequest(name: request.name),
            then: exchange.onSuccess { user in
                guard user.roles.contains(request.role) else {
                    return exchange.refuse(.unmet("role is not granted to the user"))
                }
                client.revokeRole(request, then: exchange.respond { .header($0.header) })
            })
    }
}
