internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Join
internal import Plans
internal import TLS
internal import Wire

/// Makes the user, the role and the certificate of a project's deployer. Every step can be repeated.
struct DeployerCredential {
    let project: String
    let user: String
    let session: CommandContext

    static let defaultDays = 90
    /// A deployer must not fill the store.
    private static let quota = (bytes: Int64(64 << 20), keys: Int64(10_000))

    private var role: String { "deploy-\(project)" }

    /// The project is confined before anybody can write to it.
    func issue(from authority: CADirectory, days: Int?, isAgreed: Bool) throws(CommandError)
        -> CertifiedKey
    {
        guard !user.contains(":"), user != "root" else {
            throw .usage("invalid --name '\(user)': a deployer cannot be root or a machine")
        }
        let key = try authority.sign(
            .client(user), days: days, orElse: Self.defaultDays, from: Validity.now)
        let existing = try requireOwnUser()
        let confinement = ProjectConfinement(of: project, session)
        if try confinement.settled() == nil {
            let record = try confinement.change(ConfinementRequest(), isAgreed: isAgreed)
            session.terminal.printError(record.text(of: project))
        }
        try addRole()
        try addUser(exists: existing)
        return key
    }

    /// Returns whether the user exists. With another role, the credential would be for more than the project.
    private func requireOwnUser() throws(CommandError) -> Bool {
        let what = "add user '\(user)'"
        let status: AuthStatusResponse = try session.call(what) {
            $0.accessStatus(session.retryPolicy, then: $1)
        }
        guard status.enabled else {
            throw .failed(
                "access control is off, so every user is root. Try 'martlet store auth enable'")
        }
        let users: UserListResponse = try session.call(what) {
            $0.users(session.retryPolicy, then: $1)
        }
        guard users.names.contains(user) else { return false }
        let answer: UserResponse = try session.call(what) {
            $0.user(UserGetRequest(name: user), session.retryPolicy, then: $1)
        }
        if let other = answer.roles.first(where: { $0 != role }) {
            throw .failed("user '\(user)' also has the role '\(other)'. Choose another with --name")
        }
        return true
    }

    private func addRole() throws(CommandError) {
        let what = "add role '\(role)'"
        let roles: RoleListResponse = try session.call(what) {
            $0.roles(session.retryPolicy, then: $1)
        }
        if !roles.names.contains(role) {
            let _: RoleResponse = try session.call(what) {
                $0.addRole(RoleAddRequest(name: role), session.retryPolicy, then: $1)
            }
        }
        let own = ProjectRole.permissions(of: project)
        let all = try session.grant(own, to: role).permissions
        guard !all.allSatisfy({ granted in own.contains { $0.key == granted.key } }) else { return }
        session.note(
            "warning: role '\(role)' has more than the project. See 'martlet role get \(role)'. "
                + "To reset it, run 'martlet role delete \(role)' and then this command")
    }

    private func addUser(exists: Bool) throws(CommandError) {
        let what = "add user '\(user)'"
        if !exists {
            let _: UserResponse = try session.call(what) {
                $0.addUser(
                    UserAddRequest(name: user, noPassword: true), session.retryPolicy, then: $1)
            }
            let quota = Quota(user: user, bytes: Self.quota.bytes, keys: Self.quota.keys)
            let _: QuotaListResponse = try session.call(what) {
                $0.setQuota(QuotaSetRequest(quota: quota), session.retryPolicy, then: $1)
            }
        }
        let _: UserResponse = try session.call(what) {
            $0.grantRole(
                UserGrantRoleRequest(name: user, role: role), session.retryPolicy, then: $1)
        }
    }
}
