internal import Base
package import ClusterModel
internal import NetworkModel
internal import ServiceRegistration
internal import Wire

/// Everything in the cluster that has a claim to a domain.
struct ClusterClaims: Sendable {
    private struct Parsed: Sendable {
        var versions: [DesiredUnitRecord]
        var claims: [DomainClaim]
    }

    /// Those of the stored units. During a rolling update the instances of the previous file keep
    /// their domains.
    private(set) var stored: [DomainClaim] = []
    /// Those that only a running deployment has: of the units that a rollback would return to, and of
    /// those that it has yet to write. They take no request away from a stored unit of their project
    /// that had it before.
    private(set) var reserved: [DomainClaim] = []
    private var parsed: [String: Parsed] = [:]

    /// Only the files that have changed since the last call are parsed.
    mutating func read(_ view: ClusterView) {
        let earlier = exchange(&parsed, with: [:])
        let isPermitted = { (claim: DomainClaim) -> Bool in
            let confined = ConfinedProjects(view)
            return claim.domain.port.map { confined.permits(port: $0, in: claim.namespace) }
                ?? confined.permits(host: claim.domain.host, in: claim.namespace)
        }
        let files = view.desiredStates.map { unit, desired in
            var previous = desired
            previous.text = view.unfinishedUpdate(of: unit)?.before ?? ""
            return (unit, [desired, previous])
        }
        stored = claims(of: files, as: "stored", earlier).filter(isPermitted)
        let changing = view.projects.filter { $1.isChangingUnits }
        let before = changing.flatMap { view.files(ofProject: $0.key, \.before) }
        let wanted = changing.filter { $1.phase == .deploying && $1.hasWrittenUnits }
            .flatMap { view.files(ofProject: $0.key, \.wanted) }
        let domains = Set(stored.map { "\($0.domain) \($0.namespace)" })
        reserved = claims(of: before, as: "before", earlier).filter {
            !domains.contains("\($0.domain) \($0.namespace)")
        }
        let present = stored + reserved
        let hosts = Set(present.map { "\($0.domain.host) \($0.namespace)" })
        reserved += claims(of: wanted, as: "wanted", earlier).filter { claim in
            let names = [claim.domain.host, claim.wildcard].compactMap { $0 }
            return !names.contains { hosts.contains("\($0) \(claim.namespace)") }
        }
        reserved = reserved.filter(isPermitted)
    }

    private mutating func claims(
        of files: [(unit: String, versions: [DesiredUnitRecord])], as kind: String,
        _ earlier: [String: Parsed]
    ) -> [DomainClaim] {
        var found: [(unit: String, claims: [DomainClaim])] = []
        for (unit, versions) in files {
            let key = "\(kind) \(unit)"
            let entry =
                earlier[key].flatMap { $0.versions == versions ? $0 : nil }
                ?? Parsed(
                    versions: versions, claims: versions.flatMap { DomainClaim.all(of: unit, $0) })
            parsed[key] = entry
            if !entry.claims.isEmpty { found.append((unit, entry.claims)) }
        }
        return found.sorted { $0.unit < $1.unit }.flatMap(\.claims)
    }

    /// The order in which they are granted: a namespace that has a host keeps it.
    func ranked(in view: ClusterView) -> [DomainClaim] {
        let isHeld = { (claim: DomainClaim) in
            view.ingress.domains[claim.domain.host]
                .map { !$0.rules.isEmpty && $0.namespace == claim.namespace } == true
        }
        let all = stored + reserved
        return all.filter(isHeld) + all.filter { !isHeld($0) }
    }
}

extension ProjectRecord {
    /// Its domains and ports have been granted then.
    var hasWrittenUnits: Bool { services.contains { $0.step != .notApplied } }
}

extension ClusterView {
    /// Why a deployment that has written no unit yet cannot have its domains or its public ports, by
    /// project. Of two that want the same, the one that was stored first gets it, so every leader
    /// decides alike.
    package func claimRefusals() -> [String: String] {
        let waiting = projects.filter { $1.phase == .deploying && !$1.hasWrittenUnits }.keys
            .sorted { (projectRevisions[$0] ?? 0, $0) < (projectRevisions[$1] ?? 0, $1) }
            .map { project in
                let ports = PortOwners.ports(of: files(ofProject: project, \.wanted), self)
                return (project: project, claims: wantedClaims(ofProject: project), ports: ports)
            }
            .filter { !$0.claims.isEmpty || !$0.ports.isEmpty }
        guard !waiting.isEmpty else { return [:] }
        var (all, owners, refusals) = (ClusterClaims(), DomainOwners(), [String: String]())
        all.read(self)
        for claim in all.ranked(in: self) { _ = owners.add(claim) }
        var portOwners = PortOwners(self)
        for (project, claims, ports) in waiting {
            var granted = owners
            refusals[project] =
                portOwners.refusal(of: ports, services: projects[project]?.services ?? [])
                ?? granted.add(claims, namedBefore: all.stored)
            guard refusals[project] == nil else { continue }
            owners = granted
            portOwners.grant(ports)
        }
        return refusals
    }

    private func wantedClaims(ofProject project: String) -> [DomainClaim] {
        files(ofProject: project, \.wanted).flatMap { unit, versions in
            versions.flatMap { DomainClaim.all(of: unit, $0) }
        }
    }

    /// One version of each unit that the project's deployment changes. Only its own namespace counts.
    func files(ofProject project: String, _ version: (ProjectUnit) -> ProjectUnitState?)
        -> [(unit: String, versions: [DesiredUnitRecord])]
    {
        (projects[project]?.services ?? []).compactMap { service in
            guard ServiceID.namespace(of: service.unit) == project,
                let state = projectUnits[service.unit].flatMap(version)
            else { return nil }
            var file = DesiredUnitRecord(text: state.text)
            file.count = state.count
            return (service.unit, [file])
        }
    }
}
