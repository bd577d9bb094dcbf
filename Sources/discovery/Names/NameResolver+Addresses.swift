internal import Base
package import Catalog
package import DNS
internal import NetworkModel
internal import Wire

/// The names of service addresses and of single instances. They depend on the client's namespace, so
/// their answers are not cached.
extension NameResolver {
    /// `[INSTANCE.]NAME[.NAMESPACE]` below `svc` in the cluster's domain.
    func resolveService(_ labels: [String], _ question: Question, _ catalog: Catalog) -> Outcome {
        let found = addresses(of: labels.count == 1 ? labels + [ownNamespace] : labels, catalog)
        return .answer(
            found.map { records($0, question) } ?? missing(labels.isEmpty ? .noError : .noSuchName),
            about: nil)
    }

    /// What a container may leave out: everything after the service, or after its namespace. A bare
    /// name means a service of another namespace only if the two share a network. Nil if the name is not the cluster's.
    func resolveShortName(_ question: Question, _ catalog: Catalog) -> Outcome? {
        var labels = question.name.labels
        guard clientNamespace != nil, catalog.plan.hasTunnels(machine) else { return nil }
        // podman puts this search domain first in a network that has its own DNS.
        if labels.count == 3, labels.suffix(2) == ["dns", "podman"] { labels.removeLast(2) }
        if labels.count > 2, labels.last == "svc" { labels.removeLast() }
        let found =
            addresses(ofDotted: question, catalog)
            ?? addresses(of: labels + [ownNamespace], catalog) ?? addresses(of: labels, catalog)
            ?? (labels.count == 1 ? addresses(ofInstance: labels[0], catalog) : nil)
            ?? addresses(ofDockerName: labels, catalog) ?? addresses(ofShared: question, catalog)
        return found.map { .answer(foreign(records($0, question)), about: nil) }
    }

    /// A service of another namespace that is in one of the client's networks.
    private func addresses(ofShared question: Question, _ catalog: Catalog) -> [IPAddress]? {
        let labels = question.name.labels
        let name = ServiceID.name(forDotted: labels.joined(separator: "."))
        guard catalog.plan.isolatesAny, isVisible(name),
            labels.count == 1 || question.wants(.a) || question.wants(.aaaa)
        else { return nil }
        let shared = catalog.services(named: spelled(name)).first {
            catalog.plan.networks(of: $0).contains(where: clientNetworks.contains)
        }
        return shared.flatMap(catalog.plan.address).flatMap { IPAddress($0.description) }.map {
            [$0]
        }
    }

    /// The service that a container of the network asks for in vain, because its machine has left the network.
    package func lostService(_ question: Question, from client: String, in catalog: Catalog)
        -> String?
    {
        guard !catalog.plan.hasTunnels(machine), (1...2).contains(question.name.labels.count),
            let address = IPv4Address(client), catalog.plan.range?.contains(address) == true
        else { return nil }
        let labels = question.name.labels + [ownNamespace]
        return service(labels[0], in: labels[1], catalog)?.description
    }

    /// The record of authority is that of the cluster's own domain.
    func foreign(_ answer: Answer) -> Answer {
        var answer = answer
        answer.authority = []
        return answer
    }

    var ownNamespace: String {
        clientNamespace.flatMap { $0.isEmpty ? nil : $0.lowercased() } ?? "default"
    }

    /// For `[INSTANCE.]NAME.NAMESPACE`; nil if there is no such name. Without the container network,
    /// a service has the address of its route, or else those of its instances.
    func addresses(of labels: [String], _ catalog: Catalog) -> [IPAddress]? {
        guard (2...3).contains(labels.count),
            let id = service(labels[labels.count - 2], in: labels[labels.count - 1], catalog)
        else { return nil }
        guard labels.count == 2 else {
            let named = catalog[id].instances.filter {
                [$0.hostName, $0.machine.lowercased()].contains(labels[0])
            }
            return named.isEmpty ? nil : addresses(of: named, catalog)
        }
        let own = catalog.plan.hasTunnels(machine) ? catalog.plan.address(of: id) : nil
        return (own?.description ?? catalog.route(of: id).flatMap { RouteAddress($0)?.host })
            .flatMap { IPAddress($0) }.map { [$0] } ?? addresses(of: catalog[id].routable, catalog)
    }

    /// An imported Kubernetes Service has its namespace in its name too.
    func service(_ name: String, in namespace: String, _ catalog: Catalog) -> ServiceID? {
        let spellings = namespace == "default" ? ["", namespace] : [namespace]
        return [name, "\(namespace)_\(name)"].filter(isVisible)
            .flatMap { catalog.services(named: spelled($0)) }
            .first { spellings.contains($0.namespace.lowercased()) }
    }

    private func addresses(ofInstance name: String, _ catalog: Catalog) -> [IPAddress]? {
        let named = catalog.services.filter {
            $0.namespace == clientNamespace && isVisible($0.name)
        }
        .flatMap { catalog[$0].instances }.filter { $0.hostName == name }
        return named.isEmpty ? nil : addresses(of: named, catalog)
    }

    func addresses(of instances: [Instance], _ catalog: Catalog) -> [IPAddress] {
        instances.compactMap { catalog.plan.endpoint(of: $0, from: machine) }
            .compactMap { IPAddress($0.address) }
    }

    /// The instance as `NAME.service` shows it. A host port that the unit has chosen keeps the machine's
    /// address, because clients connect to that port.
    func located(_ instance: Instance, _ catalog: Catalog) -> Instance? {
        guard let endpoint = catalog.plan.endpoint(of: instance, from: machine) else { return nil }
        guard endpoint.isContainer, !instance.hasChosenHostPort else { return instance }
        var located = instance
        (located.address, located.port) = (endpoint.address, UInt32(endpoint.port))
        return located
    }

    /// The service that `NAME.service` and `NAME.route` mean: that of the client's namespace if there is
    /// one, and otherwise what the name means on a machine.
    func service(named name: String, _ catalog: Catalog) -> ServiceID? {
        let name = spelled(name)
        return catalog.services(named: name).first { $0.namespace == clientNamespace }
            ?? catalog.resolve(name)
    }

    /// Nil if the answer depends on the client.
    func cacheSubject(_ name: String, _ catalog: Catalog) -> Subject? {
        catalog.services(named: spelled(name)).count > 1 || name.utf8.contains(UInt8(ascii: ":"))
            ? nil : NameResolver.subject(name)
    }
}
