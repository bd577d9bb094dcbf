package import UnitFiles
package import Wire

/// Parses each stored unit file once, however many instances share it.
package struct SpecCache {
    package typealias Entry = (desired: DesiredUnitRecord, spec: UnitSpec, isValid: Bool)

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
            let spec = UnitSpec(UnitFile(desired.text), of: owner, &faults).keeping {
                [state] volume in
                state.volumes?.contains { $0.name == volume.name } == true
            }
            entries[owner] = (desired, spec, faults.isEmpty)
            return entries[owner]
        }
    }
}

extension SpecCache {
    /// The paths of its machine that a unit has written to, and that do not move with it.
    package mutating func pathsLeftBehind(by unit: String) -> [String] {
        guard let name = try? UnitName(unit) else { return [] }
        return self[unit]?.spec.pathsLeftBehind(by: name) ?? []
    }

    /// What every plan says of a unit that it moves; nil if the unit leaves nothing behind.
    package mutating func warning(aboutMoving unit: String, from machine: String) -> String? {
        let paths = pathsLeftBehind(by: unit)
        guard !paths.isEmpty else { return nil }
        return "'\(unit)' leaves its data in '\(paths.joined(separator: "', '"))' behind on "
            + "'\(machine)'; Sticky=yes would keep it there"
    }
}
