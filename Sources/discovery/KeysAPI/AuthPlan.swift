internal import Base
package import Wire

/// A parsed request to `/v2/auth`. etcd's users, roles and key patterns map to the store's users,
/// roles and permissions on tree paths.
package enum AuthPlan: Equatable, Sendable {
    /// No store call is needed.
    case answer(KeysAnswer)
    case status
    case enable(Bool)
    case users
    case user(String)
    case changeUser(UserChange)
    case deleteUser(String)
    case roles
    case role(String)
    case changeRole(RoleChange)
    case deleteRole(String)

    package static let prefix = "/v2/auth/"

    /// What a path below `prefix` names.
    package enum Resource: Equatable, Sendable {
        case enable, users, roles
        case user(String)
        case role(String)
    }

    /// - Parameter request: one whose method `Route` has accepted.
    package init(_ request: KeysRequest, _ resource: Resource) {
        do throws(Fault) {
            self =
                switch (resource, request.method) {
                case (.enable, "GET"): .status
                case (.enable, let method): .enable(method == "PUT")
                case (.users, _): .users
                case (.user(let name), "GET"): .user(name)
                case (.user(let name), "PUT"):
                    .changeUser(try UserChange(name, try AuthPlan.json(request)))
                case (.user(let name), _): .deleteUser(name)
                case (.roles, _): .roles
                case (.role(let name), "GET"): .role(name)
                case (.role("root"), _):
                    .answer(KeysAnswer(auth: "Cannot modify role root: is root role.", 403))
                case (.role(let name), "PUT"):
                    .changeRole(try RoleChange(name, try AuthPlan.json(request)))
                case (.role(let name), _): .deleteRole(name)
                }
        } catch {
            self = .answer(KeysAnswer(message: error.words, error.status))
        }
    }

    struct Fault: Error {
        var status: Int
        var words: String
        static let unreadable = Fault(status: 400, words: "Invalid JSON in request body.")
    }

    private static func json(_ request: KeysRequest) throws(Fault) -> JSON {
        guard let json = try? JSON(parsing: request.body), case .object = json else {
            throw .unreadable
        }
        return json
    }
}

extension JSON? {
    /// The string; empty if the field is absent.
    fileprivate func string() throws(AuthPlan.Fault) -> String {
        guard let self, self != .null else { return "" }
        guard let text = self.text else { throw .unreadable }
        return text
    }

    /// The array of strings; empty if the field is absent.
    fileprivate func strings() throws(AuthPlan.Fault) -> [String] {
        guard let self, self != .null else { return [] }
        guard let items = self.items else { throw .unreadable }
        guard items.count <= Limits.authList else {
            throw AuthPlan.Fault(
                status: 400, words: "A list has more than \(Limits.authList) entries.")
        }
        return try items.map { item throws(AuthPlan.Fault) in try JSON?.some(item).string() }
    }
}

/// A request to create or change a user.
package struct UserChange: Equatable, Sendable {
    package var name: String
    package var password: String
    /// The roles of a new user.
    package var roles: [String]
    package var grant: [String]
    package var revoke: [String]

    init(_ name: String, _ json: JSON) throws(AuthPlan.Fault) {
        self.name = try json["user"].string()
        password = try json["password"].string()
        roles = try json["roles"].strings()
        grant = try json["grant"].strings()
        revoke = try json["revoke"].strings()
        guard self.name == name else {
            throw AuthPlan.Fault(
                status: 400, words: "User JSON name does not match the name in the URL")
        }
        guard roles.isEmpty || !changesRoles else {
            throw AuthPlan.Fault(
                status: 400, words: "User JSON contains both roles and grant/revoke")
        }
    }

    private var changesRoles: Bool { !grant.isEmpty || !revoke.isEmpty }

    /// The roles to grant. The user root is always created with the role root.
    package func rolesToGrant(isNew: Bool) -> [String] {
        isNew ? roles + (name == "root" ? ["root"] : []) : grant
    }

    /// Why the request cannot be carried out.
    /// - Parameters:
    ///   - present: the user's roles; nil if the user does not exist.
    ///   - known: all roles.
    package func refusal(present: [String]?, known: [String]) -> KeysAnswer? {
        let refusal = if let present { refusalToUpdate(present) } else { refusalToCreate }
        let unknown = (roles + grant).first { !known.contains($0) }
        return refusal ?? unknown.map { KeysAnswer(missing: "Role", $0) }
    }

    private var refusalToCreate: KeysAnswer? {
        if changesRoles { return KeysAnswer(missing: "User", name) }
        guard password.isEmpty else { return nil }
        return KeysAnswer(auth: "Cannot create user \(name) with an empty password", 400)
    }

    private func refusalToUpdate(_ present: [String]) -> KeysAnswer? {
        if !roles.isEmpty { return KeysAnswer(auth: "User \(name) already exists.", 409) }
        if let role = grant.first(where: present.contains) {
            return KeysAnswer(auth: "Granting duplicate role \(role) for user \(name)", 409)
        }
        if let role = revoke.first(where: { !present.contains($0) }) {
            return KeysAnswer(auth: "Revoking ungranted role \(role) for user \(name)", 409)
        }
        guard password.isEmpty, !changesRoles else { return nil }
        return KeysAnswer(
            auth: "User not updated. Use grant/revoke/password to update the user.", 400)
    }
}

