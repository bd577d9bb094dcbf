package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Join
internal import Plans
internal import Wire

package struct RoleNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "role", "Manage roles and their permissions.",
            [
                RoleAddVerb.self, RoleGetVerb.self, RoleListVerb.self, RoleDeleteVerb.self,
                RoleGrantVerb.self, RoleRevokeVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct QuotaNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "quota", "Set quotas and show their usage.",
            [QuotaSetVerb.self, QuotaListVerb.self, QuotaRemoveVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct RoleAddVerb: Verb {
    package static let examples = [
        Example("Add a role without permissions", "martlet role add reader"),
        Example(
            "Add a role that manages the units in the namespace 'shop'",
            "martlet role add shop --units-of shop"),
        Example("Add the role of the machine 'w1'", "martlet role add w1 --machine w1"),
    ]
    package static var configuration: CommandConfiguration { entry("add", "Add a role.") }

    @Argument(help: "The role name.") package var name: String
    @Option(
        help: ArgumentHelp(
            "Grant permission to view and manage only the units in this namespace, "
                + "including their logs and exec. Unless 'martlet compose confine' has confined "
                + "the namespace, this role is root on the machines and can read every secret.",
            valueName: "namespace"))
    package var unitsOf: String?
    @Option(
        help: ArgumentHelp(
            "Grant what the scheduler and discovery of this machine need with a certificate from "
                + "'martlet cert machine'. That includes reading every secret.", valueName: "name"))
    package var machine: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let fault = machine.flatMap(Join.fault(inName:)) { throw .usage(fault) }
        try confine(unitsOf, session)
        var answer: RoleResponse = try session.call("add role '\(name)'") {
            $0.addRole(RoleAddRequest(name: name), session.retryPolicy, then: $1)
        }
        let permissions =
            (unitsOf.map(ProjectRole.permissions) ?? [])
            + (machine.map(MachineRolePermissions.all) ?? [])
        guard !permissions.isEmpty else {
            return session.print(
                Rendering.json(answer), or: "role '\(name)' added, with no permissions")
        }
        answer = try session.grant(permissions, to: name)
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))

    }
}

/// Whoever may write the units of a namespace that is not confined is root on the machines.
private func confine(_ namespace: String?, _ session: CommandContext) throws(CommandError) {
    guard let namespace, case let confinement = ProjectConfinement(of: namespace, session),
        try confinement.settled() == nil
    else { return }
    guard
        try session.storedUnits(ofAllNamespaces: true).keys.allSatisfy({
            !$0.hasPrefix(namespace + ":")
        })
    else {
        throw .failed(
            "'\(namespace.printable)' has units and is not confined, so the role would be root on the "
                + "machines. Run 'martlet compose confine \(namespace.printable)' first")
    }
    let record = try confinement.change(ConfinementRequest(), isAgreed: true)
    session.terminal.printError(record.text(of: namespace))
}

extension CommandContext {
    /// Returns the role as it is after the last permission.
    func grant(
        _ permissions: [Permission], to role: String
    ) throws(CommandError) -> RoleResponse {
        var answer = RoleResponse()
        for permission in permissions {
            let request = RoleGrantRequest(name: role, permission: permission)
            answer = try call("grant the permission to role '\(role)'") {
                $0.grantPermission(request, retryPolicy, then: $1)
            }
        }
        return answer
    }
}

