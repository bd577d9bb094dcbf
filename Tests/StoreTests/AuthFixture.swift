import Base
import MVCC
import Testing
import Wire

@testable import Store

/// A member with authentication enabled. Connection 1 is root's, and each user gets its own.
struct AuthFixture {
    let node: TestMember
    private var sessions: [String: UInt64] = [:]

    init() throws {
        try self.init(TestMember())
        node.becomeLeader()
        try prepare()
        try enable()
    }

    init(_ node: TestMember) throws { self.node = node }

    /// Creates the user root and logs in.
    func prepare() throws {
        let _: UserResponse = try node.answer(
            .userAdd, UserAddRequest(name: "root", password: "r").encoded)
        let _: UserResponse = try node.answer(
            .userGrantRole, UserGrantRoleRequest(name: "root", role: "root").encoded)
        let _: AuthenticateResponse = try node.answer(
            .authenticate, AuthenticateRequest(user: "root", password: "r").encoded)
    }

    func enable() throws {
        let status: AuthStatusResponse = try node.answer(.authEnable, [])
        #expect(status.enabled)
    }

    /// Creates a user and a role of the same name with these permissions.
    func add(_ user: String, _ permissions: [Permission]) throws {
        let _: UserResponse = try node.answer(
            .userAdd, UserAddRequest(name: user, password: user).encoded)
        let _: RoleResponse = try node.answer(.roleAdd, RoleAddRequest(name: user).encoded)
        for permission in permissions { try grant(user, permission) }
        let _: UserResponse = try node.answer(
            .userGrantRole, UserGrantRoleRequest(name: user, role: user).encoded)
    }

    func grant(_ role: String, _ permission: Permission) throws {
        let _: RoleResponse = try node.answer(
            .roleGrant, RoleGrantRequest(name: role, permission: permission).encoded)
    }

    func revoke(_ role: String, _ permission: Permission) throws {
        let _: RoleResponse = try node.answer(
            .roleRevoke, RoleRevokeRequest(name: role, permission: permission).encoded)
    }

    /// A connection authenticated as the user.
    mutating func session(_ user: String) throws -> UInt64 {
        if let known = sessions[user] { return known }
        let session = UInt64(100 + sessions.count)
        sessions[user] = session
        node.open(session)
        let call = node.sendRequest(
            .authenticate, AuthenticateRequest(user: user, password: user).encoded,
            session: session)
        node.finishAll()
        #expect(node.types(call) == [.response])
        return session
    }

    /// The request's error code, or `.none` on success.
    mutating func outcome(
        _ user: String, _ method: Wire::Method, _ body: some WireMessage
    ) throws -> ErrorCode {
        let call = node.sendRequest(method, body.encoded, session: try session(user))
        node.finishAll()
        let last = try #require(node.frames(call).last)
        return last.type == .error ? try node.code(call) : .none
    }

    /// The same for an unauthenticated connection.
    func outcome(anonymous method: Wire::Method, _ body: some WireMessage) throws -> ErrorCode {
        node.open(99)
        let call = node.sendRequest(method, body.encoded, session: 99)
        node.finishAll()
        let last = try #require(node.frames(call).last)
        return last.type == .error ? try node.code(call) : .none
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
