package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import Wire

package struct AuthNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "auth", "Enable, disable or inspect authentication.",
            [AuthEnableVerb.self, AuthDisableVerb.self, AuthStatusVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct UserNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "user", "Manage users.",
            [
                UserAddVerb.self, UserGetVerb.self, UserListVerb.self, UserDeleteVerb.self,
                UserPasswordVerb.self, UserGrantRoleVerb.self, UserRevokeRoleVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

// MARK: auth

package struct AuthEnableVerb: Verb {
    package static let examples = [
        Example("Enable authentication", "martlet store auth enable --user root:secret")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "enable", "Enable authentication.",
            more:
                "The user 'root' must exist and have the role 'root'. To prevent a "
                + "lockout, only a user with that role can run this command. Afterwards, "
                + "every request needs a permission that was explicitly granted."
        )
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: AuthStatusResponse = try session.call("enable authentication") {
            $0.enableAccess(true, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: "authentication enabled")
    }
}

package struct AuthDisableVerb: Verb {
    package static let examples = [
        Example("Disable authentication", "martlet store auth disable --user root --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry("disable", "Disable authentication and allow all requests.")
    }

    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.confirm(yes, "disable authentication and allow all requests")
        let answer: AuthStatusResponse = try session.call("disable authentication") {
            $0.enableAccess(false, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: "authentication disabled")
    }
}

package struct AuthStatusVerb: Verb {
    package static let examples = [
        Example("Check whether authentication is enabled", "martlet store auth status")
    ]
    package static var configuration: CommandConfiguration {
        entry("status", "Show the authentication status and the current user.")
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: AuthStatusResponse = try session.call("get the authentication status") {
            $0.accessStatus(session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

// MARK: user

package struct UserAddVerb: Verb {
    package static let examples = [
        Example("Add a user and prompt for the password", "martlet user add bob"),
        Example(
            "Add a user who authenticates by certificate or Unix socket",
            "martlet user add bob --no-password"),
        Example(
            "Read the password from a file",
            "martlet user add bob --new-password-file bob.secret"),
    ]
    package static var configuration: CommandConfiguration { entry("add", "Add a user.") }

    @Argument(
        help: ArgumentHelp(
            "The user name. A password given here is visible in the process list. "
                + "member:NAME, worker:NAME and machine:NAME are whole names, of machines.",
            valueName: "name[:password]"))
    package var name: String
    @OptionGroup package var secret: NewPasswordOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        // The names of machines have a colon of their own.
        let isMachine = ["member:", "worker:", "machine:"].contains(where: name.hasPrefix)
        let (name, given) = isMachine ? (name, nil) : Password.split(name)
        let password = try secret.resolve(session, name, given)
        let request = UserAddRequest(
            name: name, password: password ?? "", noPassword: password == nil)
        let answer: UserResponse = try session.call("add user '\(name)'") {
            $0.addUser(request, session.retryPolicy, then: $1)
        }
        KeptRevocations.forget(user: name, session)
        session.print(Rendering.json(answer), or: "user '\(name)' added")
    }
}

package struct UserPasswordVerb: Verb {
    package static let examples = [
        Example("Prompt for a new password", "martlet user passwd bob")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "passwd", "Change a user's password.",
            more: "Clients that authenticated with the old password must authenticate again.")
    }

    @Argument(help: "The user name.") package var name: String
    @OptionGroup package var secret: NewPasswordOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let password = try secret.resolve(session, name, nil)
        let request = UserPasswordRequest(
            name: name, password: password ?? "", noPassword: password == nil)
        let answer: UserResponse = try session.call("change the password of user '\(name)'") {
            $0.setPassword(request, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: "password of user '\(name)' changed")
    }
}

package struct UserGetVerb: Verb {
    package static let examples = [Example("Show the roles of 'bob'", "martlet user get bob")]
    package static var configuration: CommandConfiguration {
        entry("get", "Show a user and their roles.")
    }

    @Argument(help: "The user name.") package var name: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: UserResponse = try session.call("get user '\(name)'") {
            $0.user(UserGetRequest(name: name), session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

package struct UserListVerb: Verb {
    package static let examples = [Example("List all users", "martlet user list")]
    package static var configuration: CommandConfiguration { entry("list", "List users.") }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: UserListResponse = try session.call("list users") {
            $0.users(session.retryPolicy, then: $1)
        }
        session.print(names: answer.names, as: "users")
    }
}

package struct UserDeleteVerb: Verb {
    package static let examples = [
        Example("Delete a user without confirmation", "martlet user delete bob --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "delete", "Delete a user.",
            more: """
                In a cluster from 'martlet cluster init', this also revokes every certificate that the user \
                has been issued so far. They stay revoked if the name is used again.
                """, aliases: removalAliases)
    }

    @Argument(help: "The user name.") package var name: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.confirm(yes, "delete user '\(name)'")
        try Revoking(session).revokeCertificates(ofUser: name)
        let _: UserListResponse = try session.call("delete user '\(name)'") {
            $0.deleteUser(UserDeleteRequest(name: name), session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.object([("deleted", .string(name))]), or: "user '\(name)' deleted")
    }
}

package struct UserGrantRoleVerb: Verb {
    package static let examples = [
        Example("Grant the role 'reader' to 'bob'", "martlet user grant-role bob reader")
    ]
    package static var configuration: CommandConfiguration {
        entry("grant-role", "Grant a role to a user.")
    }

    @Argument(help: "The user name.") package var name: String
    @Argument(help: "The role name.") package var role: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = UserGrantRoleRequest(name: name, role: role)
        let answer: UserResponse = try session.call("grant role '\(role)' to user '\(name)'") {
            $0.grantRole(request, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}

package struct UserRevokeRoleVerb: Verb {
    package static let examples = [
        Example("Revoke the role 'reader' from 'bob'", "martlet user revoke-role bob reader")
    ]
    package static var configuration: CommandConfiguration {
        entry("revoke-role", "Revoke a role from a user.")
    }

    @Argument(help: "The user name.") package var name: String
    @Argument(help: "The role name.") package var role: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = UserRevokeRoleRequest(name: name, role: role)
        let answer: UserResponse = try session.call("revoke role '\(role)' from user '\(name)'") {
            $0.revokeRole(request, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }
}
