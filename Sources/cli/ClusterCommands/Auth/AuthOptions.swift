package import ArgumentParser
package import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Timeline
package import Wire

/// The options that specify a new password.
package struct NewPasswordOptions: ParsableArguments {
    @Flag(
        name: .customLong("no-password"),
        help: "Set no password; authenticate by certificate or Unix socket only.")
    package var none = false

    @Option(
        name: .customLong("new-password-file"),
        help: ArgumentHelp("Read the password from the first line of this file.", valueName: "file")
    )
    package var file: String?

    package init() {}

    /// Returns the password from the options or a prompt, or nil with `--no-password`.
    package func resolve(
        _ session: CommandContext, _ name: String, _ given: String?
    ) throws(CommandError) -> String? {
        guard [none, file != nil, given != nil].count(where: { $0 }) <= 1 else {
            throw .usage(
                "--no-password, --new-password-file and NAME:PASSWORD are mutually exclusive")
        }
        if none { return nil }
        if let given { return given }
        if let file { return try Password.line(of: file) }
        return try session.newPassword(of: name)
    }
}

/// The arguments that describe a permission to grant or revoke.
package struct PermissionOptions: ParsableArguments {
    package enum Mode: String, ExpressibleByArgument, CaseIterable, Sendable {
        case read, write, readwrite
    }

    package enum Right: String, ExpressibleByArgument, CaseIterable, Sendable {
        case inspect, members, maintenance, backups

        /// Also accepts `upkeep`, a hidden alias of `maintenance`.
        package init?(argument: String) {
            self.init(rawValue: argument == "upkeep" ? "maintenance" : argument)
        }
    }

    @Argument(help: "The type of access to the keys.")
    package var mode: Mode?

    @OptionGroup package var selection: KeySelectionOptions
    @OptionGroup package var notation: EncodingOptions

    @Flag(help: "Apply to paths of the v2 keys API instead of keys.")
    package var tree = false

    @Option(help: "A cluster-wide right, instead of a key range.")
    package var right: Right?

    @Option(
        help: ArgumentHelp(
            "Access to machines, instead of a key range: journal, exec or shell. "
                + "'exec=shop-' limits it to units whose names start with 'shop-'. "
                + "exec and shell can give root on the machines.",
            valueName: "kind[=prefix]"))
    package var machineAccess: String?

    @Flag(
        help: """
            Apply to what the dashboard shows instead of a key range: machines, units, services, \
            updates and events, but no secrets. Writing them gives root on the machines.
            """)
    package var clusterState = false

    /// A hidden alias of `--machine-access`.
    @Option(help: .hidden) package var call: String?

    package init() {}

    /// Returns one permission, or several for `--machine-access` and `--cluster-state`.
    package func permissions() throws(CommandError) -> [Permission] {
        let isAlone = mode == nil && selection.key == nil && !selection.all && !tree
        if clusterState { return try clusterStatePermissions() }
        if let call = machineAccess ?? call {
            guard isAlone, right == nil else {
                throw .usage("--machine-access cannot be combined with --right or a key range")
            }
            return try PermissionOptions.machinePermissions(call)
        }
        guard let right else { return [try range()] }
        guard isAlone else { throw .usage("--right cannot be combined with a key range") }
        return [Permission(space: .cluster, right: PermissionOptions.right(right))]
    }

    private func clusterStatePermissions() throws(CommandError) -> [Permission] {
        guard let mode, mode != .write, selection.key == nil, !selection.all, !tree, right == nil,
            machineAccess == nil
        else { throw .usage("--cluster-state takes only 'read' or 'readwrite'") }
        let shared =
            Timeline.clusterState + [SystemKeys.reboots, SystemKeys.volumes, SystemKeys.projects]
            + (mode == .read ? [] : [SystemKeys.tickets, SystemKeys.networkStatuses])
        let schedulers =
            ([.assignments, .nodes, .health, .network] + RecordKind.progress).map(\.prefix)
        return shared.map { Permission(prefix: $0, mode == .read ? .read : .readWrite) }
            + [
                SystemKeys.pushedImages, SystemKeys.imagePins, SystemKeys.history,
                SystemKeys.historyUnits, SystemKeys.confinements,
            ].map { Permission(prefix: $0, .read) }
            + schedulers.map { Permission(prefix: $0, .read) } + [
                Permission(space: .cluster, right: .inspect)
            ]
    }

    /// Returns the permission to write tickets of this kind, followed by those to list units and
    /// machines.
    private static func machinePermissions(_ text: String) throws(CommandError) -> [Permission] {
        let halves = text.split(separator: "=", maxSplits: 1).map(String.init)
        guard let kind = halves.first, ["journal", "exec", "shell"].contains(kind),
            halves.count == 1 || kind != "shell"
        else {
            throw .usage(
                "invalid --machine-access '\(text)': expected journal, exec, shell, "
                    + "journal=PREFIX or exec=PREFIX"
            )
        }
        let tickets = SystemKeys.tickets + Array("\(kind)/\(halves.dropFirst().first ?? "")".utf8)
        // Access that is limited to one namespace does not reveal the units of others.
        let owner = halves.count > 1 ? halves[1].split(separator: ":").first.map(String.init) : nil
        let seen = RecordKind.scheduling.prefixes(of: halves.last!.contains(":") ? owner : nil)
        return [Permission(prefix: tickets, .write)] + seen.map { Permission(prefix: $0, .read) }
    }

    private func range() throws(CommandError) -> Permission {
        guard let mode else {
            throw .usage("missing access type: specify read, write or readwrite")
        }
        let interval = try selection.interval(notation)
        let modes: [Mode: PermissionMode] = [.read: .read, .write: .write, .readwrite: .readWrite]
        return Permission(
            space: tree ? .treePaths : .keys, mode: modes[mode]!, key: interval.key,
            rangeEnd: interval.end)
    }

    private static func right(_ right: Right) -> ClusterRight {
        switch right {
        case .inspect: .inspect
        case .members: .members
        case .maintenance: .upkeep
        case .backups: .backups
        }
    }
}

