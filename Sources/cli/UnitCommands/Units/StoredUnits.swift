internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Records
internal import UnitFiles
internal import Wire

/// A unit's stored spec, and the revision at which it was last modified.
struct StoredUnitSpec {
    var spec: UnitWish
    var revision: Int64
}

/// A change to the desired state of one unit.
struct UnitChange {
    var name: UnitName
    /// Nil if the unit does not exist.
    var old: StoredUnitSpec?
    /// Nil to destroy the unit.
    var new: UnitWish?

    var isNoOp: Bool { new == old?.spec }

    var write: GuardedWrite {
        let key = SystemKeys.units + Array(name.description.utf8)
        let operation: Operation = new.map { .put(key, $0.encoded) } ?? .delete(key)
        return GuardedWrite(
            key: key, revision: old?.revision ?? 0, operation: isNoOp ? nil : operation)
    }
}

extension CommandContext {
    /// Nil if the unit does not exist. A record that cannot be decoded reads as an empty spec, so
    /// that it can be replaced or destroyed.
    func storedUnit(_ name: UnitName) throws(CommandError) -> StoredUnitSpec? {
        try readKey(SystemKeys.units + Array(name.description.utf8), "read unit '\(name)'")
            .map(StoredUnitSpec.init)
    }

    func storedUnits() throws(CommandError) -> [String: StoredUnitSpec] {
        var known: [String: StoredUnitSpec] = [:]
        try scan(RecordKind.units.prefix(of: namespace)!, "read the unit files") { pair in
            let name = String(decoding: pair.key.dropFirst(SystemKeys.units.count), as: UTF8.self)
            known[name] = StoredUnitSpec(pair)
        }
        return known
    }

    func requireStoredUnit(_ name: UnitName) throws(CommandError) -> StoredUnitSpec {
        guard let stored = try storedUnit(name) else { throw try notStored(name) }
        return stored
    }

    /// The error for a unit that has no record of its own.
    func notStored(_ name: UnitName) throws(CommandError) -> CommandError {
        if let error = try managedByTemplate(name) { return error }
        let view = try clusterSnapshot(of: try scope(of: [name]))
        if let machine = view.placedUnits(of: name).flatMap(view.currentLocations).first?.machine {
            return .failed(
                "'\(name)' runs on '\(machine)' but has no unit file in the cluster. Submit it "
                    + "again, or stop it with 'martlet unit destroy \(name)'")
        }
        return .failed("unit '\(name)' not found. Try 'martlet unit list-files'")
    }

    /// The error for changing an instance that its template's count has created; nil for others.
    func managedByTemplate(_ name: UnitName) throws(CommandError) -> CommandError? {
        guard let template = name.template, try storedUnit(template)?.spec.covers(name) == true
        else { return nil }
        return .failed(
            "'\(name)' is managed by its template. Use 'martlet unit scale \(template) COUNT', "
                + "or run this command for '\(template)'")
    }

    /// `stored` is called only if a new or changed file has a route or a host port.
    func warnOfPortConflicts(in changes: [UnitChange], stored: () -> [String: StoredUnitSpec]) {
        let changes = changes.filter { $0.new?.text != $0.old?.spec.text }
        let new = changes.compactMap { change in
            change.new.map { PortClaims($0.text, of: change.name) }
        }
        guard !new.allSatisfy(\.isEmpty) else { return }
        let changed = Set(changes.map(\.name.description))
        let others = stored().filter { !changed.contains($0.key) }.sorted { $0.key < $1.key }
            .compactMap { name, unit in
                (try? UnitName(name)).map { PortClaims(unit.spec.text, of: $0) }
            }
        for conflict in PortClaims.conflicts(of: new, with: others) { note("warning: \(conflict)") }
    }

    /// Modifies the specs of existing units, all or none.
    func modifyUnits(
        _ names: [UnitName], _ body: (UnitName, inout UnitWish) throws(CommandError) -> Void
    ) throws(CommandError) -> [UnitChange] {
        var changes: [UnitChange] = []
        try commit("change \(Formatting.names(names))") { () throws(CommandError) in
            changes = []
            for name in names {
                let old = try requireStoredUnit(name)
                var new = old.spec
                try body(name, &new)
                changes.append(UnitChange(name: name, old: old, new: new))
            }
            return changes.map(\.write)
        }
        return changes
    }
}

extension StoredUnitSpec {
    fileprivate init(_ pair: KeyValue) {
        self.init(
            spec: (try? UnitWish(decoding: pair.value.span)) ?? UnitWish(),
            revision: pair.modRevision)
    }
}
