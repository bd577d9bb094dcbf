internal import Base
internal import MVCC
internal import Wire

/// Commands that change roles and what they permit.
extension Store {
    mutating func addRole(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try RoleAddRequest(request: body)
        guard request.name != AuthStore.root, mvcc.role(request.name) == nil else {
            throw RequestError(.roleExists, "role '\(request.name)' already exists")
        }
        guard auth.record.roles < Limits.roles else {
            throw .invalid("too many roles: the limit is \(Limits.roles)")
        }
        mvcc.set(role: request.name, RoleRecord())
        auth.update(&mvcc) { $0.roles += 1 }
        precondition(auth.record.roles > 0, "the role is counted")
        precondition(auth.record.roles <= Limits.roles, "roles have their bound")
        if answer { answerRole(request.name, RoleRecord()) }
    }

    mutating func deleteRole(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try RoleDeleteRequest(request: body)
        _ = try changeable(role: request.name)
        mvcc.set(role: request.name, nil)
        for name in mvcc.names(under: .user) {
            guard var user = mvcc.user(name), user.roles.contains(request.name) else { continue }
            user.roles.removeAll { $0 == request.name }
            mvcc.set(user: name, user)
        }
        auth.update(&mvcc) { $0.roles -= 1 }
        precondition(request.name != AuthStore.root, "the role 'root' is never written down")
        precondition(mvcc.role(request.name) == nil, "who was deleted is gone")
        if answer { answerTo(roles: ()).encode(into: &effects.bytes) }
    }

    mutating func grantPermission(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try RoleGrantRequest(request: body)
        var record = try changeable(role: request.name)
        let permission = try AuthStore.checked(request.permission)
        record.permissions.removeAll { $0.isOfSame(as: permission) }
        guard record.permissions.count < Limits.permissionsOfRole else {
            throw .invalid(
                "role '\(request.name)' has too many permissions: the limit is "
                    + "\(Limits.permissionsOfRole)")
        }
        let place =
            record.permissions.firstIndex { permission.precedes($0) } ?? record.permissions.count
        record.permissions.insert(permission, at: place)
        precondition(
            record.permissions.count <= Limits.permissionsOfRole, "permissions have their bound")
        precondition(record.permissions[place] == permission, "the permission has its place")
        change(request.name, record, answer)
    }

    mutating func revokePermission(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        auth.checkInvariants()
        checkApplyingInvariants()
        let request = try RoleRevokeRequest(request: body)
        var record = try changeable(role: request.name)
        let permission = try AuthStore.checked(request.permission)
        guard record.permissions.contains(where: { $0.isOfSame(as: permission) }) else {
            throw .invalid(
                "role '\(request.name)' has no permission that matches exactly; list its "
                    + "permissions with 'martlet role get \(request.name)'")
        }
        record.permissions.removeAll { $0.isOfSame(as: permission) }
        precondition(
            record.permissions.count < Limits.permissionsOfRole, "there is room for another")
        change(request.name, record, answer)
    }

    private mutating func change(_ name: String, _ record: RoleRecord, _ answer: Bool) {
        precondition(
            record.permissions.count <= Limits.permissionsOfRole, "permissions have their bound")
        precondition(name != AuthStore.root, "the role 'root' is never written down")
        if mvcc.role(name) != record {
            mvcc.set(role: name, record)
            auth.update(&mvcc)
        }
        precondition(mvcc.role(name) == record, "the record was stored")
        if answer { answerRole(name, record) }
        auth.checkInvariants()
    }

    private func changeable(role name: String) throws(RequestError) -> RoleRecord {
        guard name != AuthStore.root else {
            throw .invalid("the role 'root' grants all permissions and cannot be changed")
        }
        return try existing(role: name)
    }

    func existing(role name: String) throws(RequestError) -> RoleRecord {
        guard let record = mvcc.role(name) else {
            throw RequestError(.roleNotFound, "role '\(name)' not found")
        }
        precondition(
            record.permissions.count <= Limits.permissionsOfRole, "permissions have their bound")
        return record
    }

    // MARK: Answers

    func answerTo(role name: String, _ record: RoleRecord) -> RoleResponse {
        RoleResponse(header: header, name: name, permissions: record.permissions)
    }

    func answerTo(roles: Void) -> RoleListResponse {
        let names = (mvcc.names(under: .role) + [AuthStore.root]).sorted(by: AuthStore.precedes)
        precondition(names.count == Int(auth.record.roles) + 1, "every role is counted")
        return RoleListResponse(header: header, names: names)
    }

    private mutating func answerRole(_ name: String, _ record: RoleRecord) {
        answerTo(role: name, record).encode(into: &effects.bytes)
    }
}

extension AuthStore {
    /// Validates a permission and clears the fields that do not apply to it.
    static func checked(_ permission: Permission?) throws(RequestError) -> Permission {
        guard let permission else { throw .invalid("the request does not specify a permission") }
        switch permission.space {
        case .keys, .treePaths:
            if case .unrecognized(let mode) = permission.mode {
                throw .invalid("unknown permission mode \(mode)")
            }
            _ = try KeyRange(permission.key, permission.rangeEnd)
            return Permission(
                space: permission.space, mode: permission.mode, key: permission.key,
                rangeEnd: permission.rangeEnd)
        case .cluster:
            switch permission.right {
            case .inspect, .members, .upkeep, .backups:
                return Permission(space: .cluster, right: permission.right)
            case .noRight, .unrecognized:
                throw .invalid("unknown cluster permission \(permission.right.rawValue)")
            }
        case .unrecognized(let space): throw .invalid("unknown permission scope \(space)")
        }
    }
}

extension Permission {
    /// All but the mode.
    fileprivate func isOfSame(as other: Permission) -> Bool {
        space == other.space && right == other.right && key == other.key
            && rangeEnd == other.rangeEnd
    }

    fileprivate func precedes(_ other: Permission) -> Bool {
        if space != other.space { return space.rawValue < other.space.rawValue }
        if right != other.right { return right.rawValue < other.right.rawValue }
        let order = key.span.compared(to: other.key.span)
        return order == 0 ? rangeEnd.span.compared(to: other.rangeEnd.span) < 0 : order < 0
    }
}
