package import ClusterModel
package import Records
package import UnitFiles
package import Wire

/// The writes that destroy a unit or template.
package struct UnitRemoval {
    package let change: UnitChange
    package private(set) var writes: [GuardedWrite]

    /// `template` is needed only for an instance that is not stored. `seesAssignments` is false for
    /// the view of one namespace, in which every copy looks unassigned.
    package init(
        of name: UnitName, stored: StoredUnitSpec?, template: StoredUnitSpec?, _ view: ClusterView,
        seesAssignments: Bool
    ) throws(PlanRefusal) {
        if stored == nil {
            if let refusal = PlanRefusal.managed(name, by: template) { throw refusal }
            guard !view.placedUnits(of: name).isEmpty else { throw .notStored(name, view) }
        }
        change = UnitChange(name: name, old: stored, new: nil)
        writes = [change.write]
        guard stored == nil || seesAssignments else { return }
        writes += view.removals(ofUnassigned: name).map {
            GuardedWrite(key: $0.key, operation: .put($0.key, $0.value))
        }
    }

    /// Deletes the pinned digests, so that a unit of the same name gets the present image of its tag.
    package var digestDeletion: GuardedWrite? {
        guard let text = change.old?.spec.text, text.contains("Image") else { return nil }
        let deletion = UnitRemoval.deletionOfDigests(of: change.name)
        return GuardedWrite(key: deletion.key, operation: deletion)
    }

    /// Deletes the secrets that `martlet run` has stored for the unit.
    package var secretDeletion: GuardedWrite? {
        guard let text = change.old?.spec.text,
            UnitSpec(text, of: change.name).environmentSecret?.contains(".run.env.") == true
        else { return nil }
        let prefix = SystemKeys.secrets + change.name.runSecretPrefix.utf8
        let request = DeleteRangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        return GuardedWrite(key: prefix, operation: Operation(operation: .deleteRange(request)))
    }

    package static func deletionOfDigests(of name: UnitName) -> Operation {
        let prefix = SystemKeys.key(UnitImage.pinPrefix(of: name))
        let request = DeleteRangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        return Operation(operation: .deleteRange(request))
    }
}

extension ClusterView {
    /// The puts that make machines remove those copies of a unit or template for which the store has
    /// no assignment, as after a restore.
    package func removals(
        ofUnassigned name: UnitName, except isWanted: (String) -> Bool = { _ in false }
    ) -> [(key: [UInt8], value: [UInt8])] {
        placedUnits(of: name).flatMap { unit in
            (locations[unit] ?? []).filter { $0.assignment == nil && !isWanted(unit) }.map {
                (
                    key: SystemKeys.assignments + Array("\($0.machine)/\(unit)".utf8),
                    value: Assignment(target: .gone).encoded
                )
            }
        }
    }
}
