import Base
import MVCC
import Testing
import Wire

@testable import Store

/// A member with authentication enabled. Connection 1 is root's, and each user gets its own.
struct Guarded {
    let office: Office
    private var sessions: [String: UInt64] = [:]

    init() throws {
        try self.init(Office())
        office.lead()
        try prepare()
        try enable()
    }

    init(_ office: Office) throws { self.office = office }

    /// Creates the user root and logs in.
    func prepare() throws {
        let _: UserResponse = try office.answer(
            .userAdd, UserAddRequest(name: "root", password: "r").encoded)
        let _: UserResponse = try office.answer(
            .userGrantRole, UserGrantRoleRequest(name: "root", role: "root").encoded)
        let _: AuthenticateResponse = try office.answer(
            .authenticate, AuthenticateRequest(user: "root", password: "r").encoded)
    }

    func enable() throws {
        let status: AuthStatusResponse = try office.answer(.authEnable, [])
        #expect(status.enabled)
    }

    /// Creates a user and a role of the same name with these permissions.
    func add(_ user: String, _ permissions: [Permission]) throws {
        let _: UserResponse = try office.answer(
            .userAdd, UserAddRequest(name: user, password: user).encoded)
        let _: RoleResponse = try office.answer(.roleAdd, RoleAddRequest(name: user).encoded)
        for permission in permissions { try grant(user, permission) }
        let _: UserResponse = try office.answer(
            .userGrantRole, UserGrantRoleRequest(name: user, role: user).encoded)
    }

    func grant(_ role: String, _ permission: Permission) throws {
        let _: RoleResponse = try office.answer(
            .roleGrant, RoleGrantRequest(name: role, permission: permission).encoded)
    }

    func revoke(_ role: String, _ permission: Permission) throws {
        let _: RoleResponse = try office.answer(
            .roleRevoke, RoleRevokeRequest(name: role, permission: permission).encoded)
    }

    /// A connection authenticated as the user.
    mutating func session(_ user: String) throws -> UInt64 {
        if let known = sessions[user] { return known }
        let session = UInt64(100 + sessions.count)
        sessions[user] = session
        office.open(session)
        let call = office.ask(
            .authenticate, AuthenticateRequest(user: user, password: user).encoded,
            session: session)
        office.finishAll()
        #expect(office.types(call) == [.response])
        return session
    }

    /// The request's error code, or `.none` on success.
    mutating func outcome(
        _ user: String, _ method: Wire::Method, _ body: some WireMessage
    ) throws -> ErrorCode {
        let call = office.ask(method, body.encoded, session: try session(user))
        office.finishAll()
        let last = try #require(office.frames(call).last)
        return last.type == .error ? try office.code(call) : .none
    }

    /// The same for an unauthenticated connection.
    func outcome(anonymous method: Wire::Method, _ body: some WireMessage) throws -> ErrorCode {
        office.open(99)
        let call = office.ask(method, body.encoded, session: 99)
        office.finishAll()
        let last = try #require(office.frames(call).last)
        return last.type == .error ? try office.code(call) : .none
    }
}

func keys(_ mode: PermissionMode, _ key: String, to end: String? = nil) -> Permission {
    Permission(
        space: .keys, mode: mode, key: Array(key.utf8), rangeEnd: end.map { Array($0.utf8) } ?? [])
}

func right(_ right: ClusterRight) -> Permission { Permission(space: .cluster, right: right) }

func get(_ key: String, to end: String? = nil) -> RangeRequest {
    RangeRequest(
        key: Array(key.utf8), rangeEnd: end.map { Array($0.utf8) } ?? [], serializable: true)
}

func put(_ key: String, lease: Int64 = 0, previous: Bool = false) -> PutRequest {
    PutRequest(key: Array(key.utf8), value: [1], lease: lease, previous: previous)
}

func delete(_ key: String, to end: String? = nil, previous: Bool = false) -> DeleteRangeRequest {
    DeleteRangeRequest(
        key: Array(key.utf8), rangeEnd: end.map { Array($0.utf8) } ?? [], previous: previous)
}
