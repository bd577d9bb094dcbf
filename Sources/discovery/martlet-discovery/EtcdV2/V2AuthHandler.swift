import Client
import KeysAPI
import Wire

/// Serves one request to `/v2/auth`: users, roles and enabling authentication. It becomes several
/// sequential calls to the store.
struct V2AuthHandler {
    let exchange: V2Exchange
    let client: Client
    let authenticator: Authenticator

    func serve(_ plan: AuthPlan) {
        switch plan {
        case .answer(let answer): exchange.answer(answer)
        case .status:
            client.accessStatus(
                then: about("") { exchange.answer(KeysAnswer(isEnabled: $0.enabled)) })
        case .enable(let isOn): enable(isOn)
        case .users: users()
        case .user(let name):
            client.user(
                UserGetRequest(name: name),
                then: about(name) { user in
                    allRoles { exchange.answer(KeysAnswer(user, roles: $0)) }
                })
        case .changeUser(let change): changeUser(change)
        case .deleteUser(let name):
            client.deleteUser(UserDeleteRequest(name: name), then: deleted(name))
        case .roles: allRoles { exchange.answer(KeysAnswer(roles: $0)) }
        case .role(let name): answerRole(name, isNew: false)
        case .changeRole(let change): changeRole(change)
        case .deleteRole(let name):
            client.deleteRole(RoleDeleteRequest(name: name), then: deleted(name))
        }
    }

    /// Calls `then` on success; otherwise responds with the error about the user or role `name`.
    private func about<Answer>(
        _ name: String, _ then: @escaping (Answer) -> Void
    ) -> Client.Then<Answer> {
        exchange.onSuccess(else: { KeysAnswer(access: $0, name) }, then)
    }

    private func deleted<Answer>(_ name: String) -> Client.Then<Answer> {
        exchange.onSuccess(
            else: { KeysAnswer(deletion: $0, name) }, { _ in exchange.answer(.empty) })
    }

    // MARK: Enabling and disabling

    private func enable(_ isOn: Bool) {
        client.accessStatus(
            then: about("") { status in
                guard status.enabled != isOn else {
                    let state = isOn ? "enabled" : "disabled"
                    return exchange.answer(KeysAnswer(auth: "already \(state)", 409))
                }
                guard isOn else {
                    client.enableAccess(false, then: about("") { _ in exchange.answer(.empty) })
                    return
                }
                authenticator.enable(by: client, createsGuestRole: true) { failure, _ in
                    enabled(failure)
                }
            })
    }

    private func enabled(_ failure: Authenticator.EnableFailure?) {
        switch failure {
        case nil: exchange.answer(.empty)
        case .noRootUser, .noRootRole:
            exchange.answer(KeysAnswer(auth: "No root user available, please create one", 409))
        case .store(let failure): exchange.fail(failure) { KeysAnswer(access: $0, "root") }
        }
    }

    // MARK: Listing

    private func users() {
        client.users(
            then: about("") { list in
                let names = list.names.filter { !GuestAccount.isGuest($0) }
                callEach(names[...], { client.user(UserGetRequest(name: $0), then: $1) }) { users in
                    allRoles { exchange.answer(KeysAnswer(users: users, roles: $0)) }
                }
            })
    }

    private func allRoles(_ then: @escaping ([RoleResponse]) -> Void) {
        client.roles(
            then: about("") { list in
                callEach(
                    list.names[...], { client.role(RoleGetRequest(name: $0), then: $1) }, then: then
                )
            })
    }

    /// Makes one call for each name, in order, and collects the responses.
    private func callEach<Answer>(
        _ names: ArraySlice<String>,
        _ call: @escaping (String, @escaping Client.Then<Answer>) -> Void,
        then: @escaping ([Answer]) -> Void
    ) {
        var answers: [Answer] = []
        func next(_ rest: ArraySlice<String>) {
            guard let name = rest.first else { return then(answers) }
            call(
                name,
                about(name) {
                    answers.append($0)
                    next(rest.dropFirst())
                })
        }
        next(names)
    }

    // MARK: Users

    private func changeUser(_ change: UserChange) {
        client.roles(
            then: about("") { roles in
                client.user(UserGetRequest(name: change.name)) { outcome in
                    guard outcome.failure?.code != .userNotFound else {
                        return changeUser(change, present: nil, known: roles.names)
                    }
                    about(change.name) { (user: UserResponse) in
                        changeUser(change, present: user.roles, known: roles.names)
                    }(outcome)
                }
            })
    }

    private func changeUser(_ change: UserChange, present: [String]?, known: [String]) {
        if let refusal = change.refusal(present: present, known: known) {
            return exchange.answer(refusal)
        }
        let (name, password) = (change.name, change.password)
        if present == nil {
            client.addUser(
                UserAddRequest(name: name, password: password), .password,
                then: about(name) { user in changeRoles(change, of: user, isNew: true) })
        } else {
            changeRoles(change, of: UserResponse(name: name, roles: present ?? []), isNew: false)
        }
    }

    private func changeRoles(_ change: UserChange, of user: UserResponse, isNew: Bool) {
        let name = change.name
        let grant = { (role: String, then: @escaping Client.Then<UserResponse>) in
            _ = client.grantRole(UserGrantRoleRequest(name: name, role: role), then: then)
        }
        let revoke = { (role: String, then: @escaping Client.Then<UserResponse>) in
            _ = client.revokeRole(UserRevokeRoleRequest(name: name, role: role), then: then)
        }
        callEach(change.rolesToGrant(isNew: isNew)[...], grant) { granted in
            callEach(change.revoke[...], revoke) { revoked in
                finish(change, revoked.last ?? granted.last ?? user, isNew: isNew)
            }
        }
    }

    /// The password comes last, because changing one's own logs the client out.
    private func finish(_ change: UserChange, _ user: UserResponse, isNew: Bool) {
        let answer = KeysAnswer(user, after: change, isNew: isNew)
        guard !isNew, !change.password.isEmpty else { return exchange.answer(answer) }
        client.setPassword(
            UserPasswordRequest(name: change.name, password: change.password), .password,
            then: about(change.name) { _ in exchange.answer(answer) })
    }

    // MARK: Roles

    private func changeRole(_ change: RoleChange) {
        client.role(RoleGetRequest(name: change.name)) { outcome in
            guard outcome.failure?.code != .roleNotFound else {
                return changeRole(change, present: nil)
            }
            about(change.name) { (role: RoleResponse) in
                changeRole(change, present: role.permissions)
            }(outcome)
        }
    }

    private func changeRole(_ change: RoleChange, present: [Permission]?) {
        switch change.steps(from: present) {
        case .failure(let refusal): exchange.answer(refusal.answer)
        case .success(let steps): apply(steps[...], change.name, isNew: present == nil)
        }
    }

    private func apply(_ steps: ArraySlice<RoleChange.Step>, _ name: String, isNew: Bool) {
        let next = about(name) { (_: RoleResponse) in apply(steps.dropFirst(), name, isNew: isNew) }
        switch steps.first {
        case .add: client.addRole(RoleAddRequest(name: name), then: next)
        case .grant(let permission):
            client.grantPermission(RoleGrantRequest(name: name, permission: permission), then: next)
        case .revoke(let permission):
            client.revokePermission(
                RoleRevokeRequest(name: name, permission: permission), then: next)
        case nil: answerRole(name, isNew: isNew)
        }
    }

    private func answerRole(_ name: String, isNew: Bool) {
        client.role(
            RoleGetRequest(name: name),
            then: about(name) { exchange.answer(KeysAnswer($0, isNew: isNew)) })
    }
}
