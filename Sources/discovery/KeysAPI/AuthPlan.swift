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

    /// - Parameter path: without the query, unescaped.
    package init(_ request: KeysRequest, path: String) {
        let parts = path.dropFirst(AuthPlan.prefix.count).split(separator: "/").map(String.init)
        let name = parts.count == 2 ? parts[1] : nil
        do throws(Fault) {
            switch (parts.first, name, request.method) {
            case ("enable", nil, "GET"): self = .status
            case ("enable", nil, "PUT"): self = .enable(true)
            case ("enable", nil, "DELETE"): self = .enable(false)
            case ("users", nil, "GET"): self = .users
            case ("users", let name?, "GET"): self = .user(name)
            case ("users", let name?, "PUT"):
                self = .changeUser(try UserChange(name, try AuthPlan.json(request)))
            case ("users", let name?, "DELETE"): self = .deleteUser(name)
            case ("roles", nil, "GET"): self = .roles
            case ("roles", let name?, "GET"): self = .role(name)
            case ("roles", let name?, "PUT"):
                self = .changeRole(try RoleChange(name, try AuthPlan.json(request)))
            case ("roles", let name?, "DELETE"): self = .deleteRole(name)
            case ("users", nil, _), ("roles", nil, _):
                self = .answer(Route.refuse(allowing: ["GET"]))
            case ("enable", _, _), ("users", _, _), ("roles", _, _):
                self = .answer(Route.refuse(allowing: ["GET", "PUT", "DELETE"]))
            default: self = .answer(.plain(404, "404 page not found"))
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

/// A user as it shall be.
package struct UserChange: Equatable, Sendable {
    package var name: String
    package var password: String
    /// Roles of one who is new.
    package var roles: [String]
    package var grant: [String]
    package var revoke: [String]

    init(_ name: String, _ json: JSON) throws(AuthPlan.Fault) {
        guard json["user"]?.text ?? name == name else {
            throw AuthPlan.Fault(
                status: 400, words: "User JSON name does not match the name in the URL")
        }
        self.name = name
        password = json["password"]?.text ?? ""
        roles = UserChange.names(json["roles"])
        grant = UserChange.names(json["grant"])
        revoke = UserChange.names(json["revoke"])
    }

    private static func names(_ json: JSON?) -> [String] { json?.items?.compactMap(\.text) ?? [] }

    /// Why one who has these roles cannot be changed like this.
    package func conflict(_ present: [String]) -> KeysAnswer? {
        if let role = grant.first(where: present.contains) {
            return KeysAnswer(
                message: "auth: Granting duplicate role \(role) for user \(name)", 409)
        }
        if let role = revoke.first(where: { !present.contains($0) }) {
            return KeysAnswer(
                message: "auth: Revoking ungranted role \(role) for user \(name)", 409)
        }
        return nil
    }
}

/// A role as it shall be.
package struct RoleChange: Equatable, Sendable {
    package var name: String
    /// What one that is new permits.
    var permissions: Patterns
    var grant: Patterns
    var revoke: Patterns

    init(_ name: String, _ json: JSON) throws(AuthPlan.Fault) {
        guard json["role"]?.text ?? name == name else {
            throw AuthPlan.Fault(
                status: 400, words: "Role JSON name does not match the name in the URL")
        }
        self.name = name
        permissions = Patterns(json["permissions"])
        grant = Patterns(json["grant"])
        revoke = Patterns(json["revoke"])
    }

    /// One call each, in this order.
    package enum Step: Equatable, Sendable {
        case grant(Permission)
        case revoke(Permission)
    }

    /// - Parameter present: what the role permits, or nil when there is none yet.
    package func steps(from present: [Permission]?) -> Result<[Step], Refusal> {
        guard let present else { return .success(permissions.permissions.map(Step.grant)) }
        let old = Patterns(present)
        if let word = grant.read.first(where: old.read.contains) {
            return refuse("Granting duplicate read permission \(word)")
        }
        if let word = grant.write.first(where: old.write.contains) {
            return refuse("Granting duplicate write permission \(word)")
        }
        if let word = revoke.read.first(where: { !old.read.contains($0) }) {
            return refuse("Revoking ungranted read permission \(word)")
        }
        if let word = revoke.write.first(where: { !old.write.contains($0) }) {
            return refuse("Revoking ungranted write permission \(word)")
        }
        var new = old
        new.read = old.read.filter { !revoke.read.contains($0) } + grant.read
        new.write = old.write.filter { !revoke.write.contains($0) } + grant.write
        let wanted = new.permissions
        let gone = old.permissions.filter { old in
            !wanted.contains { $0.key == old.key && $0.rangeEnd == old.rangeEnd }
        }
        return .success(
            gone.map(Step.revoke)
                + wanted.filter { !old.permissions.contains($0) }.map(Step.grant))
    }

    package struct Refusal: Error, Equatable, Sendable { package var answer: KeysAnswer }

    private func refuse(_ why: String) -> Result<[Step], Refusal> {
        .failure(Refusal(answer: KeysAnswer(message: "auth: \(why)", 409)))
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

    init(_ json: JSON?) {
        read = json?["kv"]?["read"]?.items?.compactMap(\.text) ?? []
        write = json?["kv"]?["write"]?.items?.compactMap(\.text) ?? []
    }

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
        var names: [String] = []
        for name in read + write where !names.contains(name) { names.append(name) }
        return names.map { name in
            var permission = Permission(space: .treePaths)
            permission.mode =
                read.contains(name) ? write.contains(name) ? .readWrite : .read : .write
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

    /// A user after a change, with the names of its roles alone.
    package init(changed user: UserResponse, isNew: Bool) {
        var json = GoJSON()
        json.object {
            $0.field("user", text: Array(user.name.utf8))
            $0.field("roles") {
                guard !isNew || !user.roles.isEmpty else { return $0.null() }
                $0.array { for role in user.roles { $0.item { $0.text(Array(role.utf8)) } } }
            }
        }
        self.init(isNew ? 201 : 200, [KeysAnswer.json], json.line)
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
        case .userNotFound: self.init(message: "auth: User \(name) does not exist.", 404)
        case .roleNotFound: self.init(message: "auth: Role \(name) does not exist.", 404)
        case .notPermitted, .unauthenticated: self.init(message: "Insufficient credentials", 401)
        case .invalidArgument: self.init(message: "auth: \(error.message)", 400)
        default: self.init(message: error.message, 500)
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