/// A request to create or change a role.
package struct RoleChange: Equatable, Sendable {
    /// The permission of the role `guest` when etcd creates it.
    package static let guestPermission = Patterns.everything.permissions[0]

    package var name: String
    /// The permissions of a new role.
    var permissions: Patterns
    var grant: Patterns
    var revoke: Patterns

    init(_ name: String, _ json: JSON) throws(AuthPlan.Fault) {
        self.name = try json["role"].string()
        permissions = try Patterns(json["permissions"])
        grant = try Patterns(json["grant"])
        revoke = try Patterns(json["revoke"])
        guard self.name == name else {
            throw AuthPlan.Fault(
                status: 400, words: "Role JSON name does not match the name in the URL")
        }
        guard permissions.isEmpty || !isUpdate else {
            throw AuthPlan.Fault(
                status: 400, words: "Role JSON contains both permissions and grant/revoke")
        }
    }

    private var isUpdate: Bool { !grant.isEmpty || !revoke.isEmpty }

    /// One call to the store.
    package enum Step: Equatable, Sendable {
        case add
        case grant(Permission)
        case revoke(Permission)
    }

    package struct Refusal: Error, Equatable, Sendable { package var answer: KeysAnswer }

    /// - Parameter present: the role's permissions; nil if the role does not exist.
    package func steps(from present: [Permission]?) -> Result<[Step], Refusal> {
        switch (present, isUpdate) {
        case (nil, false): .success([.add] + permissions.permissions.map(Step.grant))
        case (nil, true): .failure(Refusal(answer: KeysAnswer(missing: "Role", name)))
        case (_?, false): refuse("Role \(name) already exists.", 409)
        case (let present?, true): steps(updating: Patterns(present))
        }
    }

    private func steps(updating old: Patterns) -> Result<[Step], Refusal> {
        if let pattern = grant.read.first(where: old.read.contains) {
            return refuse("Granting duplicate read permission \(pattern)", 409)
        }
        if let pattern = grant.write.first(where: old.write.contains) {
            return refuse("Granting duplicate write permission \(pattern)", 409)
        }
        let new = Patterns(
            read: (old.read + grant.read).filter { !revoke.read.contains($0) },
            write: (old.write + grant.write).filter { !revoke.write.contains($0) })
        guard new != old else {
            return refuse("Role not updated. Use grant/revoke to update the role.", 400)
        }
        let (had, wanted) = (old.permissions, new.permissions)
        let gone = had.filter { old in
            !wanted.contains { $0.key == old.key && $0.rangeEnd == old.rangeEnd }
        }
        return .success(gone.map(Step.revoke) + wanted.filter { !had.contains($0) }.map(Step.grant))
    }

    private func refuse(_ why: String, _ status: Int) -> Result<[Step], Refusal> {
        .failure(Refusal(answer: KeysAnswer(auth: why, status)))
    }
}

/// Paths as etcd's roles name them: `/a` is one, `/a*` are all that begin so.
struct Patterns: Equatable, Sendable {
    var read: [String] = []
    var write: [String] = []

    static let everything = Patterns(read: ["/*"], write: ["/*"])

    init(read: [String], write: [String]) {
        self.read = read
        self.write = write
    }

    init(_ json: JSON?) throws(AuthPlan.Fault) {
        // All paths start with a slash, and the store has no range with an empty start.
        let rooted = { (pattern: String) in pattern == "*" ? "/*" : pattern }
        read = try (json?["kv"]?["read"]).strings().map(rooted)
        write = try (json?["kv"]?["write"]).strings().map(rooted)
        guard !(read + write).contains("") else {
            throw AuthPlan.Fault(status: 400, words: "A permission has an empty path.")
        }
    }

    var isEmpty: Bool { read.isEmpty && write.isEmpty }

    init(_ permissions: [Permission]) {
        for permission in permissions where permission.space == .treePaths {
            let name = Patterns.name(permission)
            if permission.mode != .write { read.append(name) }
            if permission.mode != .read { write.append(name) }
        }
    }

    private static func name(_ permission: Permission) -> String {
        String(decoding: permission.key, as: UTF8.self) + (permission.rangeEnd.isEmpty ? "" : "*")
    }

