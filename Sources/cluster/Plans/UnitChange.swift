package import ClusterModel
package import Records
package import UnitFiles
package import Wire

/// A unit's stored spec, and the revision at which it was last modified.
package struct StoredUnitSpec {
    package var spec: DesiredUnitRecord
    package var revision: Int64

    package init(spec: DesiredUnitRecord, revision: Int64) {
        (self.spec, self.revision) = (spec, revision)
    }
}

extension StoredUnitSpec {
    /// A record that cannot be decoded reads as an empty spec, so that it can be replaced or destroyed.
    package init(_ pair: KeyValue) {
        self.init(
            spec: (try? DesiredUnitRecord(decoding: pair.value.span)) ?? DesiredUnitRecord(),
            revision: pair.modRevision)
    }
}

/// A change to the desired state of one unit.
package struct UnitChange {
    package let name: UnitName
    /// Nil if the unit does not exist.
    package let old: StoredUnitSpec?
    /// Nil to destroy the unit.
    package private(set) var new: DesiredUnitRecord?

    package init(name: UnitName, old: StoredUnitSpec?, new: DesiredUnitRecord?) {
        self.name = name
        self.old = old
        self.new = new
    }

    package var isNoOp: Bool { new == old?.spec }

    package var action: String { new == nil ? "destroy" : old == nil ? "add" : "change" }

    package var write: GuardedWrite {
        let key = SystemKeys.units + Array(name.description.utf8)
        let operation: Operation = new.map { .put(key, $0.encoded) } ?? .delete(key)
        return GuardedWrite(
            key: key, revision: old?.revision ?? 0, operation: isNoOp ? nil : operation)
    }

    // MARK: Starting, loading and submitting

    /// Gives the unit this file and desired state.
    package static func setting(
        _ target: UnitTarget, of name: UnitName, text: String, stored: StoredUnitSpec?
    ) throws(PlanRefusal) -> UnitChange {
        var desired = stored?.spec ?? DesiredUnitRecord()
        desired.text = text
        if name.isTemplate, target != .inactive,
            desired.instanceCount(UnitSpec(text, of: name)) == nil
        {
            throw .usage(
                name.adviceToNameInstance
                    + ", or set the number of instances with Count= or 'martlet unit scale'")
        }
        // Submitting again does not stop what runs.
        if target != .inactive || stored == nil { desired.target = target }
        return UnitChange(name: name, old: stored, new: desired)
    }

    /// For an instance without a file of its own whose template has `Count=`: a change that is only
    /// waited for, since a copy of that file would be invalid for an instance. Nil for other units.
    /// Throws if the template does not have this instance in the state `target`.
    package static func following(
        _ template: StoredUnitSpec?, as name: UnitName, _ target: UnitTarget
    ) throws(PlanRefusal) -> UnitChange? {
        guard let owner = name.template, let template,
            UnitSpec(template.spec.text, of: owner).count != nil
        else { return nil }
        guard let managed = PlanRefusal.managed(name, by: template),
            template.spec.target != .inactive
        else {
            throw .failed(
                "'\(owner)' has Count=, and '\(name)' is not one of its running instances. "
                    + "Use 'martlet unit scale \(owner) COUNT'")
        }
        guard target == .inactive || target == template.spec.target else { throw managed }
        return UnitChange(name: name, old: template, new: template.spec)
    }

    /// Whether this start repeats an earlier one, so that `restartingIfExited` needs the reports.
    package var isRepeatedStart: Bool { isNoOp && new?.target == .launched && !name.isTemplate }

    /// Starts a unit again that was started before and has exited since. A job is not run again.
    package func restartingIfExited(in view: ClusterView) -> UnitChange {
        let places = view.currentLocations(name.description)
        guard isRepeatedStart, !places.isEmpty, places.allSatisfy({ $0.report?.ended == true }),
            new?.isJob(name) == false
        else { return self }
        var change = self
        change.new?.restarts += 1
        return change
    }

    // MARK: Applying files

    /// A stored unit keeps its desired state. A new one starts, unless it is a template without `Count=`.
    package static func applying(_ text: String, to name: UnitName, stored: StoredUnitSpec?)
        -> UnitChange
    {
        var desired = stored?.spec ?? DesiredUnitRecord()
        desired.text = text
        if stored == nil {
            let canRun = !name.isTemplate || UnitSpec(text, of: name).count != nil
            desired.target = canRun ? .launched : .inactive
        }
        return UnitChange(name: name, old: stored, new: desired)
    }

    /// Destroys the other units in the namespaces of `kept`.
    package static func pruning(_ stored: [String: StoredUnitSpec], keeping kept: Set<UnitName>)
        -> [UnitChange]
    {
        let namespaces = Set(kept.map(\.namespace))
        return stored.keys.sorted().compactMap { text in
            guard let name = try? UnitName(text), namespaces.contains(name.namespace),
                !kept.contains(name)
            else { return nil }
            return UnitChange(name: name, old: stored[text], new: nil)
        }
    }

    /// `stored` is called only if a new or changed file has a route or a host port.
    package static func portConflicts(
        in changes: [UnitChange], stored: () -> [String: StoredUnitSpec]
    ) -> (warnings: [String], refusal: String?) {
        let changes = changes.filter { $0.new?.text != $0.old?.spec.text }
        let new = changes.compactMap { change in
            change.new.map { PortClaims($0.text, of: change.name) }
        }
        guard !new.allSatisfy(\.isEmpty) else { return ([], nil) }
        let changed = Set(changes.map(\.name.description))
        let others = stored().filter { !changed.contains($0.key) }.sorted { $0.key < $1.key }
            .compactMap { name, unit in
                (try? UnitName(name)).map { PortClaims(unit.spec.text, of: $0) }
            }
        return (
            PortClaims.conflicts(of: new, with: others),
            PortClaims.sharedRoute(of: new, with: others)
        )
    }
}

extension DesiredUnitRecord {
    func isJob(_ name: UnitName) -> Bool { UnitSpec(text, of: name).isJob }
}
