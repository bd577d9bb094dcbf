internal import Base
internal import MVCC
internal import Wire

/// Commands that change users: each looks first and writes afterwards.
extension Store {
    mutating func addUser(_ body: Bytes, _ answer: Bool) throws(Refusal) {
        access.checkInvariants()
        checkApplyingInvariants()
        let request = try UserAddRequest(request: body)
        guard mvcc.user(request.name) == nil else {
            throw Refusal(.userExists, "user '\(request.name)' already exists")
        }
        guard access.record.users < Limits.users else {
            throw .invalid("too many users: the limit is \(Limits.users)")
        }
        let record = UserRecord(verifier: request.verifier, credentials: access.revision + 1)
        mvcc.set(user: request.name, record)
        access.change(&mvcc) { $0.users += 1 }
        precondition(record.credentials == access.revision, "credentials are as old as the book")
        precondition(access.record.users > 0, "the user is counted")
        if answer { answerUser(request.name, record) }
    }

    mutating func setPassword(_ body: Bytes, _ answer: Bool) throws(Refusal) {
        access.checkInvariants()
        checkApplyingInvariants()
        let request = try UserPasswordRequest(request: body)
        var record = try existing(user: request.name)
        record.verifier = request.verifier
        record.credentials = access.revision + 1
        try change(request.name, record, answer)
        precondition(record.credentials == access.revision, "credentials are as old as the book")
    }

    mutating func deleteUser(_ body: Bytes, _ answer: Bool) throws(Refusal) {
        access.checkInvariants()
        checkApplyingInvariants()
        let request = try UserDeleteRequest(request: body)
        _ = try existing(user: request.name)
        try keepRoot(request.name, because: "user 'root' cannot be deleted")
        mvcc.set(user: request.name, nil)
        access.change(&mvcc) { $0.users -= 1 }
        precondition(mvcc.user(request.name) == nil, "who was deleted is gone")
        precondition(
            !access.isEnabled || request.name != Access.root, "somebody is left who gives rights")
        if answer { answerUsers() }
    }

    mutating func grantRole(_ body: Bytes, _ answer: Bool) throws(Refusal) {
        access.checkInvariants()
        checkApplyingInvariants()
        let request = try UserGrantRoleRequest(request: body)
        var record = try existing(user: request.name)
        if request.role != Access.root { _ = try existing(role: request.role) }
        if !record.roles.contains(request.role) {
            guard record.roles.count < Limits.rolesOfUser else {
                throw .invalid(
                    "user '\(request.name)' has too many roles: the limit is "
                        + "\(Limits.rolesOfUser)")
            }
            record.roles = (record.roles + [request.role]).sorted(by: Access.precedes)
        }
        precondition(record.roles.contains(request.role), "the role is given")
        precondition(record.roles.count <= Limits.rolesOfUser, "roles have their bound")
        try change(request.name, record, answer)
    }

    mutating func revokeRole(_ body: Bytes, _ answer: Bool) throws(Refusal) {
        access.checkInvariants()
        checkApplyingInvariants()
        let request = try UserRevokeRoleRequest(request: body)
        var record = try existing(user: request.name)
        if request.role == Access.root {
            try keepRoot(request.name, because: "user 'root' must keep the role 'root'")
        }
        record.roles.removeAll { $0 == request.role }
        precondition(record.roles.count <= Limits.rolesOfUser, "roles have their bound")
        precondition(
            !access.isEnabled || request.name != Access.root || request.role != Access.root,
            "somebody is left who gives rights")
        try change(request.name, record, answer)
    }

    private mutating func change(
        _ name: String, _ record: UserRecord, _ answer: Bool
    ) throws(Refusal) {
        if mvcc.user(name) != record {
            mvcc.set(user: name, record)
            access.change(&mvcc)
        }
        precondition(
            record.credentials <= access.revision, "credentials are as old as the book at most")
        precondition(mvcc.user(name) == record, "the book holds what was said")
        if answer { answerUser(name, record) }
        access.checkInvariants()
    }

    /// While rights are asked for, somebody must be left who can give them.
    private func keepRoot(_ user: String, because words: String) throws(Refusal) {
        guard access.isEnabled, user == Access.root else { return }
        throw .invalid("\(words) while authentication is enabled; disable it first")
    }

    func existing(user name: String) throws(Refusal) -> UserRecord {
        guard let record = mvcc.user(name) else {
            throw Refusal(.userNotFound, "user '\(name)' not found")
        }
        precondition(
            record.credentials <= access.revision, "credentials are as old as the book at most")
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
        UserListResponse(header: header, names: mvcc.names(on: .user)).encode(into: &effects.bytes)
    }
}

// The switch.
extension Store {
    mutating func enableAccess(_ body: Bytes, _ answer: Bool) throws(Refusal) {
        access.checkInvariants()
        checkApplyingInvariants()
        _ = try AuthEnableRequest(request: body)
        guard let user = mvcc.user(Access.root), user.roles.contains(Access.root) else {
            throw .invalid(
                "cannot enable authentication: create the user 'root' and grant it the role "
                    + "'root' first")
        }
        if !access.isEnabled { access.change(&mvcc) { $0.enabled = true } }
        precondition(
            user.credentials <= access.revision, "credentials are as old as the book at most")
        precondition(access.isEnabled, "the switch is on")
        if answer { answerStatus(caller: carrying?.user ?? "") }
        access.checkInvariants()
    }

    mutating func disableAccess(_ body: Bytes, _ answer: Bool) throws(Refusal) {
        access.checkInvariants()
        checkApplyingInvariants()
        _ = try AuthDisableRequest(request: body)
        if access.isEnabled { access.change(&mvcc) { $0.enabled = false } }
        precondition(!access.isEnabled, "the switch is off")
        if answer { answerStatus(caller: carrying?.user ?? "") }
        access.checkInvariants()
    }

    mutating func answerStatus(caller: String) {
        access.checkInvariants()
        AuthStatusResponse(
            header: header, enabled: access.isEnabled, accessRevision: access.revision,
            caller: caller, users: access.record.users, roles: access.record.roles
        ).encode(into: &effects.bytes)
    }
}

extension Access {
    /// Orders names bytewise, so that all members agree.
    static func precedes(_ left: String, _ right: String) -> Bool {
        left.utf8.lexicographicallyPrecedes(right.utf8)
    }

    /// Rejects names that are empty, too long or contain control characters.
    static func check(name: String, of what: String) throws(Refusal) {
        guard !name.isEmpty, name.utf8.count <= Limits.name,
            !name.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F })
        else {
            throw .invalid(
                "invalid \(what) name: it must be 1 to \(Limits.name) bytes long, without control "
                    + "characters")
        }
    }
}
