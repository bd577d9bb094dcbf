package import Wire

/// Users, roles, quotas. Each `then` is called once, in a later turn.
extension Client {
    /// Turns access control on or off.
    @discardableResult
    package func enableAccess(
        _ isOn: Bool, _ policy: Patience = .init(), then: @escaping Then<AuthStatusResponse>
    ) -> Errand {
        if isOn {
            return call(.authEnable, .repeatable, AuthEnableRequest(), policy, then)
        }
        return call(.authDisable, .repeatable, AuthDisableRequest(), policy, then)
    }

    @discardableResult
    package func accessStatus(
        _ policy: Patience = .init(), then: @escaping Then<AuthStatusResponse>
    ) -> Errand {
        read(.authStatus, AuthStatusRequest(), policy, then)
    }

    // MARK: Users

    @discardableResult
    package func addUser(
        _ request: UserAddRequest, _ policy: Patience = .init(),
        then: @escaping Then<UserResponse>
    ) -> Errand {
        write(.userAdd, request, policy, then)
    }

    @discardableResult
    package func user(
        _ request: UserGetRequest, _ policy: Patience = .init(),
        then: @escaping Then<UserResponse>
    ) -> Errand {
        read(.userGet, request, policy, then)
    }

    @discardableResult
    package func users(
        _ policy: Patience = .init(), then: @escaping Then<UserListResponse>
    ) -> Errand {
        read(.userList, UserListRequest(), policy, then)
    }

    @discardableResult
    package func deleteUser(
        _ request: UserDeleteRequest, _ policy: Patience = .init(),
        then: @escaping Then<UserListResponse>
    ) -> Errand {
        write(.userDelete, request, policy, then)
    }

    @discardableResult
    package func setPassword(
        _ request: UserPasswordRequest, _ policy: Patience = .init(),
        then: @escaping Then<UserResponse>
    ) -> Errand {
        write(.userPassword, request, policy, then)
    }

    @discardableResult
    package func grantRole(
        _ request: UserGrantRoleRequest, _ policy: Patience = .init(),
        then: @escaping Then<UserResponse>
    ) -> Errand {
        call(.userGrantRole, .repeatable, request, policy, then)
    }

    @discardableResult
    package func revokeRole(
        _ request: UserRevokeRoleRequest, _ policy: Patience = .init(),
        then: @escaping Then<UserResponse>
    ) -> Errand {
        call(.userRevokeRole, .repeatable, request, policy, then)
    }

    // MARK: Roles

    @discardableResult
    package func addRole(
        _ request: RoleAddRequest, _ policy: Patience = .init(),
        then: @escaping Then<RoleResponse>
    ) -> Errand {
        write(.roleAdd, request, policy, then)
    }

    @discardableResult
    package func role(
        _ request: RoleGetRequest, _ policy: Patience = .init(),
        then: @escaping Then<RoleResponse>
    ) -> Errand {
        read(.roleGet, request, policy, then)
    }

    @discardableResult
    package func roles(
        _ policy: Patience = .init(), then: @escaping Then<RoleListResponse>
    ) -> Errand {
        read(.roleList, RoleListRequest(), policy, then)
    }

    @discardableResult
    package func deleteRole(
        _ request: RoleDeleteRequest, _ policy: Patience = .init(),
        then: @escaping Then<RoleListResponse>
    ) -> Errand {
        write(.roleDelete, request, policy, then)
    }

    @discardableResult
    package func grantPermission(
        _ request: RoleGrantRequest, _ policy: Patience = .init(),
        then: @escaping Then<RoleResponse>
    ) -> Errand {
        call(.roleGrant, .repeatable, request, policy, then)
    }

    @discardableResult
    package func revokePermission(
        _ request: RoleRevokeRequest, _ policy: Patience = .init(),
        then: @escaping Then<RoleResponse>
    ) -> Errand {
        write(.roleRevoke, request, policy, then)
    }

    // MARK: Quotas

    @discardableResult
    package func setQuota(
        _ request: QuotaSetRequest, _ policy: Patience = .init(),
        then: @escaping Then<QuotaListResponse>
    ) -> Errand {
        call(.quotaSet, .repeatable, request, policy, then)
    }

    @discardableResult
    package func quotas(
        _ policy: Patience = .init(), then: @escaping Then<QuotaListResponse>
    ) -> Errand {
        read(.quotaList, QuotaListRequest(), policy, then)
    }
}
