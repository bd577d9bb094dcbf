internal import Catalog
internal import DNS
internal import Wire

/// The names of routes: `NAME.route` in the cluster's domain, and Kubernetes' names of Services.
extension NameResolver {
    static let kubernetesDomain = DomainName(["cluster", "local"])

    /// Names that no imported Service has are forwarded, because a Kubernetes cluster may serve them.
    /// Without an upstream server they do not exist: an error would end a Pod's walk through its
    /// search domains.
    func resolveKubernetes(_ labels: [String], _ question: Question, _ catalog: Catalog) -> Outcome
    {
        if labels.count == 3, let (service, address) = kubernetesService(labels, catalog) {
            var answer = records([address], question)
            // The record of authority is that of the cluster's own domain.
            answer.authority = []
            return .answer(answer, about: NameResolver.subject(service))
        }
        let isParent = labels.isEmpty || labels.count < 3 && labels.last == "svc"
        let negative = Answer(code: isParent ? .noError : .noSuchName)
        return isOwnNameInSearchDomain(labels, catalog)
            ? .answer(negative, about: nil) : .forwardOr(negative)
    }

    /// `NAME.NAMESPACE.svc` is the service `NAMESPACE_NAME`, or `NAME` in the namespace `default`.
    /// The labels may also be a shorter or longer beginning of its full name.
    private func kubernetesService(_ labels: [String], _ catalog: Catalog) -> (String, IPAddress)? {
        let suffix = ["svc"] + NameResolver.kubernetesDomain.labels
        guard labels.count >= 2, suffix.starts(with: labels.dropFirst(2)) else { return nil }
        let service = labels[1] == "default" ? labels[0] : "\(labels[1])_\(labels[0])"
        return routeAddress(service, catalog).map { (service, $0) }
    }

    /// A Pod first tries each name with `NAMESPACE.svc.cluster.local`, `svc.cluster.local` and
    /// `cluster.local` appended. For the cluster's own names, that must not wait for an upstream server.
    private func isOwnNameInSearchDomain(_ labels: [String], _ catalog: Catalog) -> Bool {
        (labels.last == "svc" ? [0, 1, 2] : [0]).contains { appended in
            let typed = Array(labels.dropLast(appended))
            let name = DomainName(typed)
            return (name.labels(below: domain)?.count ?? 0) >= 2
                || name.labels(below: skyDomain) != nil
                || labels.count > 2 && kubernetesService(typed, catalog) != nil
        }
    }

    func route(_ service: String, _ question: Question, _ catalog: Catalog) -> Outcome {
        let answer = routeAddress(service, catalog).map { records([$0], question) }
        return .answer(answer ?? missing(), about: NameResolver.subject(service))
    }

    /// The address in the service's Route label.
    private func routeAddress(_ service: String, _ catalog: Catalog) -> IPAddress? {
        let labels = catalog[spelled(service)].instances.lazy.flatMap(\.labels)
        let endpoint = labels.first { $0.name == "Route" }?.value ?? ""
        return isVisible(service) ? IPAddress(String(endpoint.prefix { $0 != ":" })) : nil
    }
}
