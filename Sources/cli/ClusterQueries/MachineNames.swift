package import ClusterModel
package import CommandBase
internal import Wire

extension CommandContext {
    package func resolveMachine(_ name: String, _ view: ClusterView) throws(CommandError)
        -> String
    {
        try CommandError.mapping(view.resolveMachine(name))
    }

    /// Also finds an offline machine of which only its update record is left.
    package func resolveMachineOrRecord(_ name: String, _ view: ClusterView) throws(CommandError)
        -> String
    {
        let record = try? readKey(SystemKeys.updateRecords + Array(name.utf8), "read '\(name)'")
        return record == nil ? try resolveMachine(name, view) : name
    }
}
