internal import Base
internal import Catalog
internal import DNS
internal import NetworkModel
internal import Wire

/// The names of routes: `NAME.route` in the cluster's domain, and Kubernetes' names of Services.
extension NameResolver {
    static let kubernetesDomain = DomainName(["cluster", "local"])

    /// Names that no imported Service has are forwarded, because a Kubernetes cluster may serve them.
    /// Without an upstream server they do not exist: an error would end a Pod's walk through its
    /// search domains.
    func resolveKubernetes(_ labels: [String], _ question: Question, _ catalog: Catalog) -> Outcome
    {
        if labels.last == "svc", let found = kubernetesAddresses(labels, catalog) {
            return .answer(foreign(records(found, question)), about: nil)
        }
        let isParent = labels.isEmpty || labels.count < 3 && labels.last == "svc"
        let negative = Answer(code: isParent ? .noError : .noSuchName)
        return isOwnNameInSearchDomain(labels, catalog)
            ? .answer(negative, about: nil) : .forwardOr(negative)
    }

    /// `NAME.NAMESPACE.svc` is the service `NAMESPACE_NAME`, or `NAME` in the namespace `default`.
    /// The labels may also be a shorter or longer beginning of its full name.
    private func kubernetesAddresses(_ labels: [String], _ catalog: Catalog) -> [IPAddress]? {
        let name = Array(labels.prefix(2) + labels.dropFirst(2).prefix { $0 != "svc" })
        let suffix = ["svc"] + NameResolver.kubernetesDomain.labels
        guard name.count >= 2, suffix.starts(with: labels.dropFirst(name.count)) else { return nil }
        if catalog.plan.hasTunnels(machine), let found = addresses(of: name, catalog) {
            return found
        }
        let isDefault = name[1] == "default"
        let id = catalog.services(named: spelled(isDefault ? name[0] : "\(name[1])_\(name[0])"))
            .first { ["", name[1]].contains($0.namespace) }
        return name.count == 2 ? routeAddress(id, catalog).map { [$0] } : nil
    }

    /// A Pod first tries each name with `NAMESPACE.svc.cluster.local`, `svc.cluster.local` and
    /// `cluster.local` appended. For the cluster's own names, that must not wait for an upstream server.
    private func isOwnNameInSearchDomain(_ labels: [String], _ catalog: Catalog) -> Bool {
        (labels.last == "svc" ? [0, 1, 2] : [0]).contains { appended in
            let typed = Array(labels.dropLast(appended))
            let name = DomainName(typed)
            return (name.labels(below: domain)?.count ?? 0) >= 2
                || name.labels(below: skyDomain) != nil
                || labels.count > 2 && kubernetesAddresses(typed, catalog) != nil
        }
    }

    func route(_ name: String, _ question: Question, _ catalog: Catalog) -> Outcome {
        let answer = routeAddress(service(named: name, catalog), catalog).map {
            records([$0], question)
        }
        return .answer(answer ?? missing(), about: cacheSubject(name, catalog))
    }

    /// The address in the service's Route label.
    private func routeAddress(_ service: ServiceID?, _ catalog: Catalog) -> IPAddress? {
        guard let service, isVisible(service.name) else { return nil }
        return catalog.route(of: service).flatMap { IPAddress(String($0.prefix { $0 != ":" })) }
    }
}
