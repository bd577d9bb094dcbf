package import AccessLog
package import Base
internal import HostNetwork
internal import IngressModel
internal import NetworkModel
internal import ServiceRegistration
internal import Wire

extension IngressState {
    /// The domains and the replicas behind `sites`, for the access log.
    package func requestDirectory(
        of sites: Sites, after previous: RequestDirectory?, at now: Instant
    ) -> RequestDirectory {
        var directory = RequestDirectory(after: previous, at: now)
        let unavailable = Set(sites.unavailable)
        var services: Set<ServiceID> = []
        for (host, record) in records.domains where ServiceDomain(host: host) != nil {
            for rule in record.rules {
                directory.add(
                    host: host, path: rule.path, of: record.namespace,
                    hasInstances: !unavailable.contains(host + rule.path))
                services.formUnion(
                    rule.services.map { ServiceID(namespace: record.namespace, name: $0.service) })
            }
        }
        for id in services {
            for instance in network.routable(id) ?? [] {
                guard let endpoint = network.plan.endpoint(of: instance, from: machine) else {
                    continue
                }
                directory.add(
                    unit: instance.unit, of: id.namespace, address: endpoint.address,
                    port: endpoint.port)
            }
        }
        return directory
    }
}
