package import Base
package import ClusterModel
package import NetworkModel
internal import ServiceRegistration
package import Wire

/// How one domain is doing.
package struct DomainStatus: Equatable, Sendable {
    package enum Serving: Equatable, Sendable {
        /// Every ingress machine that is online sends its requests to an instance.
        case served
        /// It is expected to be served without the operator's help, once its service is healthy.
        case pending(String)
        case failed(String)
        /// It answers 503, because its units are stopped or have no instances.
        case stopped
    }

    package enum Certificate: Equatable, Sendable {
        /// Every ingress machine that serves has it. `renewalFailure` is that of the last order.
        case valid(DomainCertificate, renewalFailure: String?)
        case pending(String)
        /// It is missing or has expired, and the text says why.
        case failed(String)
        /// None is needed for a local name, and the text says why none is ordered.
        case selfSigned(String)
        /// TLS ends in front of the cluster.
        case external
        /// It is a port, whose bytes the ingress passes on unchanged.
        case unneeded
    }

    package let host: String
    /// Empty for the whole host.
    package let path: String
    package let namespace: String
    package let services: [String]
    package let serving: Serving
    package let certificate: Certificate

    package var isPort: Bool { IngressRecords.isPort(host) }

    /// For a port it is such as "2222/tcp".
    package var url: String { isPort ? host : "https://\(host)\(path)/" }

    /// Whether waiting is expected to change nothing more.
    package var isSettled: Bool {
        if case .pending = serving { return false }
        if case .pending = certificate { return false }
        return true
    }
}

extension ClusterView {
    /// The domains that the units of a namespace name, sorted. The namespace is "" for units that have
    /// none, and nil for all. The view needs the kinds `units`, `machines` and `network`.
    package func domainStatuses(in namespace: String?, at now: Instant) -> [DomainStatus] {
        let claims = desiredStates.sorted { $0.key < $1.key }
            .filter { namespace == nil || ServiceID.namespace(of: $0.key) == namespace }
            .flatMap { DomainClaim.all(of: $0.key, $0.value) }
        let index = CertificateIndex(ingress.certificates)
        let served = ServedState(self)
        return Dictionary(grouping: claims) { "\($0.domain) \($0.namespace)" }
            .sorted { $0.key < $1.key }.map { _, claims in
                let (domain, serving) = (claims[0].domain, served.serving(of: claims))
                return DomainStatus(
                    host: domain.host, path: domain.path, namespace: claims[0].namespace,
                    services: claims.map(\.target.service).withoutRepeats, serving: serving,
                    certificate: served.installed(certificateState(of: domain.host, index, at: now))
                )
            }
    }

    /// The ingress machines that are online.
    package var ingressMachines: [String] {
        (network.ingress?.machines ?? []).filter { machines[$0] != nil }
    }

    /// What the store has for the host, whether or not the machines have it yet.
    package func certificateState(of host: String, _ index: CertificateIndex, at now: Instant)
        -> DomainStatus.Certificate
    {
        guard !IngressRecords.isPort(host) else { return .unneeded }
        guard !ingress.endsTLSInFront(of: host) else { return .external }
        let best = index.best(for: host, at: now)?.certificate
        let refusal = ingress.refusalToOrder(host, index)
        let failure = refusal == nil ? orderFailure(of: host, at: now) : nil
        if let best, !best.hasExpired(at: now) { return .valid(best, renewalFailure: failure) }
        if let best, let reason = best.isOwn ? "add a new one" : refusal ?? failure {
            return .failed("it expired at \(best.end.utcText); \(reason)")
        }
        if let refusal {
            return AcmeDirectory.isLocal(host) ? .selfSigned(refusal) : .failed(refusal)
        }
        if let failure { return .failed(failure) }
        let (order, next) = (ingress.order(of: host), ingress.nextOrder(of: host))
        if order.isRunning(at: now) { return .pending("'\(order.machine)' is ordering it") }
        return .pending(next > now ? "it is ordered at \(next.utcText)" : "it waits to be ordered")
    }

