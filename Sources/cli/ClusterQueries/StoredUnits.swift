package import ClusterModel
package import ClusterOperations
package import CommandBase
package import Plans
internal import UnitFiles
package import Wire

extension CommandContext {
    package func storedUnits(ofAllNamespaces: Bool = false) throws(CommandError) -> [String:
        StoredUnitSpec]
    {
        var known: [String: StoredUnitSpec] = [:]
        try scan(
            RecordKind.units.prefixes(of: ofAllNamespaces ? nil : namespace)[0],
            "read the unit files"
        ) { pair in
            let name = String(decoding: pair.key.dropFirst(SystemKeys.units.count), as: UTF8.self)
            known[name] = StoredUnitSpec(pair)
        }
        return known
    }

    /// A user who is limited to one namespace cannot read the others, so the leader checks a
    /// deployment again. `services` are those of the deployment.
    package func checkPorts(
        in changes: [UnitChange], of services: [ProjectService] = [], isQuiet: Bool = false
    ) throws(CommandError) {
        try ProjectConfinement.check(changes, self)
        for change in changes where change.new?.text != change.old?.spec.text {
            guard let bypass = UnitFile(change.new?.text ?? "").bypass(of: change.name) else {
                continue
            }
            throw .failed(bypass.printable)
        }
        let taken = try UnitChange.publicPortRefusal(in: changes, services: services) {
            kinds throws(CommandError) in
            try read(ClusterReader([], optional: kinds), "read the public ports").view
        }
        if let taken { throw .failed(taken.printable) }
        let stored = {
            (try? self.storedUnits(ofAllNamespaces: true)) ?? (try? self.storedUnits()) ?? [:]
        }
        let ports = UnitChange.portConflicts(in: changes, stored: stored)
        let domains = UnitChange.domainConflicts(
            in: changes, isDeployment: !services.isEmpty, stored: stored
        ) {
            let pair = try? readKey(SystemKeys.ingressSettings, "read the ingress")
            return IngressSettings(stored: pair?.value)?.selector.isEmpty == false
        }
        if let refusal = ports.refusal ?? domains.refusal { throw .failed(refusal) }
        for warning in ports.warnings + domains.warnings where !isQuiet {
            note("warning: \(warning)")
        }
    }
}

extension ClusterReader {
    /// The machines and their firewalls, as far as the user may read them.
    package static func firewalls(_ session: CommandContext) -> ClusterView {
        let reader = ClusterReader([], optional: [.machines, .network])
        return (try? session.read(reader, "read the firewalls").view) ?? ClusterView()
    }
}
