package import UnitFiles
package import Wire

/// Parses each stored unit file once, however many instances share it.
package struct SpecCache {
    package typealias Entry = (desired: UnitWish, spec: UnitSpec, isValid: Bool)

    private let state: ClusterView
    private var entries: [UnitName: Entry] = [:]

    package init(_ state: ClusterView) { self.state = state }

    /// The unit's own file, or else its template's; nil if there is neither.
    package subscript(unit: String) -> Entry? {
        mutating get {
            guard let name = try? UnitName(unit), let desired = state.desiredState(of: unit) else {
                return nil
            }
            // An inherited file is parsed under the template's name: only there is Count= valid.
            let owner = state.desiredStates[unit] == nil ? name.template ?? name : name
            if let entry = entries[owner] { return entry }
            var faults: [UnitFault] = []
            let spec = UnitSpec(UnitFile(desired.text), of: owner, &faults)
            entries[owner] = (desired, spec, faults.isEmpty)
            return entries[owner]
        }
    }
}
