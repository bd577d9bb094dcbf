internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Plans
internal import Records
internal import UnitFiles
internal import Wire

extension CommandContext {
    /// Nil if the unit does not exist.
    func storedUnit(_ name: UnitName) throws(CommandError) -> StoredUnitSpec? {
        try readKey(SystemKeys.units + Array(name.description.utf8), "read unit '\(name)'")
            .map(StoredUnitSpec.init)
    }

    /// The template of an instance; nil for other units.
    func storedTemplate(of name: UnitName) throws(CommandError) -> StoredUnitSpec? {
        guard let template = name.template else { return nil }
        return try storedUnit(template)
    }

    func requireStoredUnit(_ name: UnitName) throws(CommandError) -> StoredUnitSpec {
        if let stored = try storedUnit(name) { return stored }
        if let refusal = PlanRefusal.managed(name, by: try storedTemplate(of: name)) {
            throw CommandError(refusal)
        }
        throw CommandError(.notStored(name, try clusterSnapshot(of: try scope(of: [name]))))
    }

    /// Modifies existing units, all or none. `edit` is given each unit's stored spec.
    func modifyUnits(
        _ names: [UnitName], _ edit: (DesiredUnitRecord) throws(CommandError) -> UnitEdit
    ) throws(CommandError) -> [UnitChange] {
        var changes: [UnitChange] = []
        try commit("change \(Formatting.names(names))") { () throws(CommandError) in
            changes = []
            for name in names {
                let stored = try requireStoredUnit(name)
                let edit = try edit(stored.spec)
                changes.append(
                    try planned { () throws(PlanRefusal) in try edit.change(of: name, stored) })
            }
            return changes.map(\.write)
        }
        return changes
    }
}

extension UnitLookup {
    /// Looks among the stored unit files. One that the user may not read does not count.
    static func storedName(_ word: String, _ session: CommandContext) throws(CommandError)
        -> UnitName
    {
        try name(word, session) { (name) throws(CommandError) in
            let key = SystemKeys.units + Array(name.description.utf8)
            guard try session.mayRead(key, "read unit '\(name)'") else { return false }
            return try session.storedUnit(name) != nil
        }
    }
}
