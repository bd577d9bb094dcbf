/// One call of a shadow tool. Users and groups are never removed.
package struct AccountChange: Equatable, Sendable {
    package var program: String
    package var arguments: [String]
    /// Standard input. A password's hash is never an argument, which every user could see.
    package var input: String?
    /// As `plan` and `apply` print it.
    package var summary: String
    package var line: Int

    /// What is missing, in order. Without `createsHomes` the plan makes the home directories.
    package static func needed(
        for users: [CloudConfig.User], _ accounts: Accounts, createsHomes: Bool
    ) -> [AccountChange] {
        var changes: [AccountChange] = []
        var groups = Set(accounts.groups.keys)
        for user in users {
            func add(
                _ summary: String, _ program: String, _ arguments: [String], input: String? = nil
            ) {
                changes.append(
                    AccountChange(
                        program: program, arguments: arguments, input: input, summary: summary,
                        line: user.line))
            }
            let isNew = accounts.users[user.name] == nil
            let wantsOwnGroup =
                user.primaryGroup == nil && !user.options.contains("--no-user-group")
            let primary = isNew ? user.primaryGroup ?? (wantsOwnGroup ? user.name : nil) : nil
            for group in [primary].compactMap({ $0 }) + user.groups
            where groups.insert(group).inserted {
                let isSystem = group == primary && user.options.contains("--system")
                add("create group \(group)", "groupadd", (isSystem ? ["--system"] : []) + [group])
            }
            if isNew {
                add(
                    "create user \(user.name)", "useradd",
                    creation(user, primary, createsHomes) + [user.name])
            }
            let missing = user.groups.filter { !accounts.lists(user.name, in: $0) }
            if !missing.isEmpty {
                let list = missing.joined(separator: ",")
                add(
                    "add \(user.name) to \(list)", "usermod",
                    ["--append", "--groups=\(list)", user.name])
            }
            if let hash = user.passwordHash, hash != accounts.passwordHashes[user.name] {
                add(
                    "set the password of \(user.name)", "chpasswd", ["--encrypted"],
                    input: "\(user.name):\(hash)\n")
            }
        }
        return changes
    }

    private static func creation(_ user: CloudConfig.User, _ group: String?, _ createsHomes: Bool)
        -> [String]
    {
        let hasShell = user.options.contains { $0.hasPrefix("--shell=") || $0 == "--system" }
        return user.options + (hasShell ? [] : ["--shell=/bin/bash"])
            + (group.map { ["--gid=\($0)"] } ?? [])
            + [
                "--password=\(Grants.noPassword)",
                "--home-dir=\(user.home ?? "/home/\(user.name)")",
            ]
            + [createsHomes && user.createsHome ? "--create-home" : "--no-create-home"]
    }
}