package struct RoleGetVerb: Verb {
    package static let examples = [
        Example("Show the permissions of 'reader'", "martlet role get reader")
    ]
    package static var configuration: CommandConfiguration {
        entry("get", "Show a role and its permissions.")
    }

    @Argument(help: "The role name.") package var name: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: RoleResponse = try session.call("get role '\(name)'") {
            $0.role(RoleGetRequest(name: name), session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

package struct RoleListVerb: Verb {
    package static let examples = [Example("List all roles", "martlet role list")]
    package static var configuration: CommandConfiguration { entry("list", "List roles.") }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: RoleListResponse = try session.call("list roles") {
            $0.roles(session.retryPolicy, then: $1)
        }
        session.print(names: answer.names, as: "roles")
    }
}

package struct RoleDeleteVerb: Verb {
    package static let examples = [
        Example("Delete a role without confirmation", "martlet role delete reader --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry("delete", "Delete a role and revoke it from all users.", aliases: removalAliases)
    }

    @Argument(help: "The role name.") package var name: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.confirm(yes, "delete role '\(name)'")
        let _: RoleListResponse = try session.call("delete role '\(name)'") {
            $0.deleteRole(RoleDeleteRequest(name: name), session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.object([("deleted", .string(name))]), or: "role '\(name)' deleted")
    }
}

package struct RoleGrantVerb: Verb {
    package static let examples = [
        Example(
            "Allow reading the keys with a prefix",
            "martlet role grant reader read --prefix app/"),
        Example(
            "Allow reading and writing a key range",
            "martlet role grant editor readwrite a/ b/"),
        Example(
            "Allow writing paths of the v2 keys API",
            "martlet role grant editor write /app --prefix --tree"),
        Example("Grant a cluster-wide right", "martlet role grant monitor --right inspect"),
        Example(
            "Allow reading the logs of units whose names start with 'shop-'",
            "martlet role grant reader --machine-access journal=shop-"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "grant", "Grant a permission to a role.",
            more:
                "The cluster-wide rights are: inspect (view members, leases, quotas, "
                + "digests and metrics), members (change membership and transfer "
                + "leadership), maintenance (compaction, alarms, scrubbing and the cluster "
                + "version) and backups (backups and flight recordings)."
        )
    }

    @Argument(help: "The role name.") package var name: String
    @OptionGroup package var permissionOptions: PermissionOptions
    @Option(
        help: ArgumentHelp(
            "Grant what 'role add --units-of' does, such as to a role from an earlier release.",
            valueName: "namespace"))
    package var unitsOf: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var permissions = unitsOf.map(ProjectRole.permissions) ?? []
        if unitsOf == nil { permissions = try permissionOptions.permissions() }
        guard unitsOf == nil || (try? permissionOptions.permissions()) == nil else {
            throw .usage("--units-of cannot be combined with another permission")
        }
        try confine(unitsOf, session)
        let answer = try session.grant(permissions, to: name)
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
        if permissionOptions.machineAccess == "shell" {
            session.note("warning: role '\(name)' is root on the machines, and sees all units")
        }
    }
}

package struct RoleRevokeVerb: Verb {
    package static let examples = [
        Example("Revoke access to a prefix", "martlet role revoke reader read --prefix app/")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "revoke", "Revoke a permission from a role.",
            more: "The key range must match the granted one exactly; the access type is ignored.")
    }

    @Argument(help: "The role name.") package var name: String
    @OptionGroup package var permissionOptions: PermissionOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        // What it may look at it may still need for others.
        let all = try permissionOptions.permissions()
        var answer = RoleResponse()
        for permission in permissionOptions.clusterState ? all : [all[0]] {
            let request = RoleRevokeRequest(name: name, permission: permission)
            answer = try session.call("revoke the permission from role '\(name)'") {
                $0.revokePermission(request, session.retryPolicy, then: $1)
            }
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

// MARK: quota

package struct QuotaSetVerb: Verb {
    package static let examples = [
        Example(
            "Limit a prefix to 64 MiB", "martlet store quota set --prefix app/ --bytes 67108864"),
        Example("Limit a user to 1,000 keys", "martlet store quota set --for bob --keys 1000"),
        Example("Remove a quota", "martlet store quota set --prefix app/ --none"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "set", "Set or remove the quota of a key prefix or a user.",
            more:
                "Usage counts the key and value bytes of current keys, not their history. "
                + "A user's quota counts only what the user writes after it is set."
        )
    }

    @Option(help: "Apply the quota to keys with this prefix.") package var prefix: String?
    @Option(
        name: .customLong("for"),
        help: ArgumentHelp("Apply the quota to keys written by this user.", valueName: "user"))
    package var owner: String?
    @Option(help: "The maximum number of bytes.") package var bytes: Int64?
    @Option(help: "The maximum number of keys.") package var keys: Int64?
    @Flag(help: "Remove the quota.") package var none = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard (prefix == nil) != (owner == nil) else {
            throw .usage("specify exactly one of --prefix and --for")
        }
        guard none == (bytes == nil && keys == nil), bytes ?? 1 > 0, keys ?? 1 > 0 else {
            throw .usage("specify --bytes or --keys with a value greater than 0, or --none alone")
        }
        let quota = Quota(
            user: owner ?? "", prefix: Array((prefix ?? "").utf8), bytes: bytes ?? 0,
            keys: keys ?? 0)
        let answer: QuotaListResponse = try session.call("set the quota") {
            $0.setQuota(QuotaSetRequest(quota: quota), session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

package struct QuotaListVerb: Verb {
    package static let examples = [
        Example("Show all quotas and their usage", "martlet store quota list")
    ]
    package static var configuration: CommandConfiguration {
        entry("list", "List quotas and their usage.")
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: QuotaListResponse = try session.call("list quotas") {
            $0.quotas(session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}
