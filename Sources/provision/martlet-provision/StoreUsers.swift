import Client
import Join
import Wire

/// Creates the store's users and roles. Every action can be repeated.
struct StoreUsers {
    let client: Client

    /// Registers the founder and the operator, then turns access control on.
    func enableAccessControl(founder: String) -> Action {
        let actions = [
            user(Join.root, roles: [Join.root]), member(founder), sharedRole(),
            storeCall { client.enableAccess(true, $0, then: $1) },
        ]
        return { inOrder(actions, $0) }
    }

    func member(_ machine: String) -> Action {
        user(MachineRole.member.user(machine), roles: [Join.root])
    }

    /// Adds what the role lacks, and keeps what an operator has added.
    func sharedRole() -> Action {
        { done in
            var held: [Permission] = []
            role(WorkerAccess.sharedRole, use: { held = $0 })({ failure in
                guard failure == nil else { return done(failure) }
                let missing = WorkerAccess.sharedPermissions.filter { wanted in
                    !held.contains {
                        ($0.space, $0.right, $0.key, $0.rangeEnd)
                            == (wanted.space, wanted.right, wanted.key, wanted.rangeEnd)
                    }
                }
                inOrder(missing.map { grant($0, to: WorkerAccess.sharedRole) }, done)
            })
        }
    }

    /// Creates the role if it is missing; `use` gets its permissions if it was there.
    func role(_ name: String, use: @escaping ([Permission]) -> Void) -> Action {
        { done in
            var exists = false
            let read = storeCall(tolerating: .roleNotFound) {
                client.role(RoleGetRequest(name: name), $0, then: $1)
            } use: {
                exists = true
                use($0.permissions)
            }
            let add = storeCall(tolerating: .roleExists) {
                client.addRole(RoleAddRequest(name: name), $0, then: $1)
            }
            inOrder([read, { exists ? $0(nil) : add($0) }], done)
        }
    }

    /// A user without a password, who has at least these roles.
    func user(_ name: String, roles: [String]) -> Action {
        { done in
            var held: [String]?
            let read = storeCall(tolerating: .userNotFound) {
                client.user(UserGetRequest(name: name), $0, then: $1)
            } use: {
                held = $0.roles
            }
            let add = storeCall(tolerating: .userExists) {
                client.addUser(UserAddRequest(name: name, noPassword: true), $0, then: $1)
            }
            let grants = roles.map { role -> Action in
                let grant = storeCall {
                    client.grantRole(UserGrantRoleRequest(name: name, role: role), $0, then: $1)
                }
                return { held?.contains(role) == true ? $0(nil) : grant($0) }
            }
            inOrder([read, { held == nil ? add($0) : $0(nil) }] + grants, done)
        }
    }

    /// Deletes a user and the role of the same name.
    func remove(_ name: String) -> [Action] {
        [
            storeCall(tolerating: .roleNotFound) {
                client.deleteRole(RoleDeleteRequest(name: name), $0, then: $1)
            },
            storeCall(tolerating: .userNotFound) {
                client.deleteUser(UserDeleteRequest(name: name), $0, then: $1)
            },
        ]
    }

    func grant(_ permission: Permission, to role: String) -> Action {
        storeCall {
            client.grantPermission(
                RoleGrantRequest(name: role, permission: permission), $0, then: $1)
        }
    }

    /// Another member may have been quicker, which the store reports as an invalid argument.
    func revoke(_ permission: Permission, from role: String) -> Action {
        storeCall(tolerating: .invalidArgument) {
            client.revokePermission(
                RoleRevokeRequest(name: role, permission: permission), $0, then: $1)
        }
    }
}
