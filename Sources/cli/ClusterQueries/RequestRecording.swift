package import Base
internal import CommandBase
internal import UserOperations
package import Wire

extension CommandContext {
    /// Adds a request to the timeline, if the user has the permission for that.
    package func recordRequest(
        _ what: String, machine: String, units: [String] = [], project: String = "",
        at time: Instant
    ) {
        try? OperationRunner(self).run { caller, then in
            caller.recordRequest(what, machine: machine, units: units, project: project, at: time) {
                then(.success(()))
            }
        }
    }

    /// The store's user, or else the local one.
    package func requester(_ status: AuthStatusResponse) -> String {
        OperationRunner(self).origin.requester(status)
    }
}
