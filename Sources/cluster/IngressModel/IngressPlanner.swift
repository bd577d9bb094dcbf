internal import Base
package import ClusterModel
internal import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
package import Wire

/// Compares the stored domains and ingress machines with those that the records call for.
package struct IngressPlanner: Sendable {
    private var claims = ClusterClaims()

    package init() {}

    /// Whether a change of this key can change the plan.
    package static func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        switch RecordKind(key: key) {
        case .units, .rollingUpdates, .projects, .confinements: true
        case .machines, .marks, .nodes: !view.ingress.domains.isEmpty
        case .network:
            key == SystemKeys.ingressHead || key == SystemKeys.ingressSettings
                || key.starts(with: SystemKeys.domains) || key.starts(with: SystemKeys.ingressPorts)
        default: false
        }
    }

    /// The next write; nil if the stored plan is right. `leader` is the machine that runs this.
    package mutating func transaction(for view: ClusterView, leader: String) -> TxnRequest? {
        let old = view.network.ingress
        let generation = (old?.generation ?? 0) + 1
        let domains = domains(view, generation: generation)
        let isServed = domains.values.contains { !$0.rules.isEmpty }
        let head = IngressHead(
            generation: generation, machines: isServed ? IngressPlanner.machines(view) : [],
            orderer: isServed ? leader : "", ports: IngressPlanner.ports(domains),
            secrets: IngressPlanner.secrets(domains))
        let changes = IngressPlanner.changes(view, domains)
        var previous = old ?? IngressHead()
        previous.generation = generation
        guard !changes.isEmpty || head != previous else { return nil }
        let key = SystemKeys.ingressHead
        let guardOfHead =
            old.map { Compare(target: .value, key: key, value: $0.encoded) }
            ?? Compare(target: .mod, key: key, number: 0)
        return TxnRequest(
            compare: [guardOfHead],
            success: Array(changes.prefix(IngressLimits.batch)) + [.put(key, head.encoded)])
    }

    /// Deletions come first, so that no batch leaves a name with two owners.
    private static func changes(_ view: ClusterView, _ new: [String: DomainRecord]) -> [Operation] {
        let old = view.ingress.domains
        let known = knownMachines(view)
        let removed = view.ingress.statuses.keys.filter { !known.contains($0) }.sorted()
        let hosts =
            old.keys.filter { new[$0] == nil }.sorted()
            + new.keys.filter { new[$0] != old[$0] }.sorted()
        return hosts.map { Operation.write(IngressRecords.key(ofHost: $0), new[$0]?.encoded) }
            + removed.map { Operation.delete(SystemKeys.ingressStatuses + $0.utf8) }
    }

    private static func ports(_ domains: [String: DomainRecord]) -> [IngressPort] {
        domains.filter { IngressRecords.isPort($0.key) }.sorted { $0.key < $1.key }
            .compactMap { name, record in
                record.rules.first.map {
                    IngressPort(name: name, namespace: record.namespace, targets: $0.services)
                }
            }
    }

    private static func secrets(_ domains: [String: DomainRecord]) -> [String] {
        let names = domains.values.flatMap { record in
            record.rules.compactMap { $0.knownOptions?.secret(in: record.namespace) }
        }
        return Set(names).sorted()
    }

    private static func knownMachines(_ view: ClusterView) -> Set<String> {
        Set(view.machineNames).union(view.nodes.keys)
    }

    /// The labels of a machine that is offline are unknown, so it stays what it was.
    private static func machines(_ view: ClusterView) -> [String] {
        let selector = view.ingress.settings.selector.map { try? Requirement($0) }
        let before = Set(view.network.ingress?.machines ?? [])
        return knownMachines(view).sorted().filter { name in
            guard let record = view.machines[name] else { return before.contains(name) }
            // No client reaches it there, and an ingress machine has the domains' private keys.
            guard !selector.isEmpty || !view.network.isBehindNAT(name) else { return false }
            let labels = record.labels(marked: view.marks[name])
            return selector.allSatisfy { requirement in
                let found = labels.filter { $0.name == requirement?.label }.map(\.value)
                return requirement?.isMet(by: found) == true
            }
        }
    }

    private mutating func domains(_ view: ClusterView, generation: UInt64)
        -> [String: DomainRecord]
    {
        let old = view.ingress.domains
        claims.read(view)
        var (owners, records) = (DomainOwners(), [String: DomainRecord]())
        for claim in claims.ranked(in: view) {
            let refusal = owners.add(claim)
            records[claim.domain.host, default: DomainRecord()].add(claim, refusal: refusal)
        }
        for (host, record) in records {
            let isSame = old[host].map {
                ($0.namespace, $0.rules) == (record.namespace, record.rules)
            }
            records[host]?.generation = isSame == true ? old[host]?.generation ?? 0 : generation
        }
        return records
    }
}

extension DomainRecord {
    fileprivate mutating func add(_ claim: DomainClaim, refusal: String?) {
        if let refusal {
            guard refused.count < IngressLimits.refusals,
                !refused.contains(where: { $0.unit == claim.unit })
            else { return }
            return refused.append(RefusedClaim(unit: claim.unit, reason: refusal))
        }
        namespace = claim.namespace
        let path = claim.domain.path
        let index = rules.firstIndex { $0.path >= path } ?? rules.count
        if index == rules.count || rules[index].path != path {
            rules.insert(IngressRule(path: path), at: index)
        }
        rules[index].add(claim)
    }
}
