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
    let options: DomainOptions

    /// The secret with its passwords, by its name in the whole cluster.
    var secret: String? { options.secret(in: namespace) }

    /// The wildcard that would match its host.
    var wildcard: String? { ServiceDomain.wildcard(of: domain.host) }

    package static func all(of unit: String, _ desired: DesiredUnitRecord) -> [DomainClaim] {
        guard ["Domain", "IngressPort"].contains(where: { desired.text.utf8.contains($0.utf8) }),
            let name = UnitName(exactly: unit)
        else { return [] }
        let services = ServiceSections.declared(in: desired.text, of: name) {
            desired.instanceCount(UnitSpec(desired.text, of: name)) ?? 0
        }
        let namespace = ServiceID.namespace(of: unit)
        return services.flatMap { service in
            let target = IngressTarget(service: service.name, port: UInt32(service.port))
            return service.ingressEntries.map {
                DomainClaim(
                    domain: $0.domain, unit: unit, namespace: namespace, target: target,
                    options: $0.options)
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
    private var ports = 0
    private var secrets: Set<String> = []

    package init() {}

    /// Grants the claims of a change, or returns why it is refused. A namespace that names a domain
    /// already must stay able to change, even if another names it too.
    package mutating func add(_ claims: [DomainClaim], namedBefore: [DomainClaim]) -> String? {
        let named = Set(namedBefore.map { "\($0.domain) \($0.namespace)" })
        for claim in claims {
            guard let reason = add(claim), !named.contains("\(claim.domain) \(claim.namespace)")
            else { continue }
            return
                "'\(claim.unit)' cannot have \(ServiceDomain.title(of: "\(claim.domain)")): \(reason)"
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
                + "share a \(claim.domain.port == nil ? "domain" : "port")"
        }
        guard owners[host] != nil || owners.count < IngressLimits.hosts else {
            return "a cluster can have \(IngressLimits.hosts) hosts at most"
        }
        guard paths[host]?.contains(path) == true || paths[host]?.count ?? 0 < IngressLimits.paths
        else { return "a host can have \(IngressLimits.paths) paths at most" }
        let isNewPort = owners[host] == nil && claim.domain.port != nil
        guard !isNewPort || ports < IngressLimits.ports else {
            return "the ingress can have \(IngressLimits.ports) ports at most"
        }
        if let secret = claim.secret {
            guard secrets.contains(secret) || secrets.count < IngressLimits.secrets else {
                return
                    "the domains can have \(IngressLimits.secrets) secrets with passwords at most"
            }
            secrets.insert(secret)
        }
        paths[host, default: []].insert(path)
        guard owners[host] == nil else { return nil }
        if isNewPort { ports += 1 }
        owners[host] = claim
        if let wildcard { below[wildcard, default: [:]][claim.namespace] = claim }
        return nil
    }
}
