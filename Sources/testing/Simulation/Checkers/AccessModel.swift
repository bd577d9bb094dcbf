import Base
import Wire

/// Who may do what, as it should be, from proto/access.proto.
struct AccessModel: Equatable {
    struct User: Equatable {
        var roles: [String] = []
        /// The revision at which it was made.
        var credentials: Int64
    }

    private(set) var isEnabled = false
    private(set) var revision: Int64 = 0
    private(set) var users: [String: User] = [:]
    private(set) var roles: [String: [Permission]] = [:]

    static let root = "root"

    // MARK: Changes

    mutating func carryOut(
        _ change: AccessChange, by user: String
    ) throws(Model.Refused) -> any WireMessage {
        switch change {
        case .enable:
            guard users[Self.root]?.roles.contains(Self.root) == true else {
                throw .init(.invalidArgument)
            }
            return turn(true, user)
        case .disable: return turn(false, user)
        case .addUser(let name):
            guard users[name] == nil else { throw .init(.userExists) }
            users[name] = User(credentials: revision + 1)
            revision += 1
            return answer(user: name)
        case .deleteUser(let name):
            guard users[name] != nil else { throw .init(.userNotFound) }
            guard !isEnabled || name != Self.root else { throw .init(.invalidArgument) }
            users[name] = nil
            revision += 1
            return UserListResponse(names: users.keys.sorted())
        case .give(let role, let name): return try give(role, to: name)
        case .take(let role, let name): return try take(role, from: name)
        default: return try carryOut(change)
        }
    }

    private mutating func turn(_ isOn: Bool, _ user: String) -> AuthStatusResponse {
        if isEnabled != isOn { revision += 1 }
        isEnabled = isOn
        return AuthStatusResponse(
            enabled: isOn, accessRevision: revision, caller: user, users: Int64(users.count),
            roles: Int64(roles.count))
    }

    private func answer(user name: String) -> UserResponse {
        UserResponse(name: name, roles: users[name]!.roles)
    }

    private mutating func give(
        _ role: String, to name: String
    ) throws(Model.Refused) -> UserResponse {
        guard let user = users[name] else { throw .init(.userNotFound) }
        guard role == Self.root || roles[role] != nil else { throw .init(.roleNotFound) }
        if !user.roles.contains(role) {
            users[name]!.roles = (user.roles + [role]).sorted()
            revision += 1
        }
        return answer(user: name)
    }

    private mutating func take(
        _ role: String, from name: String
    ) throws(Model.Refused) -> UserResponse {
        guard let user = users[name] else { throw .init(.userNotFound) }
        guard !isEnabled || role != Self.root || name != Self.root else {
            throw .init(.invalidArgument)
        }
        if user.roles.contains(role) {
            users[name]!.roles.removeAll { $0 == role }
            revision += 1
        }
        return answer(user: name)
    }

    /// Changes of roles.
    private mutating func carryOut(
        _ change: AccessChange
    ) throws(Model.Refused) -> any WireMessage {
        switch change {
        case .addRole(let name):
            guard name != Self.root, roles[name] == nil else { throw .init(.roleExists) }
            roles[name] = []
            revision += 1
            return answer(role: name)
        case .deleteRole(let name):
            _ = try changeable(name)
            roles[name] = nil
            for user in users.keys { users[user]!.roles.removeAll { $0 == name } }
            revision += 1
            return RoleListResponse(names: (roles.keys + [Self.root]).sorted())
        case .permit(let name, let permission):
            let old = try changeable(name)
            let others = old.filter { !$0.isOfSame(as: permission) }
            let place = others.firstIndex { permission.precedes($0) } ?? others.count
            roles[name] = others[..<place] + [permission] + others[place...]
            if roles[name] != old { revision += 1 }
            return answer(role: name)
        case .withdraw(let name, let permission):
            let old = try changeable(name)
            roles[name] = old.filter { !$0.isOfSame(as: permission) }
            guard roles[name] != old else { throw .init(.invalidArgument) }
            revision += 1
            return answer(role: name)
        default: preconditionFailure("a change of users came to the roles")
        }
    }

    private func changeable(_ name: String) throws(Model.Refused) -> [Permission] {
        guard name != Self.root else { throw .init(.invalidArgument) }
        guard let role = roles[name] else { throw .init(.roleNotFound) }
        return role
    }

    private func answer(role name: String) -> RoleResponse {
        RoleResponse(name: name, permissions: roles[name]!)
    }

