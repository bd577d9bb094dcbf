import Client
import HTTP
import KeysAPI
import Wire

/// Serves `/v2/auth`: users, roles and enabling authentication. One HTTP request becomes several
/// sequential calls to the store.
final class V2AuthHandler {
    func serve(_ plan: AuthPlan, _ exchange: Exchange, by line: Client) {
        switch plan {
        case .answer(let answer): exchange.answer(answer)
        case .status:
            line.accessStatus(then: exchange.words { KeysAnswer(isEnabled: $0.enabled) })
        case .enable(let isOn): enable(isOn, exchange, line)
        case .users:
            line.users(
                then: exchange.access("") { list in
                    self.fetchEach(list.names, line.user, exchange, []) { users in
                        self.allRoles(exchange, line) {
                            exchange.answer(KeysAnswer(users: users, roles: $0))
                        }
                    }
                })
        case .user(let name):
            line.user(
                UserGetRequest(name: name),
                then: exchange.access(name) { user in
                    self.allRoles(exchange, line) {
                        exchange.answer(KeysAnswer(user, roles: $0))
                    }
                })
        case .changeUser(let change): changeUser(change, exchange, line)
        case .deleteUser(let name):
            line.deleteUser(
                UserDeleteRequest(name: name),
                then: exchange.access(name) { _ in exchange.answer(.empty) })
        case .roles: allRoles(exchange, line) { exchange.answer(KeysAnswer(roles: $0)) }
        case .role(let name):
            line.role(
                RoleGetRequest(name: name),
                then: exchange.access(name) { exchange.answer(KeysAnswer($0)) })
        case .changeRole(let change): changeRole(change, exchange, line)
        case .deleteRole(let name):
            line.deleteRole(
                RoleDeleteRequest(name: name),
                then: exchange.access(name) { _ in exchange.answer(.empty) })
        }
    }

    private func enable(_ isOn: Bool, _ exchange: Exchange, _ line: Client) {
        line.accessStatus(
            then: exchange.access("") { status in
                guard status.enabled != isOn else {
                    let word = isOn ? "enabled" : "disabled"
                    return exchange.answer(KeysAnswer(message: "auth: already \(word)", 409))
                }
                line.enableAccess(isOn) { outcome in
                    guard outcome.failure?.code == .invalidArgument else {
                        return exchange.access("") { _ in exchange.answer(.empty) }(outcome)
                    }
                    exchange.answer(
                        KeysAnswer(
                            message: "auth: No root user available, please create one", 409))
                }
            })
    }

    // MARK: Listing

    private func allRoles(
        _ exchange: Exchange, _ line: Client, _ then: @escaping ([RoleResponse]) -> Void
    ) {
        line.roles(
            then: exchange.access("") { list in
                self.fetchEach(list.names, line.role, exchange, [], then)
            })
    }

    private func fetchEach<Request: Named, Answer>(
        _ names: [String],
        _ call: @escaping (Request, CallPolicy, @escaping Client.Then<Answer>) -> RetriedCall,
        _ exchange: Exchange, _ found: [Answer], _ then: @escaping ([Answer]) -> Void
    ) {
        guard let name = names.first else { return then(found) }
        _ = call(
            Request(name: name), CallPolicy(),
            exchange.access(name) {
                self.fetchEach(Array(names.dropFirst()), call, exchange, found + [$0], then)
            })
    }

    // MARK: Changes

    private func changeUser(_ change: UserChange, _ exchange: Exchange, _ line: Client) {
        line.user(UserGetRequest(name: change.name)) { outcome in
            guard outcome.failure?.code != .userNotFound else {
                return self.addUser(change, exchange, line)
            }
            exchange.access(change.name) { user in
                if let objection = change.conflict(user.roles) {
                    return exchange.answer(objection)
                }
                let password = UserPasswordRequest(name: change.name, password: change.password)
                guard !change.password.isEmpty else {
                    return self.setRoles(change, change.grant, isNew: false, exchange, line)
                }
                line.setPassword(
                    password,
                    then: exchange.access(change.name) { _ in
                        self.setRoles(change, change.grant, isNew: false, exchange, line)
                    })
            }(outcome)
        }
    }

