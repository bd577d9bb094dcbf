internal import Base
internal import MVCC
internal import Wire

/// Commands that change users: each looks first and writes afterwards.
extension Store {
    mutating func addUser(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try UserAddRequest(request: body)
        guard mvcc.user(request.name) == nil else {
            throw RequestError(.userExists, "user '\(request.name)' already exists")
        }
        guard auth.record.users < Limits.users else {
            throw .invalid("too many users: the limit is \(Limits.users)")
        }
        let record = UserRecord(verifier: request.verifier, credentials: auth.revision + 1)
        mvcc.set(user: request.name, record)
        auth.update(&mvcc) { $0.users += 1 }
        precondition(
            record.credentials == auth.revision, "credentials have the current auth revision")
        precondition(auth.record.users > 0, "the user is counted")
        if answer { answerUser(request.name, record) }
    }

    mutating func setPassword(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try UserPasswordRequest(request: body)
        var record = try existing(user: request.name)
        record.verifier = request.verifier
        record.credentials = auth.revision + 1
        try change(request.name, record, answer)
        precondition(
            record.credentials == auth.revision, "credentials have the current auth revision")
    }

    mutating func deleteUser(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try UserDeleteRequest(request: body)
        _ = try existing(user: request.name)
        try keepRoot(request.name, because: "user 'root' cannot be deleted")
        mvcc.set(user: request.name, nil)
        auth.update(&mvcc) { $0.users -= 1 }
        precondition(mvcc.user(request.name) == nil, "who was deleted is gone")
        precondition(
            !auth.isEnabled || request.name != AuthStore.root, "somebody is left who gives rights")
        if answer { answerUsers() }
    }

    mutating func grantRole(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try UserGrantRoleRequest(request: body)
        var record = try existing(user: request.name)
        if request.role != AuthStore.root { _ = try existing(role: request.role) }
        if !record.roles.contains(request.role) {
            guard record.roles.count < Limits.rolesOfUser else {
                throw .invalid(
                    "user '\(request.name)' has too many roles: the limit is "
                        + "\(Limits.rolesOfUser)")
            }
            record.roles = (record.roles + [request.role]).sorted(by: AuthStore.precedes)
        }
        precondition(record.roles.contains(request.role), "the role is given")
        precondition(record.roles.count <= Limits.rolesOfUser, "roles have their bound")
        try change(request.name, record, answer)
    }

    mutating func revokeRole(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try UserRevokeRoleRequest(request: body)
        var record = try existing(user: request.name)
        if request.role == AuthStore.root {
            try keepRoot(request.name, because: "user 'root' must keep the role 'root'")
        }
        record.roles.removeAll { $0 == request.role }
        precondition(record.roles.count <= Limits.rolesOfUser, "roles have their bound")
        precondition(
            !auth.isEnabled || request.name != AuthStore.root || request.role != AuthStore.root,
            "somebody is left who gives rights")
        try change(request.name, record, answer)
    }

    private mutating func change(
        _ name: String, _ record: UserRecord, _ answer: Bool
    ) throws(RequestError) {
        if mvcc.user(name) != record {
            mvcc.set(user: name, record)
            auth.update(&mvcc)
        }
        precondition(
            record.credentials <= auth.revision, "credentials are not newer than the auth state")
        precondition(mvcc.user(name) == record, "the record was stored")
        if answer { answerUser(name, record) }
        auth.checkInvariants()
    }

    /// While rights are asked for, somebody must be left who can give them.
    private func keepRoot(_ user: String, because words: String) throws(RequestError) {
        guard auth.isEnabled, user == AuthStore.root else { return }
        throw .invalid("\(words) while authentication is enabled; disable it first")
    }

    func existing(user name: String) throws(RequestError) -> UserRecord {
        guard let record = mvcc.user(name) else {
            throw RequestError(.userNotFound, "user '\(name)' not found")
        }
        precondition(
            record.credentials <= auth.revision, "credentials are not newer than the auth state")
        precondition(record.roles.count <= Limits.rolesOfUser, "roles have their bound")
        return record
    }

    // MARK: Answers

    func answerTo(user name: String, _ record: UserRecord) -> UserResponse {
        UserResponse(
            header: header, name: name, roles: record.roles, hasPassword: !record.verifier.isEmpty)
    }

    private mutating func answerUser(_ name: String, _ record: UserRecord) {
        answerTo(user: name, record).encode(into: &effects.bytes)
    }

    private mutating func answerUsers() {
        UserListResponse(header: header, names: mvcc.names(under: .user)).encode(
            into: &effects.bytes)
    }
}

// The switch.
extension Store {
    mutating func enableAccess(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        _ = try AuthEnableRequest(request: body)
        guard let user = mvcc.user(AuthStore.root), user.roles.contains(AuthStore.root) else {
            throw .invalid(
                "cannot enable authentication: create the user 'root' and grant it the role "
                    + "'root' first")
        }
        if !auth.isEnabled { auth.update(&mvcc) { $0.enabled = true } }
        precondition(
            user.credentials <= auth.revision, "credentials are not newer than the auth state")
        precondition(auth.isEnabled, "the switch is on")
        if answer { answerStatus(caller: carrying?.user ?? "") }
        auth.checkInvariants()
    }

    mutating func disableAccess(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        _ = try AuthDisableRequest(request: body)
        if auth.isEnabled { auth.update(&mvcc) { $0.enabled = false } }
        precondition(!auth.isEnabled, "the switch is off")
        if answer { answerStatus(caller: carrying?.user ?? "") }
        auth.checkInvariants()
    }

    mutating func answerStatus(caller: String) {
        auth.checkInvariants()
        AuthStatusResponse(
            header: header, enabled: auth.isEnabled, accessRevision: auth.revision,
            caller: caller, users: auth.record.users, roles: auth.record.roles
        ).encode(into: &effects.bytes)
    }
}

extension AuthStore {
    /// Orders names bytewise, so that all members agree.
    static func precedes(_ left: String, _ right: String) -> Bool {
        left.utf8.lexicographicallyPrecedes(right.utf8)
    }

    /// Rejects names that are empty, too long or contain control characters.
    static func check(name: String, of what: String) throws(RequestError) {
        guard !name.isEmpty, name.utf8.count <= Limits.name,
            !name.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F })
        else {
            throw .invalid(
                "invalid \(what) name: it must be 1 to \(Limits.name) bytes long, without control "
                    + "characters")
        }
    }
}
