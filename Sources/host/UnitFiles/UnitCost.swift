internal import Base

/// The limits that keep one unit from stalling the scheduler. Its work for a unit grows with the
/// size of the file and with the placement options, both times the number of instances.
package enum UnitCost {
    /// Throws if the unit, with this many instances, exceeds a limit.
    package static func check(
        _ text: String, _ spec: UnitSpec, of name: UnitName, instances: Int
    ) throws(UnitFault) {
        guard text.utf8.count * instances <= Limits.instanceBytes else {
            throw UnitFault(
                "\(instances) instances of a file of \(text.utf8.count) bytes exceed the limit of "
                    + "\(Limits.instanceBytes >> 20) MiB for all instances; shorten the file, or "
                    + "run at most \(Limits.instanceBytes / text.utf8.count)")
        }
        try checkPlacement(spec, of: name, instances: instances)
        let links = InstallLink.all(in: text, of: name.description).count
        guard links <= Limits.links else {
            throw UnitFault("[Install] requests \(links) links; the limit is \(Limits.links)")
        }
    }

    /// Throws if the placement options, for this many instances, exceed a limit.
    package static func checkPlacement(
        _ template: UnitSpec, of name: UnitName, instances: Int
    ) throws(UnitFault) {
        let copies = template.variesByInstance ? max(1, instances) : 1
        let spec =
            template.variesByInstance ? template.resolved(for: name.instance(copies)) : template
        let values = max(spec.placementValues, template.instanceOptions.count)
        guard values * instances <= Limits.instanceValues else {
            throw UnitFault(
                "\(instances) instances with \(values) placement options each exceed the limit of "
                    + "\(Limits.instanceValues) for all instances; use fewer of either")
        }
        let wildcardBytes = spec.wildcardBytes * copies
        guard wildcardBytes <= Limits.wildcardBytes else {
            throw UnitFault(
                "the patterns in Conflicts= and Replaces= have \(wildcardBytes) bytes from their "
                    + "first wildcards on\(copies > 1 ? ", over all instances" : ""); the limit is "
                    + "\(Limits.wildcardBytes). Use whole unit names or shorter patterns")
        }
    }
}

extension UnitSpec {
    fileprivate var placementValues: Int {
        let labels = (metadata + prefer + avoid).reduce(0) { $0 + $1.values.count }
        return labels + machineOf.count + conflicts.count + replaces.count + ports.count
    }
}
