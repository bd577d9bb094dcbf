/// The users and groups of a machine, from its passwd(5) and group(5) files.
package struct Accounts: Equatable, Sendable {
    package struct Owner: Equatable, Sendable {
        package var user: UInt32
        package var group: UInt32

        package static let root = Owner(user: 0, group: 0)

        package init(user: UInt32, group: UInt32) {
            self.user = user
            self.group = group
        }
    }

    struct User: Equatable, Sendable {
        var owner: Owner
        var home: String
    }

    private(set) var users: [String: User] = ["root": User(owner: .root, home: Paths.rootHome)]
    private(set) var groups: [String: UInt32] = ["root": 0]
    /// The users that each group lists.
    private(set) var members: [String: [String]] = [:]
    private(set) var passwordHashes: [String: String] = [:]
    /// False for a tree without a passwd file.
    package private(set) var isKnown = false

    package init(passwd: String = "", group: String = "", shadow: String = "") {
        isKnown = !passwd.isEmpty
        for fields in Accounts.records(passwd).reversed() where fields.count >= 6 {
            guard let user = UInt32(fields[2]), let group = UInt32(fields[3]) else { continue }
            users[fields[0]] = User(owner: Owner(user: user, group: group), home: fields[5])
            passwordHashes[fields[0]] = fields[1]
        }
        for fields in Accounts.records(group).reversed() where fields.count >= 3 {
            groups[fields[0]] = UInt32(fields[2])
            members[fields[0]] = fields.dropFirst(3).first?.split(separator: ",").map(String.init)
        }
        for fields in Accounts.records(shadow).reversed() where fields.count >= 2 {
            passwordHashes[fields[0]] = fields[1]
        }
    }

    /// With the users and groups that are still to be created, under a stand-in ID.
    package func adding(_ wanted: [CloudConfig.User]) -> Accounts {
        let unassigned: UInt32 = 65_534
        var accounts = self
        for user in wanted {
            let isNew = users[user.name] == nil
            let own = isNew ? [user.primaryGroup ?? user.name] : []
            for group in user.groups + own where groups[group] == nil {
                accounts.groups[group] = unassigned
            }
            guard isNew else { continue }
            accounts.users[user.name] = User(
                owner: Owner(user: unassigned, group: unassigned),
                home: user.home ?? "/home/\(user.name)")
        }
        return accounts
    }

    func lists(_ user: String, in group: String) -> Bool { members[group]?.contains(user) == true }

    private static func records(_ text: String) -> [[String]] {
        text.split(whereSeparator: \.isNewline).map {
            $0.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        }
    }

    /// The result of `chown TEXT` on a file of root; nil when a name is unknown.
    func owner(_ text: String) -> Owner? {
        let separator: Character = text.contains(":") || users[text] != nil ? ":" : "."
        let parts = text.split(separator: separator, maxSplits: 1, omittingEmptySubsequences: false)
            .map(String.init)
        let name = parts[0].isEmpty ? "root" : parts[0]
        guard let user = users[name]?.owner.user ?? UInt32(name), user != .max else { return nil }
        guard parts.count == 2 else { return Owner(user: user, group: 0) }
        let group =
            parts[1].isEmpty ? users[name]?.owner.group : groups[parts[1]] ?? UInt32(parts[1])
        return group.flatMap { $0 == .max ? nil : Owner(user: user, group: $0) }
    }

    /// The number of directories between a file and the nearest home above it; 0 if there is none.
    func depthInHome(of path: String) -> Int {
        let parents = Names.components(ofPath: path).dropLast()
        let homes = users.values.map { Names.components(ofPath: $0.home) }
        return homes.filter { !$0.isEmpty && parents.starts(with: $0) }
            .map { parents.count - $0.count }.min() ?? 0
    }

    /// Nil for an unknown user, and for one whose home is the root directory.
    package func home(of user: String) -> String? {
        let components = Names.components(ofPath: users[user]?.home ?? "")
        guard !components.isEmpty, components.allSatisfy(Names.isFileName) else { return nil }
        return "/" + components.joined(separator: "/")
    }
}
