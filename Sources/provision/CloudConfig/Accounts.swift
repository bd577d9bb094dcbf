/// The users and groups of a machine, from its passwd(5) and group(5) files.
package struct Accounts: Equatable, Sendable {
    package struct Owner: Equatable, Sendable {
        package var user: UInt32
        package var group: UInt32

        package static let root = Owner(user: 0, group: 0)
    }

    struct User: Equatable, Sendable {
        var owner: Owner
        var home: String
    }

    private(set) var users: [String: User] = ["root": User(owner: .root, home: "")]
    private var groups: [String: UInt32] = ["root": 0]

    package init(passwd: String = "", group: String = "") {
        for fields in Accounts.records(passwd).reversed() where fields.count >= 6 {
            guard let user = UInt32(fields[2]), let group = UInt32(fields[3]) else { continue }
            users[fields[0]] = User(owner: Owner(user: user, group: group), home: fields[5])
        }
        for fields in Accounts.records(group).reversed() where fields.count >= 3 {
            groups[fields[0]] = UInt32(fields[2])
        }
    }

    private static func records(_ text: String) -> [[String]] {
        text.split(whereSeparator: \.isNewline).map {
            $0.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        }
    }

    /// The result of `chown TEXT` on a file of root; nil when a name is unknown.
    func owner(_ text: String) -> Owner? {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        let name = parts[0].isEmpty ? "root" : parts[0]
        guard let user = users[name]?.owner.user ?? UInt32(name), user != .max else { return nil }
        guard parts.count == 2 else { return Owner(user: user, group: 0) }
        let group =
            parts[1].isEmpty ? users[name]?.owner.group : groups[parts[1]] ?? UInt32(parts[1])
        return group.flatMap { $0 == .max ? nil : Owner(user: user, group: $0) }
    }

    /// The `.ssh` directory of the user who gets `ssh_authorized_keys`.
    package var sshDirectory: String? {
        users[AuthorizedKeys.user].map {
            "/" + (Names.components(ofPath: $0.home) + [".ssh"]).joined(separator: "/")
        }
    }
}
