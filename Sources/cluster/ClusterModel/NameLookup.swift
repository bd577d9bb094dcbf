internal import Base
package import UnitFiles
internal import Wire

/// Finds what a user has named, or suggests a similar name.
extension ClusterView {
    /// Finds a machine by name, ID or ID prefix; fleetctl shows the first eight characters of an ID.
    package func resolveMachine(_ name: String) throws(RequestError) -> String {
        guard !machineNames.contains(name) else { return name }
        let alike = machines.keys.sorted().filter {
            name.utf8.count >= Limits.shortID && machines[$0]!.id.hasPrefix(name)
        }
        if alike.count == 1 { return alike[0] }
        guard alike.isEmpty else {
            throw .invalid(
                "machine id '\(name)' is ambiguous: it matches \(alike.joined(separator: ", ")). "
                    + "Use a longer prefix or the name")
        }
        let near = Suggestion.nearest(to: name, among: machineNames)
        throw .failed(
            "machine '\(name)' not found. "
                + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet machine list'"))
    }

    package func requireUnit(_ name: UnitName) throws(RequestError) {
        let all = Set(units).union(desiredStates.keys).sorted()
        guard all.contains(name.description) || !jobResults(of: name.description).isEmpty
        else {
            let near = Suggestion.nearest(to: name.description, among: all)
            throw .failed(
                "unit '\(name)' not found. "
                    + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet unit list'"))
        }
    }
}
