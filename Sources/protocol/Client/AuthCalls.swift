package import Wire

/// Users, roles, quotas. Each `then` is called once, in a later turn.
extension Client {
    /// Turns access control on or off.
    @discardableResult
    package func enableAccess(
        _ isOn: Bool, _ policy: CallPolicy = .init(), then: @escaping Then<AuthStatusResponse>
    ) -> RetriedCall {
        if isOn {
            return call(.authEnable, .repeatable, AuthEnableRequest(), policy, then)
        }
        return call(.authDisable, .repeatable, AuthDisableRequest(), policy, then)
    }

    @discardableResult
    package func accessStatus(
        _ policy: CallPolicy = .init(), then: @escaping Then<AuthStatusResponse>
    ) -> RetriedCall {
        read(.authStatus, AuthStatusRequest(), policy, then)
    }

    // MARK: Users

    @discardableResult
    package func addUser(
        _ request: UserAddRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<UserResponse>
    ) -> RetriedCall {
        write(.userAdd, request, policy, then)
    }

    @discardableResult
    package func user(
        _ request: UserGetRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<UserResponse>
    ) -> RetriedCall {
        read(.userGet, request, policy, then)
    }

    @discardableResult
    package func users(
        _ policy: CallPolicy = .init(), then: @escaping Then<UserListResponse>
    ) -> RetriedCall {
        read(.userList, UserListRequest(), policy, then)
    }

    @discardableResult
    package func deleteUser(
        _ request: UserDeleteRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<UserListResponse>
    ) -> RetriedCall {
        write(.userDelete, request, policy, then)
    }

    @discardableResult
    package func setPassword(
        _ request: UserPasswordRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<UserResponse>
    ) -> RetriedCall {
        write(.userPassword, request, policy, then)
    }

    @discardableResult
    package func grantRole(
        _ request: UserGrantRoleRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<UserResponse>
    ) -> RetriedCall {
        call(.userGrantRole, .repeatable, request, policy, then)
    }

    @discardableResult
    package func revokeRole(
        _ request: UserRevokeRoleRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<UserResponse>
    ) -> RetriedCall {
        call(.userRevokeRole, .repeatable, request, policy, then)
    }

    // MARK: Roles

    @discardableResult
    package func addRole(
        _ request: RoleAddRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<RoleResponse>
    ) -> RetriedCall {
        write(.roleAdd, request, policy, then)
    }

    @discardableResult
    package func role(
        _ request: RoleGetRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<RoleResponse>
    ) -> RetriedCall {
        read(.roleGet, request, policy, then)
    }

    @discardableResult
    package func roles(
        _ policy: CallPolicy = .init(), then: @escaping Then<RoleListResponse>
    ) -> RetriedCall {
        read(.roleList, RoleListRequest(), policy, then)
    }

    @discardableResult
    package func deleteRole(
        _ request: RoleDeleteRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<RoleListResponse>
    ) -> RetriedCall {
        write(.roleDelete, request, policy, then)
    }

    @discardableResult
    package func grantPermission(
        _ request: RoleGrantRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<RoleResponse>
    ) -> RetriedCall {
        call(.roleGrant, .repeatable, request, policy, then)
    }

    @discardableResult
    package func revokePermission(
        _ request: RoleRevokeRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<RoleResponse>
    ) -> RetriedCall {
        write(.roleRevoke, request, policy, then)
    }

    // MARK: Quotas

    @discardableResult
    package func setQuota(
        _ request: QuotaSetRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<QuotaListResponse>
    ) -> RetriedCall {
        call(.quotaSet, .repeatable, request, policy, then)
    }

    @discardableResult
    package func quotas(
        _ policy: CallPolicy = .init(), then: @escaping Then<QuotaListResponse>
    ) -> RetriedCall {
        read(.quotaList, QuotaListRequest(), policy, then)
    }
}
