internal import Base
internal import Catalog
internal import DNS
internal import NetworkModel
internal import Wire

/// The names that Docker gives the services of a project. They resolve only within its namespace.
/// Each function returns nil if the name is not one of them.
extension NameResolver {
    /// Such a name may be public too. As in Docker, its other records come from upstream.
    func addresses(ofDotted question: Question, _ catalog: Catalog) -> [IPAddress]? {
        let labels = question.name.labels
        guard labels.count > 1, question.wants(.a) || question.wants(.aaaa) else { return nil }
        return addresses(ofOwn: labels.joined(separator: "."), catalog)
    }

    /// In the project "shop", Compose has "shop-api-1", formerly "shop_api_1", and Swarm has "shop_api"
    /// and "tasks.api". The default network's name may follow each, as in "api.shop_default".
    func addresses(ofDockerName labels: [String], _ catalog: Catalog) -> [IPAddress]? {
        var labels = labels[...]
        if labels.count > 1, labels.last.flatMap(withoutProject) == "default" {
            labels.removeLast()
        }
        if labels.count > 1, labels.first == "tasks" {
            return addresses(ofTasks: labels.dropFirst().joined(separator: "."), catalog)
        }
        let name = labels.joined(separator: ".")
        guard let rest = withoutProject(name) else {
            return labels.count == 1 ? addresses(ofOwn: name, catalog) : nil
        }
        return addresses(ofReplica: rest, catalog) ?? addresses(ofOwn: rest, catalog)
    }

    /// What follows the project's name and a separator. A namespace has '-' for Docker's '_'.
    private func withoutProject(_ name: String) -> String? {
        let prefix = ownNamespace + "-"
        guard name.lazy.map({ $0 == "_" ? "-" : $0 }).starts(with: prefix) else { return nil }
        return String(name.dropFirst(prefix.count))
    }

    private func ownService(_ name: String, _ catalog: Catalog) -> ServiceID? {
        service(ServiceID.name(forDotted: name), in: ownNamespace, catalog)
    }

    private func addresses(ofOwn name: String, _ catalog: Catalog) -> [IPAddress]? {
        addresses(of: [ServiceID.name(forDotted: name), ownNamespace], catalog)
    }

    /// All instances, healthy or not.
    private func addresses(ofTasks name: String, _ catalog: Catalog) -> [IPAddress]? {
        let id =
            ownService(name, catalog) ?? withoutProject(name).flatMap { ownService($0, catalog) }
        return id.map { addresses(of: catalog[$0].instances, catalog) }
    }

    /// For "api-2" or "api_2". Without an instance of that number, the first replica is the service
    /// itself: its unit may be no template, or may be restarting.
    private func addresses(ofReplica name: String, _ catalog: Catalog) -> [IPAddress]? {
        guard let separator = name.lastIndex(where: { "-_".contains($0) }) else { return nil }
        let (stem, number) = (String(name[..<separator]), name[separator...].dropFirst())
        guard UInt32(number) != nil, let id = ownService(stem, catalog) else { return nil }
        let named = catalog[id].instances.filter { $0.unit.hasSuffix("@\(number).service") }
        guard named.isEmpty else { return addresses(of: named, catalog) }
        return number == "1" ? addresses(ofOwn: stem, catalog) : nil
    }
}
