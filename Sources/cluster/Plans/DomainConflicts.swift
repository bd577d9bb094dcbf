package import ClusterModel
internal import IngressModel
internal import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
package import Wire

extension UnitChange {
    /// Refuses a public port of another namespace. `services` are those of the changes' deployment.
    ///
    /// `read` returns a view with these kinds, and is called only if a change has such a port.
    package static func publicPortRefusal<Failure>(
        in changes: [UnitChange], services: [ProjectService],
        read: ([RecordKind]) throws(Failure) -> ClusterView
    ) throws(Failure) -> String? {
        let changes = changes.filter { !$0.isNoOp }
        let ports = changes.flatMap { change in
            change.new.map { PublicPort.all(of: change.name.description, $0) } ?? []
        }
        guard !ports.isEmpty else { return nil }
        return try PortOwners(read(PortOwners.kinds))
            .refusal(of: ports, changed: Set(changes.map(\.name.description)), services: services)
    }

    /// The ingress keeps a deployment's earlier ports for its rollback, so on an ingress machine no
    /// container could take one of them.
    package static func heldPortRefusal(in changes: [UnitChange]) -> String? {
        let changes = changes.filter { $0.new?.text != $0.old?.spec.text }
        let old = IngressUse(changes.compactMap { one in one.old.map { (one.name, $0.spec) } })
        guard !old.claims.isEmpty else { return nil }
        let new = IngressUse(changes.compactMap { one in one.new.map { (one.name, $0) } })
        return old.conflict(with: new).map {
            "\($0) until this deployment is complete. A host port has no 'allow', and is open to all "
                + "addresses. If that is meant, deploy without either first, and then with the host port"
        }
    }

    /// Refuses a domain of another namespace, and a host port that the ingress needs on every machine.
    ///
    /// `stored` is called only if a new or changed file has a domain or a host port.
    /// `hasSelector` says whether only some machines are ingress machines, and is called only for a port.
    package static func domainConflicts(
        in changes: [UnitChange], isDeployment: Bool, stored: () -> [String: StoredUnitSpec],
        hasSelector: () -> Bool
    ) -> (warnings: [String], refusal: String?) {
        let changes = changes.filter { $0.new?.text != $0.old?.spec.text }
        let new = IngressUse(changes.compactMap { one in one.new.map { (one.name, $0) } })
        guard !new.claims.isEmpty || !new.hostPorts.isEmpty else { return ([], nil) }
        let changed = Set(changes.map(\.name.description))
        let others = IngressUse(
            stored().filter { !changed.contains($0.key) }.sorted { $0.key < $1.key }
                .compactMap { name, unit in UnitName(exactly: name).map { ($0, unit.spec) } })
        let old = IngressUse(changes.compactMap { one in one.old.map { (one.name, $0.spec) } })
        var owners = DomainOwners()
        for claim in others.claims { _ = owners.add(claim) }
        if let refusal = owners.add(new.claims, namedBefore: old.claims) { return ([], refusal) }
        guard
            let conflict = new.conflict(with: new) ?? new.conflict(with: others)
                ?? others.conflict(with: new)
        else {
            let held = isDeployment ? heldPortRefusal(in: changes) : nil
            return ([], held != nil && !hasSelector() ? held : nil)
        }
        guard !hasSelector() else {
            return (["\(conflict); keep it off the ingress machines"], nil)
        }
        return (
            [],
            "\(conflict). Give it a Domain= or an IngressPort= instead of the port, or keep the "
                + "ingress off its machines with 'martlet ingress configure --machines'"
        )
    }
}

/// The domains and the host ports of some units.
private struct IngressUse {
    var claims: [DomainClaim] = []
    /// The first unit that has each.
    var hostPorts: [PortRange: UnitName] = [:]

    init(_ units: [(UnitName, DesiredUnitRecord)]) {
        for (name, desired) in units {
            claims += DomainClaim.all(of: name.description, desired)
            let spec = UnitSpec(desired.text, of: name)
            let udp = PortOpening.all(in: UnitFile(desired.text), of: name).map(\.ports).filter(
                \.isUDP)
            for number in spec.ports where !spec.optionalPorts.contains(number) {
                let port = PortRange(number, isUDP: udp.contains { $0.numbers.contains(number) })
                hostPorts[port] = hostPorts[port] ?? name
            }
        }
    }

    /// A host port of `other` that the ingress needs for one of these claims. It opens 80 and 443
    /// for any claim.
    func conflict(with other: IngressUse) -> String? {
        for claim in claims {
            let needed =
                [claim.domain.port].compactMap { $0 } + IngressHost.ports.map { PortRange($0) }
            for port in needed {
                guard let unit = other.hostPorts[port] else { continue }
                return "'\(unit)' has the host port \(port.span), which the ingress needs for "
                    + "\(ServiceDomain.title(of: "\(claim.domain)")) of '\(claim.unit)'"
            }
        }
        return nil
    }
}
