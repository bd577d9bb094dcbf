internal import Base

/// The group memberships and passwords that provisioning has given, so that it takes back those and
/// no others. It holds password hashes.
package struct Grants: Equatable, Sendable {
    private struct Password: Equatable, Sendable {
        /// The hashes that are ours; more than one only during a run.
        var hashes: [String]
        var original: String
    }

    /// The hash of an account that provisioning has created without a password.
    static let noPassword = "*"

    /// Both by the name of the user.
    private var groups: [String: Set<String>] = [:]
    private var passwords: [String: Password] = [:]

    package init() {}

    /// For a machine whose release kept no record; `users` are those of the cloud-config in force.
    ///
    /// A password is ours if it is the one in the text. Memberships are ours only for an account that
    /// looks as provisioning creates it, because the image or an administrator may have given others.
    package init(presumedFrom users: [CloudConfig.User], _ accounts: Accounts) {
        for user in users {
            guard let hash = accounts.passwordHashes[user.name] else { continue }
            if hash == user.passwordHash {
                passwords[user.name] = Password(hashes: [hash], original: Grants.noPassword)
            }
            guard !["root", "core"].contains(user.name), !user.groups.isEmpty,
                hash == user.passwordHash ?? Grants.noPassword
            else { continue }
            groups[user.name] = Set(user.groups)
        }
    }

    /// Records what `AccountChange.needed` is about to give.
    package mutating func willGive(to users: [CloudConfig.User], _ accounts: Accounts) {
        for user in users {
            for group in user.groups where !accounts.lists(user.name, in: group) {
                groups[user.name, default: []].insert(group)
            }
            let present = accounts.passwordHashes[user.name] ?? Grants.noPassword
            guard let hash = user.passwordHash, hash != present else { continue }
            let ours = passwords[user.name].flatMap { $0.hashes.contains(present) ? $0 : nil }
            passwords[user.name] = Password(
                hashes: ours == nil ? [hash] : [present, hash], original: ours?.original ?? present)
        }
    }

    /// Takes back what `users` no longer have. A password that somebody has changed stays.
    package func withdrawals(keeping users: [CloudConfig.User], _ accounts: Accounts)
        -> [AccountChange]
    {
        var changes: [AccountChange] = []
        for (name, given) in groups.sorted(by: { $0.key < $1.key }) {
            let dropped = given.subtracting(users.groups(of: name)).filter {
                accounts.lists(name, in: $0)
            }
            guard !dropped.isEmpty, accounts.users[name] != nil else { continue }
            let list = dropped.sorted().joined(separator: ",")
            changes.append(
                AccountChange(
                    program: "usermod", arguments: ["--remove", "--groups=\(list)", name],
                    summary: "remove \(name) from \(list)", line: 0))
        }
        for (name, password) in passwords.sorted(by: { $0.key < $1.key }) {
            guard users.passwordHash(of: name) == nil, let present = accounts.passwordHashes[name],
                password.hashes.contains(present), present != password.original
            else { continue }
            changes.append(
                AccountChange(
                    program: "chpasswd", arguments: ["--encrypted"],
                    input: "\(name):\(password.original)\n",
                    summary: "take back the password of \(name)", line: 0))
        }
        return changes
    }

    /// After all changes of accounts for `users`.
    package mutating func didApply(_ users: [CloudConfig.User]) {
        for (name, given) in groups {
            let kept = given.intersection(users.groups(of: name))
            groups[name] = kept.isEmpty ? nil : kept
        }
        for (name, password) in passwords {
            passwords[name] = users.passwordHash(of: name).map {
                Password(hashes: [$0], original: password.original)
            }
        }
    }
}

extension [CloudConfig.User] {
    fileprivate func groups(of name: String) -> [String] {
        filter { $0.name == name }.flatMap(\.groups)
    }

    fileprivate func passwordHash(of name: String) -> String? {
        filter { $0.name == name }.compactMap(\.passwordHash).last
    }
}

// MARK: - JSON

extension Grants {
    var json: JSON {
        let groups = groups.sorted { $0.key < $1.key }.map {
            JSON.Member($0, .array($1.sorted().map(JSON.string)))
        }
        let passwords = passwords.sorted { $0.key < $1.key }.map { name, password in
            JSON.Member(
                name,
                .object([
                    .init("hashes", .array(password.hashes.map(JSON.string))),
                    .init("original", .string(password.original)),
                ]))
        }
        return .object([.init("groups", .object(groups)), .init("passwords", .object(passwords))])
    }

    init(_ json: JSON) {
        for member in json["groups"]?.members ?? [] {
            groups[member.name] = Set(member.value.items?.compactMap(\.text) ?? [])
        }
        for member in json["passwords"]?.members ?? [] {
            passwords[member.name] = Password(
                hashes: member.value["hashes"]?.items?.compactMap(\.text) ?? [],
                original: member.value["original"]?.text ?? Grants.noPassword)
        }
    }
}
