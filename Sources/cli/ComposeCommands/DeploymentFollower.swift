internal import Base
package import CommandBase
package import Wire

/// Follows a deployment or a removal that another command has begun, for `martlet rollout follow`.
package enum DeploymentFollower {
    /// Throws unless the deployment of this record succeeds.
    package static func run(_ project: String, _ record: ProjectRecord, _ session: CommandContext)
        throws(CommandError)
    {
        try ProjectClient(project, session).follow(record)
        let version = Int64(clamping: record.version)
        session.print(
            Rendering.object([("project", .string(project)), ("version", .integer(version))]),
            or: "project '\(project)' is \(record.phase == .removing ? "removed" : "deployed")"
                .printable)
    }
}
