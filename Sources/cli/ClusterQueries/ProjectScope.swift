package import CommandBase
internal import Tickets

/// The project for which a member runs this command; see `ProjectCall`.
package struct ProjectScope {
    package let project: String

    /// Nil for an ordinary command.
    package init?(_ session: CommandContext) {
        guard let project = session.variable(ProjectCall.projectVariable) else { return nil }
        self.project = project
    }

    /// For the name of a unit, a service or a volume with its namespace.
    package func includes(_ name: String) -> Bool { name.hasPrefix(project + ":") }
}
