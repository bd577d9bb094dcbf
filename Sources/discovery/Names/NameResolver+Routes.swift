internal import Catalog
internal import DNS
internal import Wire

/// The names of routes: `NAME.route` in the cluster's domain, and Kubernetes' names of Services.
extension NameResolver {
    static let kubernetesDomain = DomainName(["cluster", "local"])

    /// `NAME.NAMESPACE.svc` is the service `NAMESPACE_NAME`, or `NAME` in the namespace `default`.
    /// No such name is forwarded.
    func resolveKubernetes(_ labels: [String], _ question: Question, _ catalog: Catalog) -> Outcome
    {
        guard labels.count == 3, labels[2] == "svc" else {
            let isParent = labels.isEmpty || labels.count < 3 && labels.last == "svc"
            return .answer(Answer(code: isParent ? .noError : .noSuchName), about: nil)
        }
        let service = labels[1] == "default" ? labels[0] : "\(labels[1])_\(labels[0])"
        var answer = routeAnswer(service, question, catalog)
        // The record of authority is that of the cluster's own domain.
        answer.authority = []
        return .answer(answer, about: NameResolver.subject(service))
    }

    func route(_ service: String, _ question: Question, _ catalog: Catalog) -> Outcome {
        .answer(routeAnswer(service, question, catalog), about: NameResolver.subject(service))
    }

    /// The address in the service's Route label.
    private func routeAnswer(_ service: String, _ question: Question, _ catalog: Catalog) -> Answer
    {
        let labels = catalog[spelled(service)].instances.lazy.flatMap(\.labels)
        let endpoint = labels.first { $0.name == "Route" }?.value ?? ""
        guard isVisible(service), let address = IPAddress(String(endpoint.prefix { $0 != ":" }))
        else { return missing() }
        return records([address], question)
    }
}
