internal import Base
internal import ClusterQueries
package import CommandBase
package import Plans
package import UnitFiles

/// Changes and follows the rolling update of one unit, for `martlet rollout`.
package struct RollingUpdateClient {
    private let name: UnitName
    private let session: CommandContext

    package init(_ name: UnitName, _ session: CommandContext) {
        (self.name, self.session) = (name, session)
    }

    /// `edit` pauses or resumes the update, or brings the previous file back.
    package func apply(_ edit: UnitEdit) throws(CommandError) {
        _ = try session.modifyUnits([name]) { _ in edit }
        let words =
            switch edit {
            case .update(nil, _, pause: true): "paused the update of '\(name)'"
            case .update(nil, _, _): "resumed the update of '\(name)'"
            default: "'\(name)' will be rolled back"
            }
        session.print(
            Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
            or: words)
    }

    /// Writes nothing, so the right to read the unit is enough.
    package func follow() throws(CommandError) {
        let stored = try session.requireStoredUnit(name)
        try session.waitForRollout(
            try planned { () throws(PlanRefusal) in
                try UnitEdit.update(text: nil).change(of: name, stored)
            })
    }
}