    /// The user root is always created with the role root.
    private func addUser(_ change: UserChange, _ exchange: Exchange, _ line: Client) {
        let request = UserAddRequest(
            name: change.name, password: change.password, noPassword: change.password.isEmpty)
        let roles = change.name == "root" ? ["root"] : change.roles
        line.addUser(
            request,
            then: exchange.access(change.name) { _ in
                self.setRoles(change, roles, isNew: true, exchange, line)
            })
    }

    private func setRoles(
        _ change: UserChange, _ grant: [String], isNew: Bool, _ exchange: Exchange, _ line: Client
    ) {
        if let role = grant.first {
            line.grantRole(
                UserGrantRoleRequest(name: change.name, role: role),
                then: exchange.access(role) { _ in
                    self.setRoles(change, Array(grant.dropFirst()), isNew: isNew, exchange, line)
                })
        } else if let role = change.revoke.first, !isNew {
            var rest = change
            rest.revoke.removeFirst()
            line.revokeRole(
                UserRevokeRoleRequest(name: change.name, role: role),
                then: exchange.access(role) { _ in
                    self.setRoles(rest, [], isNew: false, exchange, line)
                })
        } else {
            line.user(
                UserGetRequest(name: change.name),
                then: exchange.access(change.name) {
                    exchange.answer(KeysAnswer(changed: $0, isNew: isNew))
                })
        }
    }

    private func changeRole(_ change: RoleChange, _ exchange: Exchange, _ line: Client) {
        guard change.name != "root" else {
            return exchange.answer(
                KeysAnswer(message: "auth: Cannot modify role root: is root role.", 403))
        }
        line.role(RoleGetRequest(name: change.name)) { outcome in
            guard outcome.failure?.code != .roleNotFound else {
                _ = line.addRole(
                    RoleAddRequest(name: change.name),
                    then: exchange.access(change.name) { _ in
                        self.apply(
                            change.steps(from: nil), change.name, isNew: true, exchange, line)
                    })
                return
            }
            exchange.access(change.name) {
                self.apply(
                    change.steps(from: $0.permissions), change.name, isNew: false, exchange, line)
            }(outcome)
        }
    }

    private func apply(
        _ steps: Result<[RoleChange.Step], RoleChange.Refusal>, _ name: String, isNew: Bool,
        _ exchange: Exchange, _ line: Client
    ) {
        switch steps {
        case .failure(let refusal): exchange.answer(refusal.answer)
        case .success(let steps): apply(steps[...], name, isNew: isNew, exchange, line)
        }
    }

    private func apply(
        _ steps: ArraySlice<RoleChange.Step>, _ name: String, isNew: Bool, _ exchange: Exchange,
        _ line: Client
    ) {
        let next = exchange.access(name) { (_: RoleResponse) in
            self.apply(steps.dropFirst(), name, isNew: isNew, exchange, line)
        }
        switch steps.first {
        case .grant(let permission):
            line.grantPermission(RoleGrantRequest(name: name, permission: permission), then: next)
        case .revoke(let permission):
            line.revokePermission(RoleRevokeRequest(name: name, permission: permission), then: next)
        case nil:
            line.role(
                RoleGetRequest(name: name),
                then: exchange.access(name) { exchange.answer(KeysAnswer($0, isNew: isNew)) })
        }
    }
}

/// A request for one user or role, by name.
private protocol Named { init(name: String) }
extension UserGetRequest: Named {}
extension RoleGetRequest: Named {}

extension Exchange {
    /// Calls `then` on success; otherwise responds with the error about the user or role `name`.
    fileprivate func access<Answer>(
        _ name: String, _ then: @escaping (Answer) -> Void
    ) -> Client.Then<Answer> {
        { outcome in
            switch outcome {
            case .success(let answer): then(answer)
            case .failure(.refused(let error, _)):
                self.answer(KeysAnswer(access: error, name))
            case .failure(let failure):
                self.answer(KeysAnswer(unavailable: failure.message, cluster: 0))
            }
        }
    }
}
