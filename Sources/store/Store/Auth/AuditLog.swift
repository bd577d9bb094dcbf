internal import Base
internal import MVCC
package import Wire

/// Which deeds of clients are told, one line each.
package enum AuditLevel: String, CaseIterable, Sendable {
    case none
    /// What changes the cluster, its units, users, roles and quotas; who signs in; who has something done on a
    /// machine; and what of it is refused.
    case admin
    /// Also every write of a key.
    case all
}

/// One deed of a client.
package struct AuditLine: Equatable, Sendable {
    package var connection: ClientConnectionID
    /// Empty for nobody.
    package var user: String
    package var method: UInt32
    /// What it was done to: keys, never values.
    package var subject: String
    /// `.none` when it was done.
    package var outcome: ErrorCode
}

enum Audit {
    private enum Kind { case looking, writing, administrative }

    static func isWanted(_ method: UInt32, _ body: Bytes, _ level: AuditLevel) -> Bool {
        switch (level, kind(of: method)) {
        case (.none, _), (_, .looking): false
        case (.all, _), (.admin, .administrative): !listsAlarms(method, body)
        case (.admin, .writing): isOrder(method, body)
        }
    }

    /// One method both lists alarms and clears them.
    private static func listsAlarms(_ method: UInt32, _ body: Bytes) -> Bool {
        method == Method.alarms.number && (try? AlarmsRequest(request: body))?.action == .list
    }

    /// What people say of units and machines; what daemons write besides is no deed of anybody.
    private static let orders = [SystemKeys.units, SystemKeys.machineMarks, SystemKeys.tickets]

    /// Most writes are puts, and told from the key alone. The tree has none of the system's keys.
    private static func isOrder(_ method: UInt32, _ body: Bytes) -> Bool {
        precondition(kind(of: method) == .writing, "only writes can be orders")
        return switch method {
        case Method.put.number: isOrder(put: body)
        case Method.tree.number: false
        // What it only looks at, as every plan of the scheduler does, is no order.
        case Method.txn.number: TxnRequest.hasOperation(in: body, where: commands)
        default: commands(body)
        }
    }

    private static func isOrder(put body: Bytes) -> Bool {
        guard let view = try? PutView(request: body) else { return false }
        precondition(view.key.upperBound <= body.count, "a key lies in its request")
        return isOrder(body.extracting(view.key))
    }

    private static func isOrder(_ key: Bytes) -> Bool {
        guard key.count > 0, key[0] == SystemKeys.first else { return false }
        precondition(orders.allSatisfy { $0.first == key[0] }, "orders are the system's own keys")
        return orders.contains { order in
            key.count >= order.count && order.indices.allSatisfy { key[$0] == order[$0] }
        }
    }

    /// Whether such a key stands in a request.
    private static func commands(_ body: Bytes) -> Bool {
        let first = SystemKeys.first
        return (0..<body.count).contains { start in
            body[start] == first && isOrder(body.extracting(start..<body.count))
        }
    }