    /// Whether every ingress machine that can serve has the certificate.
    package func isInstalled(_ certificate: DomainCertificate) -> Bool {
        ServedState(self).has(certificate)
    }

    /// Why the host's last order has failed, or why the next one cannot begin.
    package func orderFailure(of host: String, at now: Instant) -> String? {
        let next = ingress.nextOrder(of: host)
        let orderer = network.ingress?.orderer ?? ""
        if next <= now, let reason = ingress.statuses[orderer]?.orderFailure, !reason.isEmpty {
            return "'\(orderer)' cannot order certificates: \(reason)"
        }
        let isLate = ingress.renewalWindow(of: host).map { $0.end <= now.nanoseconds } == true
        let warning = isLate ? "the CA wants it replaced now, and may have revoked it; " : ""
        return ingress.order(of: host).lastFailure(at: now).map {
            warning + "the order failed, and is repeated at \(next.utcText): \($0)"
        }
    }
}

/// What the ingress machines that are online report.
private struct ServedState {
    private let view: ClusterView
    private let statuses: [(machine: String, status: IngressStatus)]
    /// For each certificate and each domain without an instance, the machines that report it.
    private var holders: [String: Int] = [:]
    private var unavailable: Set<String> = []
    private let failures: [String: String]

    init(_ view: ClusterView) {
        (self.view, failures) = (view, view.ingress.domainFailures(on: view.ingressMachines))
        statuses = view.ingressMachines.map { ($0, view.ingress.statuses[$0] ?? IngressStatus()) }
        for (_, status) in statuses where status.failure.isEmpty {
            for id in Set(status.certificates) { holders[id, default: 0] += 1 }
            unavailable.formUnion(status.unavailable)
        }
    }

    /// The claims are those of one namespace for one domain.
    func serving(of claims: [DomainClaim]) -> DomainStatus.Serving {
        let domain = claims[0].domain
        let record = view.ingress.domains[domain.host] ?? DomainRecord()
        let targets = record.rules.first { $0.path == domain.path }?.services ?? []
        guard record.namespace == claims[0].namespace,
            claims.allSatisfy({ targets.contains($0.target) })
        else {
            let refused = record.refused.first { one in claims.contains { $0.unit == one.unit } }
            return refused.map { .failed($0.reason) } ?? .pending("the scheduler has yet to see it")
        }
        guard !statuses.isEmpty else { return .failed("no ingress machine is online") }
        if let broken = statuses.first(where: { !$0.status.failure.isEmpty }) {
            return .failed("'\(broken.machine)' cannot serve it: \(broken.status.failure)")
        }
        if let failure = failures[domain.description] { return .failed(failure) }
        let late = statuses.first {
            !$0.status.isServing || $0.status.generation < record.generation
        }
        if let late { return .pending("'\(late.machine)' has yet to serve it") }
        guard unavailable.contains(domain.description) else { return .served }
        let isWanted = claims.contains { view.desiredStates[$0.unit]?.target == .launched }
        return isWanted ? .pending("its service has no healthy instance") : .stopped
    }

    func installed(_ state: DomainStatus.Certificate) -> DomainStatus.Certificate {
        guard case .valid(let certificate, _) = state, !has(certificate) else { return state }
        return .pending("the ingress machines are loading it")
    }

    func has(_ certificate: DomainCertificate) -> Bool {
        let serving = statuses.count { $0.status.failure.isEmpty }
        return holders[certificate.id, default: 0] >= serving
    }
}

extension IngressRecords {
    /// Why one of these machines does not serve a domain or a port, by its name.
    package func domainFailures(on machines: [String]) -> [String: String] {
        let all = machines.flatMap { name in
            (statuses[name]?.domainFailures ?? []).map {
                ($0.domain, "'\(name)' cannot serve it: \($0.reason)")
            }
        }
        return Dictionary(all) { first, _ in first }
    }
}

extension Instant {
    /// RFC 3339 in whole seconds, for an instant that counts from 1970.
    package var utcText: String { UTC.text(seconds: nanoseconds / 1_000_000_000) }
}
