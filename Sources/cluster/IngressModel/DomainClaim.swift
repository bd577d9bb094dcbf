internal import Base
internal import ClusterModel
internal import NetworkModel
package import ServiceRegistration
internal import UnitFiles
package import Wire

/// A domain that a unit file names for one of its services.
package struct DomainClaim: Equatable, Sendable {
    package let domain: ServiceDomain
    package let unit: String
    /// Empty for a unit that has none.
    package let namespace: String
    let target: IngressTarget

    /// The wildcard that would match its host.
    var wildcard: String? { ServiceDomain.wildcard(of: domain.host) }

    package static func all(of unit: String, _ desired: DesiredUnitRecord) -> [DomainClaim] {
        guard desired.text.utf8.contains("Domain".utf8), let name = UnitName(exactly: unit) else {
            return []
        }
        let services = ServiceSections.declared(in: desired.text, of: name) {
            desired.instanceCount(UnitSpec(desired.text, of: name)) ?? 0
        }
        let namespace = ServiceID.namespace(of: unit)
        return services.flatMap { service in
            let target = IngressTarget(service: service.name, port: UInt32(service.port))
            return service.domains.map {
                DomainClaim(domain: $0, unit: unit, namespace: namespace, target: target)
            }
        }
    }
}

/// The namespace of each host. A wildcard and the names that it matches have one owner.
package struct DomainOwners {
    private var owners: [String: DomainClaim] = [:]
    /// For each wildcard, a claim of each namespace that has a name which it would match.
    private var below: [String: [String: DomainClaim]] = [:]
    private var paths: [String: Set<String>] = [:]

    package init() {}

    /// Grants the claims of a change, or returns why it is refused. A namespace that names a domain
    /// already must stay able to change, even if another names it too.
    package mutating func add(_ claims: [DomainClaim], namedBefore: [DomainClaim]) -> String? {
        let named = Set(namedBefore.map { "\($0.domain) \($0.namespace)" })
        for claim in claims {
            guard let reason = add(claim), !named.contains("\(claim.domain) \(claim.namespace)")
            else { continue }
            return "'\(claim.unit)' cannot have the domain '\(claim.domain)': \(reason)"
        }
        return nil
    }

    /// Grants the claim, or returns why not.
    package mutating func add(_ claim: DomainClaim) -> String? {
        let (host, path) = (claim.domain.host, claim.domain.path)
        let wildcard = claim.wildcard
        let rivals =
            [owners[host], wildcard.flatMap { owners[$0] }].compactMap { $0 }
            + (owners[host] == nil ? below[host] ?? [:] : [:]).values.sorted { $0.unit < $1.unit }
        if let rival = rivals.first(where: { $0.namespace != claim.namespace }) {
            return "'\(rival.domain.host)' belongs to '\(rival.unit)', and two namespaces cannot "
                + "share a domain"
        }
        guard owners[host] != nil || owners.count < IngressLimits.hosts else {
            return "a cluster can have \(IngressLimits.hosts) hosts at most"
        }
        guard paths[host]?.contains(path) == true || paths[host]?.count ?? 0 < IngressLimits.paths
        else { return "a host can have \(IngressLimits.paths) paths at most" }
        paths[host, default: []].insert(path)
        guard owners[host] == nil else { return nil }
        owners[host] = claim
        if let wildcard { below[wildcard, default: [:]][claim.namespace] = claim }
        return nil
    }
}