    // MARK: Rights

    /// Why a request of this user is refused; nil when it may be done.
    ///
    /// - Parameter revision: by which the user was let in; nil when it is asked for the first time.
    func refusal(
        of user: String?, _ claims: [Claim], letInBy revision: Int64? = nil
    ) -> ErrorCode? {
        guard isEnabled else { return nil }
        guard let user, let known = users[user], known.credentials <= revision ?? .max else {
            return .unauthenticated
        }
        if known.roles.contains(Self.root) { return nil }
        let permissions = known.roles.flatMap { roles[$0] ?? [] }
        return claims.allSatisfy { $0.isMet(by: permissions) } ? nil : .notPermitted
    }
}

extension Permission {
    fileprivate func isOfSame(as other: Permission) -> Bool {
        (space, right, key, rangeEnd) == (other.space, other.right, other.key, other.rangeEnd)
    }

    fileprivate func precedes(_ other: Permission) -> Bool {
        if space != other.space { return space.rawValue < other.space.rawValue }
        if right != other.right { return right.rawValue < other.right.rawValue }
        return key == other.key ? rangeEnd.isBelow(other.rangeEnd) : key.isBelow(other.key)
    }
}

/// A change of users, roles and what they may do.
enum AccessChange: Equatable {
    case enable, disable
    case addUser(String)
    case deleteUser(String)
    /// A role, to or from a user.
    case give(String, String)
    case take(String, String)
    case addRole(String)
    case deleteRole(String)
    /// Of a role.
    case permit(String, Permission)
    case withdraw(String, Permission)
    case limit(Quota)

    var method: Wire::Method {
        switch self {
        case .enable: .authEnable
        case .disable: .authDisable
        case .addUser: .userAdd
        case .deleteUser: .userDelete
        case .give: .userGrantRole
        case .take: .userRevokeRole
        case .addRole: .roleAdd
        case .deleteRole: .roleDelete
        case .permit: .roleGrant
        case .withdraw: .roleRevoke
        case .limit: .quotaSet
        }
    }

    var encoded: [UInt8] {
        switch self {
        case .enable: AuthEnableRequest().encoded
        case .disable: AuthDisableRequest().encoded
        case .addUser(let name): UserAddRequest(name: name, noPassword: true).encoded
        case .deleteUser(let name): UserDeleteRequest(name: name).encoded
        case .give(let role, let name): UserGrantRoleRequest(name: name, role: role).encoded
        case .take(let role, let name): UserRevokeRoleRequest(name: name, role: role).encoded
        case .addRole(let name): RoleAddRequest(name: name).encoded
        case .deleteRole(let name): RoleDeleteRequest(name: name).encoded
        case .permit(let name, let permission):
            RoleGrantRequest(name: name, permission: permission).encoded
        case .withdraw(let name, let permission):
            RoleRevokeRequest(name: name, permission: permission).encoded
        case .limit(let quota): QuotaSetRequest(quota: quota).encoded
        }
    }
}

/// The answer to a change of access: the message without its header, whose bytes are compared.
struct AccessAnswer: Equatable {
    var header: ResponseHeader?
    var body: [UInt8]

    /// Nil for other methods.
    init?(_ method: Wire::Method, _ bytes: Bytes) throws(MessageFault) {
        switch method {
        case .authEnable, .authDisable:
            var message = try AuthStatusResponse(decoding: bytes)
            (header, message.header) = (message.header, nil)
            body = message.encoded
        case .userAdd, .userGrantRole, .userRevokeRole:
            var message = try UserResponse(decoding: bytes)
            (header, message.header) = (message.header, nil)
            body = message.encoded
        case .userDelete:
            var message = try UserListResponse(decoding: bytes)
            (header, message.header) = (message.header, nil)
            body = message.encoded
        case .roleAdd, .roleGrant, .roleRevoke:
            var message = try RoleResponse(decoding: bytes)
            (header, message.header) = (message.header, nil)
            body = message.encoded
        case .roleDelete:
            var message = try RoleListResponse(decoding: bytes)
            (header, message.header) = (message.header, nil)
            body = message.encoded
        case .quotaSet:
            var message = try QuotaListResponse(decoding: bytes)
            (header, message.header) = (message.header, nil)
            body = message.encoded
        default: return nil
        }
    }

    init(_ header: ResponseHeader, _ message: any WireMessage) {
        self.header = header
        body = message.encoded
    }
}
