internal import Base
package import Wire

/// What a request to the gateway wants: a call to the store, with what it is to say.
package enum GatewayPlan: Equatable, Sendable {
    /// The answer is known already.
    case answer(GatewayAnswer)

    case range(RangeRequest)
    case put(PutRequest)
    case delete(DeleteRangeRequest)
    case transact(TxnRequest)
    case compact(CompactRequest)
    case watch([WatchCommand])

    case grant(LeaseGrantRequest)
    case revoke(LeaseRevokeRequest)
    case keepAlive([LeaseKeepAliveRequest])
    case timeToLive(LeaseTimeToLiveRequest)
    case leases

    /// With lease 0: under a new one.
    case lock(LockRequest)
    /// To give a lock back is to delete its key.
    case unlock(DeleteRangeRequest)
    /// With lease 0: under a new one.
    case campaign(CampaignRequest)
    case proclaim(ProclaimRequest)
    case resign(ResignRequest)
    case leader(ElectionLeaderRequest)
    case observe(ElectionObserveRequest)

    case members
    case addMember(MemberAddRequest)
    case removeMember(MemberRemoveRequest)
    case updateMember(MemberUpdateRequest)
    case promoteMember(MemberPromoteRequest)

    case status
    case alarms
    case clearAlarm(AlarmKind, member: UInt64)
    case hash
    case moveLeader(MoveLeaderRequest)

    case accessStatus
    case enableAccess(Bool)
    case authenticate(AuthenticateRequest)
    case users
    case user(UserGetRequest)
    case addUser(UserAddRequest)
    case deleteUser(UserDeleteRequest)
    case setPassword(UserPasswordRequest)
    case grantRole(UserGrantRoleRequest)
    case revokeRole(UserRevokeRoleRequest)
    case roles
    case role(RoleGetRequest)
    case addRole(RoleAddRequest)
    case deleteRole(RoleDeleteRequest)
    case grantPermission(RoleGrantRequest)
    case revokePermission(RoleRevokeRequest)

    /// One message in a client's watch stream.
    package enum WatchCommand: Equatable, Sendable {
        /// An ID of 0 selects an unused one.
        case create(WatchRequest, id: Int64)
        /// A watch that cannot be created, with the reason.
        case refuse(String)
        case cancel(Int64)
        case progress
    }

    /// The access level that a request needs.
    package enum AccessLevel: Sendable {
        /// The members and their status.
        case cluster
        case read
        /// Keys, leases, locks and elections.
        case write
        /// Members, maintenance, users and roles.
        case admin
    }

    package var accessLevel: AccessLevel {
        switch self {
        case .answer, .members, .status, .accessStatus, .authenticate: .cluster
        case .range, .watch, .timeToLive, .leases, .leader, .observe, .alarms, .hash: .read
        case .transact(let request): request.isReadOnly ? .read : .write
        case .put, .delete, .grant, .revoke, .keepAlive, .lock, .unlock, .campaign, .proclaim,
            .resign:
            .write
        case .compact, .addMember, .removeMember, .updateMember, .promoteMember, .clearAlarm,
            .moveLeader, .enableAccess, .users, .user, .addUser, .deleteUser, .setPassword,
            .grantRole, .revokeRole, .roles, .role, .addRole, .deleteRole, .grantPermission,
            .revokePermission:
            .admin
        }
    }

    /// The version of etcd whose API is served, and which the differential tests compare with.
    package static let etcdVersion = "3.4.23"

    /// - Parameter path: unescaped and without the query. It starts with /v3/ or an older prefix.
    package init(_ method: String, _ path: String, _ body: [UInt8]) {
        let call = String(path.dropFirst().drop { $0 != "/" }.dropFirst())
        guard let read = GatewayPlan.calls[call] else {
            self = .answer(GatewayAnswer(plain: 404, "Not Found"))
            return
        }
        guard method == "POST" else {
            self = .answer(GatewayAnswer(plain: 405, "Method Not Allowed"))
            return
        }
        do throws(GatewayFault) {
            self = try read(try GatewayPlan.messages(body))
        } catch {
            let isService = call.hasPrefix("lock/") || call.hasPrefix("election/")
            self = .answer(GatewayAnswer(isService ? error.ofLockService : error))
        }
    }

    private static func messages(_ body: [UInt8]) throws(GatewayFault) -> [Fields] {
        var messages: [Fields] = []
        for text in JSONObjectSequence(body) { messages.append(try Fields(parse(text))) }
        return messages.isEmpty ? [Fields()] : messages
    }

    private static func parse(_ text: ArraySlice<UInt8>) throws(GatewayFault) -> JSON {
        do throws(JSON.Fault) {
            return try JSON(parsing: Array(text))
        } catch {
            throw .malformed(
                "invalid JSON at byte \(text.startIndex + error.at): \(error.what)")
        }
    }

    private typealias Reader = @Sendable ([Fields]) throws(GatewayFault) -> GatewayPlan

    /// A call that takes one message; more are passed over.
    private static func one(
        _ read: @escaping @Sendable (Fields) throws(GatewayFault) -> GatewayPlan
    ) -> Reader {
        { (messages) throws(GatewayFault) in try read(messages[0]) }
    }

    private static func refuse(_ why: String) -> Reader {
        { (_) throws(GatewayFault) in throw GatewayFault(.unimplemented, "etcdserver: \(why)") }
    }

    private static let calls: [String: Reader] = [
        "kv/range": one { f throws(GatewayFault) in .range(try RangeRequest(f)) },
        "kv/put": one { f throws(GatewayFault) in .put(try PutRequest(f)) },
        "kv/deleterange": one { f throws(GatewayFault) in .delete(try DeleteRangeRequest(f)) },
        "kv/txn": one { f throws(GatewayFault) in
            let request = try TxnRequest(f)
            try request.checkDuplicates()
            return .transact(request)
        },
        "kv/compaction": one { f throws(GatewayFault) in
            .compact(CompactRequest(revision: try f.number("revision")))
        },
        "watch": { messages throws(GatewayFault) in .watch(try WatchCommand.read(messages)) },
        "lease/grant": one { f throws(GatewayFault) in .grant(try LeaseGrantRequest(f)) },
        "lease/revoke": one(revoke), "kv/lease/revoke": one(revoke),
        "lease/keepalive": { messages throws(GatewayFault) in
            var requests: [LeaseKeepAliveRequest] = []
            for f in messages { requests.append(LeaseKeepAliveRequest(id: try f.number("ID"))) }
            return .keepAlive(requests)
        },
        "lease/timetolive": one(timeToLive), "kv/lease/timetolive": one(timeToLive),
        "lease/leases": one { _ in .leases }, "kv/lease/leases": one { _ in .leases },
        "lock/lock": one { f throws(GatewayFault) in .lock(try LockRequest(f)) },
        "lock/unlock": one { f throws(GatewayFault) in
            .unlock(DeleteRangeRequest(key: try UserKeys.writable(try f.bytes("key"))))
        },
        "election/campaign": one { f throws(GatewayFault) in .campaign(try CampaignRequest(f)) },
        "election/proclaim": one { f throws(GatewayFault) in .proclaim(try ProclaimRequest(f)) },
        "election/resign": one { f throws(GatewayFault) in .resign(try ResignRequest(f)) },
        "election/leader": one { f throws(GatewayFault) in
            .leader(ElectionLeaderRequest(name: try UserKeys.writable(try f.bytes("name"))))
        },
        "election/observe": one { f throws(GatewayFault) in
            .observe(ElectionObserveRequest(name: try UserKeys.writable(try f.bytes("name"))))
        },
        "cluster/member/list": one { _ in .members },
        "cluster/member/add": one { f throws(GatewayFault) in .addMember(try MemberAddRequest(f)) },
        "cluster/member/remove": one { f throws(GatewayFault) in
            .removeMember(MemberRemoveRequest(id: try f.number("ID")))
        },
        "cluster/member/update": one { f throws(GatewayFault) in
            .updateMember(try MemberUpdateRequest(f))
        },
        "cluster/member/promote": one { f throws(GatewayFault) in
            .promoteMember(MemberPromoteRequest(id: try f.number("ID")))
        },
        "maintenance/status": one { _ in .status },
        "maintenance/alarm": one(alarm),
        "maintenance/hash": one { _ in .hash },
        "maintenance/transfer-leadership": one { f throws(GatewayFault) in
            .moveLeader(MoveLeaderRequest(targetID: try f.number("targetID")))
        },
        // The store gives space back by itself.
        "maintenance/defragment": one { _ in .answer(GatewayAnswer(.message())) },
        "maintenance/snapshot": refuse(
            "snapshots are not served over HTTP because they include system keys; use "
                + "'martlet store backup'"),
        "maintenance/downgrade": refuse(
            "downgrade is not supported over HTTP; see 'martlet store version'"),
        "auth/status": one { _ in .accessStatus },
        "auth/enable": one { _ in .enableAccess(true) },
        "auth/disable": one { _ in .enableAccess(false) },
        "auth/authenticate": one { f throws(GatewayFault) in
            .authenticate(
                AuthenticateRequest(user: try f.text("name"), password: try f.text("password")))
        },
        "auth/user/list": one { _ in .users },
        "auth/user/get": one { f throws(GatewayFault) in
            .user(UserGetRequest(name: try f.text("name")))
        },
        "auth/user/add": one { f throws(GatewayFault) in .addUser(try UserAddRequest(f)) },
        "auth/user/delete": one { f throws(GatewayFault) in
            .deleteUser(UserDeleteRequest(name: try f.text("name")))
        },
        "auth/user/changepw": one { f throws(GatewayFault) in
            .setPassword(try UserPasswordRequest(f))
        },
        "auth/user/grant": one { f throws(GatewayFault) in
            .grantRole(UserGrantRoleRequest(name: try f.text("user"), role: try f.text("role")))
        },
        "auth/user/revoke": one { f throws(GatewayFault) in
            .revokeRole(UserRevokeRoleRequest(name: try f.text("name"), role: try f.text("role")))
        },
        "auth/role/list": one { _ in .roles },
        "auth/role/get": one { f throws(GatewayFault) in
            .role(RoleGetRequest(name: try f.text("role")))
        },
        "auth/role/add": one { f throws(GatewayFault) in .addRole(try RoleAddRequest(f)) },
        "auth/role/delete": one { f throws(GatewayFault) in
            .deleteRole(RoleDeleteRequest(name: try f.text("role")))
        },
        "auth/role/grant": one { f throws(GatewayFault) in
            .grantPermission(
                RoleGrantRequest(
                    name: try f.text("name"),
                    permission: try Permission(try f.message("perm") ?? Fields())))
        },
        "auth/role/revoke": one { f throws(GatewayFault) in
            .revokePermission(
                RoleRevokeRequest(name: try f.text("role"), permission: try Permission(f)))
        },
    ]

    private static let revoke: @Sendable (Fields) throws(GatewayFault) -> GatewayPlan = {
        (f) throws(GatewayFault) in .revoke(LeaseRevokeRequest(id: try f.number("ID")))
    }

    private static let timeToLive: @Sendable (Fields) throws(GatewayFault) -> GatewayPlan = {
        (f) throws(GatewayFault) in
        .timeToLive(LeaseTimeToLiveRequest(id: try f.number("ID"), keys: try f.flag("keys")))
    }

    private static let alarm: @Sendable (Fields) throws(GatewayFault) -> GatewayPlan = {
        (f) throws(GatewayFault) in
        let action = try f.choice("action", ["GET", "ACTIVATE", "DEACTIVATE"], as: AlarmVerb.self)
        let kind = try f.choice("alarm", ["NONE", "NOSPACE", "CORRUPT"], as: AlarmKind.self)
        switch action {
        case .get: return .alarms
        case .activate:
            throw GatewayFault(.unimplemented, "etcdserver: only the store can activate alarms")
        case .deactivate: return .clearAlarm(kind, member: try f.number("memberID"))
        }
    }

    private enum AlarmVerb: Int32 { case get, activate, deactivate }
}
