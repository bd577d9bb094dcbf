internal import ClusterModel
internal import IngressModel
internal import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
internal import Wire

extension UnitChange {
    /// Refuses a domain of another namespace, and a host port that the ingress needs on every machine.
    ///
    /// `stored` is called only if a new or changed file has a domain, or the host port 80 or 443.
    /// `hasSelector` says whether only some machines are ingress machines, and is called only for a port.
    package static func domainConflicts(
        in changes: [UnitChange], stored: () -> [String: StoredUnitSpec], hasSelector: () -> Bool
    ) -> (warnings: [String], refusal: String?) {
        let changes = changes.filter { $0.new?.text != $0.old?.spec.text }
        let new = IngressUse(changes.compactMap { one in one.new.map { (one.name, $0) } })
        guard !new.claims.isEmpty || new.port != nil else { return ([], nil) }
        let changed = Set(changes.map(\.name.description))
        let others = IngressUse(
            stored().filter { !changed.contains($0.key) }.sorted { $0.key < $1.key }
                .compactMap { name, unit in UnitName(exactly: name).map { ($0, unit.spec) } })
        let old = IngressUse(changes.compactMap { one in one.old.map { (one.name, $0.spec) } })
        var owners = DomainOwners()
        for claim in others.claims { _ = owners.add(claim) }
        if let refusal = owners.add(new.claims, namedBefore: old.claims) { return ([], refusal) }
        guard let claim = new.claims.first ?? others.claims.first,
            let port = new.port ?? others.port
        else { return ([], nil) }
        let conflict =
            "'\(port.unit)' has the host port \(port.number), which the ingress needs for the "
            + "domain '\(claim.domain)' of '\(claim.unit)'"
        guard !hasSelector() else {
            return (["\(conflict); keep it off the ingress machines"], nil)
        }
        return (
            [],
            "\(conflict). Give it a Domain= instead of the port, or keep the ingress off its "
                + "machines with 'martlet ingress configure --machines'"
        )
    }
}

/// The domains of some units, and the first of them that has a port of the ingress.
private struct IngressUse {
    var claims: [DomainClaim] = []
    var port: (unit: UnitName, number: UInt16)?

    init(_ units: [(UnitName, DesiredUnitRecord)]) {
        for (name, desired) in units {
            claims += DomainClaim.all(of: name.description, desired)
            guard port == nil else { continue }
            let spec = UnitSpec(desired.text, of: name)
            port = IngressHost.ports
                .first { spec.ports.contains($0) && !spec.optionalPorts.contains($0) }
                .map { (name, $0) }
        }
    }
}
