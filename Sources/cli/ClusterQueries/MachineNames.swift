internal import Base
package import ClusterModel
package import CommandBase
internal import Wire

extension CommandContext {
    /// Finds a machine by name, id or id prefix; fleetctl shows the first eight characters of an id.
    package func resolveMachine(_ name: String, _ view: ClusterView) throws(CommandError)
        -> String
    {
        guard !view.machineNames.contains(name) else { return name }
        let alike = view.machines.keys.sorted().filter {
            name.utf8.count >= CommandBase.Limits.shortID && view.machines[$0]!.id.hasPrefix(name)
        }
        if alike.count == 1 { return alike[0] }
        guard alike.isEmpty else {
            throw .usage(
                "machine id '\(name)' is ambiguous: it matches \(alike.joined(separator: ", ")). "
                    + "Use a longer prefix or the name")
        }
        let near = Suggestion.nearest(to: name, among: view.machineNames)
        throw .failed(
            "machine '\(name)' not found. "
                + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet machine list'"))
    }

    /// Also finds an offline machine of which only its update record is left.
    package func resolveMachineOrRecord(_ name: String, _ view: ClusterView) throws(CommandError)
        -> String
    {
        let record = try? readKey(SystemKeys.updateRecords + Array(name.utf8), "read '\(name)'")
        return record == nil ? try resolveMachine(name, view) : name
    }
}