extension CommandContext {
    func newPassword(of user: String) throws(CommandError) -> String {
        guard terminal.canAsk else {
            throw .usage(
                "missing new password for user '\(user)': use --new-password-file or "
                    + "--no-password, or run in a terminal"
            )
        }
        let first = terminal.ask(secret: "new password for '\(user)': ")
        guard !first.isEmpty else { throw .failed("the password is empty; nothing was changed") }
        guard terminal.ask(secret: "retype new password: ") == first else {
            throw .failed("the passwords do not match; nothing was changed")
        }
        return first
    }

    /// Plain lines, or a list in JSON.
    func print(names: [String], as title: String) {
        if isJSON {
            return print(Rendering.object([(title, .array(names.map { .string($0) }))]))
        }
        for name in names { terminal.print(TerminalText.escape(name)) }
    }
}

extension Rendering {
    package static func json(_ answer: AuthStatusResponse) -> JSON {
        object([
            ("enabled", .bool(answer.enabled)),
            ("caller", answer.caller.isEmpty ? .null : .string(answer.caller)),
            ("access_revision", .integer(answer.accessRevision)),
            ("users", .integer(answer.users)), ("roles", .integer(answer.roles)),
        ])
    }

    package static func plainText(_ answer: AuthStatusResponse) -> String {
        let caller =
            answer.caller.isEmpty ? "not authenticated" : "authenticated as user '\(answer.caller)'"
        return
            "authentication is \(answer.enabled ? "enabled" : "disabled"); \(caller); "
            + "\(Formatting.count(answer.users, "user")), "
            + "\(Formatting.count(answer.roles, "role"))"
    }

    package static func json(_ answer: UserResponse) -> JSON {
        object([
            ("user", .string(answer.name)), ("roles", .array(answer.roles.map { .string($0) })),
            ("has_password", .bool(answer.hasPassword)),
        ])
    }

    package static func plainText(_ answer: UserResponse) -> String {
        let roles = answer.roles.isEmpty ? "none" : answer.roles.joined(separator: ", ")
        return "user '\(answer.name)'\(answer.hasPassword ? "" : " (no password)"); "
            + "roles: \(roles)"
    }

    package static func json(_ answer: RoleResponse) -> JSON {
        object([
            ("role", .string(answer.name)),
            ("permissions", .array(answer.permissions.map { json($0) })),
        ])
    }

    private static func json(_ permission: Permission) -> JSON {
        if permission.space == .cluster {
            return object([("right", .string("\(permission.right)"))])
        }
        var members: [(String, JSON)] = [
            ("space", .string(permission.space == .keys ? "keys" : "tree")),
            ("mode", .string(mode(permission))), bytes("key", permission.key),
        ]
        if !permission.rangeEnd.isEmpty { members.append(bytes("range_end", permission.rangeEnd)) }
        return object(members)
    }

    private static func mode(_ permission: Permission) -> String {
        permission.mode == .readWrite ? "readwrite" : "\(permission.mode)"
    }

    package static func plainText(_ answer: RoleResponse) -> String {
        let lines = answer.permissions.map { "\n  \(plainText($0))" }.joined()
        return "role '\(answer.name)' has "
            + (lines.isEmpty ? "no permissions" : "these permissions:" + lines)
    }

    private static func plainText(_ permission: Permission) -> String {
        if permission.space == .cluster {
            return permission.right == .upkeep ? "maintenance" : "\(permission.right)"
        }
        let interval = KeyInterval(key: permission.key, end: permission.rangeEnd).description
        return "\(mode(permission)) "
            + (permission.space == .keys
                ? interval : interval.replacing("key", with: "path", maxReplacements: 1))
    }

    package static func json(_ answer: QuotaListResponse) -> JSON {
        object([("quotas", .array(answer.quotas.map { json($0) }))])
    }

    private static func json(_ quota: Quota) -> JSON {
        object([
            quota.user.isEmpty ? bytes("prefix", quota.prefix) : ("user", .string(quota.user)),
            ("bytes", .integer(quota.bytes)), ("keys", .integer(quota.keys)),
            ("used_bytes", .integer(quota.usedBytes)), ("used_keys", .integer(quota.usedKeys)),
        ])
    }

    package static func plainText(_ answer: QuotaListResponse) -> String {
        if answer.quotas.isEmpty { return "no quotas" }
        return answer.quotas.map(plainText).joined(separator: "\n")
    }

    private static func plainText(_ quota: Quota) -> String {
        let whose =
            quota.user.isEmpty
            ? "prefix \(Formatting.quoted(quota.prefix))" : "user '\(quota.user)'"
        let bytes = part(
            Formatting.size(quota.usedBytes), quota.bytes, Formatting.size(quota.bytes))
        let keys = part(Formatting.count(quota.usedKeys), quota.keys, Formatting.count(quota.keys))
        let isOne = (quota.keys == 0 ? quota.usedKeys : quota.keys) == 1
        return "\(whose): \(bytes), \(keys) \(isOne ? "key" : "keys")"
    }

    private static func part(_ used: String, _ limit: Int64, _ words: String) -> String {
        limit == 0 ? used : "\(used) of \(words)"
    }
}