    private static func kind(of method: UInt32) -> Kind {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .put, .deleteRange, .txn, .leaseGrant, .leaseRevoke, .sessionOpen, .sessionClose,
            .once, .lock, .unlock, .campaign, .proclaim, .resign, .tree:
            .writing
        case .compact, .memberAdd, .memberRemove, .memberPromote, .memberUpdate, .memberReplace,
            .moveLeader, .authenticate, .authEnable, .authDisable, .userAdd, .userDelete,
            .userPassword, .userGrantRole, .userRevokeRole, .roleAdd, .roleDelete, .roleGrant,
            .roleRevoke, .quotaSet, .alarms, .clusterVersion, .scrub, .backup, .recording,
            .secretsKeysGet, .secretsKeysAdd:
            .administrative
        case .range, .watch, .watchProgress, .leaseKeepAlive, .leaseKeepAliveMany,
            .leaseTimeToLive, .leaseList, .status, .memberList, .memberWatch, .electionLeader,
            .electionObserve, .treeWatch, .treeStatistics, .authStatus, .userGet, .userList,
            .roleGet, .roleList,
            .quotaList, .digest, .metrics, .slowOperations, .machineStatus, .machineReach,
            .machineCall, .machineDiagnostics, .machineTunnel, .secretsKeysStatus,
            .imageUpload, .imageFetch,
            .machineInput, .updateStatus, .updateInstall, .updateReboot, .updateRollback,
            .updateCheck, .updateHold, .updateUpload, .updateFetch, .updateProbe,
            .joinStatus, .join, .recoveryStatus, .recover, .joinNewCa, .none, .peer,
            .peerSecretsKeys,
            .unrecognized:
            .looking
        }
    }

    /// What a request is about, in words; empty when that cannot be said.
    static func subject(_ method: UInt32, _ body: Bytes) -> String {
        do throws(RequestError) {
            if let words = try named(method, body) { return words }
            return keys(try RequiredPermissions.of(method, body))
        } catch {
            return ""
        }
    }

    private static func keys(_ needs: [RequiredPermission]) -> String {
        let told = needs.filter { need in
            switch need {
            case .keys, .paths, .listing, .lease: true
            case .nothing, .user, .specificUser, .role, .right, .root: false
            }
        }
        let words = told.prefix(Limits.auditedKeys).map(\.phrase)
        precondition(!words.contains(""), "every need that is told has words")
        let more = told.count - words.count
        precondition(more >= 0, "a need has words once")
        return words.joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
    }

    private static func named(_ method: UInt32, _ body: Bytes) throws(RequestError) -> String? {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .authenticate: return "user '\(try AuthenticateRequest(request: body).user)'"
        case .userAdd: return "user '\(try UserAddRequest(request: body).name)'"
        case .userDelete: return "user '\(try UserDeleteRequest(request: body).name)'"
        case .userPassword: return "user '\(try UserPasswordRequest(request: body).name)'"
        case .userGrantRole:
            let request = try UserGrantRoleRequest(request: body)
            return "role '\(request.role)' to user '\(request.name)'"
        case .userRevokeRole:
            let request = try UserRevokeRoleRequest(request: body)
            return "role '\(request.role)' from user '\(request.name)'"
        case .roleAdd: return "role '\(try RoleAddRequest(request: body).name)'"
        case .roleDelete: return "role '\(try RoleDeleteRequest(request: body).name)'"
        case .roleGrant:
            let request = try RoleGrantRequest(request: body)
            return "role '\(request.name)'\(words(request.permission))"
        case .roleRevoke:
            let request = try RoleRevokeRequest(request: body)
            return "role '\(request.name)'\(words(request.permission))"
        default: return nil
        }
    }

    private static func words(_ permission: Permission?) -> String {
        guard let permission else { return "" }
        guard let range = permission.range else { return ": \(permission.right)" }
        return ": \(permission.mode) "
            + range.words(of: permission.space == .keys ? "key" : "path")
    }
}

extension Store {
    /// Tells of a deed, if such are told.
    mutating func audit(
        _ session: ClientConnectionID, _ method: UInt32, _ body: Bytes, _ outcome: ErrorCode,
        user: String? = nil
    ) {
        guard Audit.isWanted(method, body, settings.audit) else { return }
        precondition(
            effects.auditSkipped == 0 || effects.audit.count == Limits.auditLines,
            "there is no gap between lines")
        guard effects.audit.count < Limits.auditLines else {
            effects.auditSkipped += 1
            return
        }
        precondition(
            effects.auditSkipped == 0, "lines are passed over only when there are too many")
        effects.audit.append(
            AuditLine(
                connection: session, user: user ?? self.user(of: session) ?? "", method: method,
                subject: Audit.subject(method, body), outcome: outcome))
        precondition(effects.audit.count <= Limits.auditLines, "lines have their bound")
    }

    /// The same of a command as it stood in the log.
    mutating func audit(
        applied method: UInt32, _ body: Bytes, _ session: ClientConnectionID, _ outcome: ErrorCode
    ) {
        precondition(effects.audit.count <= Limits.auditLines, "lines have their bound")
        guard settings.audit != .none else { return }
        guard method == InternalMethod.onBehalf, let command = OnBehalf(body) else {
            return audit(session, method, body, outcome)
        }
        audit(
            session, command.method, body.extracting(command.body), outcome, user: command.user)
    }
}