    var permissions: [Permission] {
        var seen: Set<String> = []
        let (readable, writable) = (Set(read), Set(write))
        return (read + write).filter { seen.insert($0).inserted }.map { name in
            var permission = Permission(space: .treePaths)
            permission.mode =
                readable.contains(name) ? writable.contains(name) ? .readWrite : .read : .write
            permission.key = Array(name.utf8)
            if permission.key.last == UInt8(ascii: "*") {
                permission.key.removeLast()
                permission.rangeEnd = SystemKeys.end(of: permission.key)
            }
            return permission
        }
    }
}

// MARK: Answers

extension KeysAnswer {
    package static let empty = KeysAnswer(200, [KeysAnswer.json])

    package init(auth message: String, _ status: Int) {
        self.init(message: "auth: \(message)", status)
    }

    init(missing kind: String, _ name: String) {
        self.init(auth: "\(kind) \(name) does not exist.", 404)
    }

    package init(isEnabled: Bool) {
        var json = GoJSON()
        json.object { $0.field("enabled", isEnabled) }
        self.init(200, [KeysAnswer.json], json.line)
    }

    package init(_ role: RoleResponse, isNew: Bool = false) {
        var json = GoJSON()
        json.role(role)
        self.init(isNew ? 201 : 200, [KeysAnswer.json], json.line)
    }

    package init(roles: [RoleResponse]) {
        var json = GoJSON()
        json.object {
            $0.field("roles") { $0.array { for role in roles { $0.item { $0.role(role) } } } }
        }
        self.init(200, [KeysAnswer.json], json.line)
    }

    /// A user after a change, with the names of its roles. etcd answers 201 only if the request
    /// that created the user named no roles.
    package init(_ user: UserResponse, after change: UserChange, isNew: Bool) {
        var json = GoJSON()
        json.object {
            $0.field("user", text: Array(user.name.utf8))
            $0.field("roles") {
                guard !isNew || !user.roles.isEmpty else { return $0.null() }
                $0.array { for role in user.roles { $0.item { $0.text(Array(role.utf8)) } } }
            }
        }
        self.init(isNew && change.roles.isEmpty ? 201 : 200, [KeysAnswer.json], json.line)
    }

    package init(_ user: UserResponse, roles: [RoleResponse]) {
        var json = GoJSON()
        json.user(user, roles)
        self.init(200, [KeysAnswer.json], json.line)
    }

    package init(users: [UserResponse], roles: [RoleResponse]) {
        var json = GoJSON()
        json.object {
            $0.field("users") {
                guard !users.isEmpty else { return $0.null() }
                $0.array { for user in users { $0.item { $0.user(user, roles) } } }
            }
        }
        self.init(200, [KeysAnswer.json], json.line)
    }

    /// Why users and roles are as they were.
    /// - Parameter name: whom it was about.
    package init(access error: WireError, _ name: String) {
        switch error.code {
        case .userNotFound: self.init(missing: "User", name)
        case .roleNotFound: self.init(missing: "Role", name)
        case .userExists: self.init(auth: "User \(name) already exists.", 409)
        case .roleExists: self.init(auth: "Role \(name) already exists.", 409)
        case .notPermitted, .unauthenticated: self = .insufficientCredentials
        case .invalidArgument, .keyTooLong: self.init(auth: error.message, 400)
        default: self.init(message: error.message, 500)
        }
    }

    /// The same for a deletion, for which etcd has other messages.
    package init(deletion error: WireError, _ name: String) {
        switch error.code {
        case .userNotFound: self.init(auth: "User \(name) does not exist", 404)
        case .roleNotFound: self.init(auth: "Role \(name) doesn't exist.", 404)
        case .invalidArgument where name == "root":
            self.init(auth: "Cannot delete root user while auth is enabled.", 403)
        default: self.init(access: error, name)
        }
    }
}

extension GoJSON {
    fileprivate mutating func role(_ role: RoleResponse) {
        let patterns = role.name == "root" ? Patterns.everything : Patterns(role.permissions)
        object {
            $0.field("role", text: Array(role.name.utf8))
            $0.field("permissions") {
                $0.object {
                    $0.field("kv") {
                        $0.object {
                            $0.field("read") { $0.texts(patterns.read) }
                            $0.field("write") { $0.texts(patterns.write) }
                        }
                    }
                }
            }
        }
    }

    fileprivate mutating func user(_ user: UserResponse, _ roles: [RoleResponse]) {
        object {
            $0.field("user", text: Array(user.name.utf8))
            let mine = roles.filter { user.roles.contains($0.name) }
            guard !mine.isEmpty else { return }
            $0.field("roles") { $0.array { for role in mine { $0.item { $0.role(role) } } } }
        }
    }

    private mutating func texts(_ texts: [String]) {
        array { for text in texts { $0.item { $0.text(Array(text.utf8)) } } }
    }
}
