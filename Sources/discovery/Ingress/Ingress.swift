/// What one machine's part of the ingress should be; see proto/ingress.proto.
///
/// - `IngressState` holds the records, and selects the sites and their instances.
/// - `ProxyConfig` renders haproxy's files, and the commands that change its instances.
/// - `CertificateOrders` decides what the ordering machine does next.
/// - `FloatingAddress` decides when this machine takes, keeps and gives up that address.
///
/// Invariants:
/// - Every name, path and address is validated again before it is rendered, whoever has stored it.
/// - haproxy's files alone describe what it serves. Its commands only spare a reload.
/// - A host is sent to the instances of its own namespace only.
///
/// Imports: `HostNetwork`, `IngressModel`, `NetworkModel`, `ServiceRegistration`, `Wire`, `Base`.
/// Never: sockets, files, clocks, keys, the store.
package import Base
package import HostNetwork
internal import IngressModel
package import NetworkModel
internal import ServiceRegistration
package import Wire

package struct IngressState: Sendable {
    package let machine: String
    package var network: NetworkRecords
    package private(set) var records = IngressRecords()
    /// What the certificates say whose keys this machine has, by name.
    package var installed: [String: DomainCertificate] = [:]
    /// This machine's own addresses.
    package var addresses: [String] = []
    package var hasIPv6 = true
    private var values: [[UInt8]: [UInt8]] = [:]

    package init(machine: String) {
        self.machine = machine
        network = NetworkRecords(machine: machine)
    }

    package var head: IngressHead { network.plan.ingress ?? IngressHead() }
    package var isIngressMachine: Bool { head.machines.contains(machine) }

    /// `value` is nil for a deleted key.
    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        guard IngressRecords.owns(key) else { return network.apply(key, value) }
        records.apply(key, value)
        values[key] = value
    }

    /// Deletes the records below the prefix that a new reading of the store does not have.
    package mutating func keep(only keys: Set<[UInt8]>, under prefix: [UInt8]) {
        network.keep(only: keys, under: prefix)
        for key in values.keys where key.starts(with: prefix) && !keys.contains(key) {
            apply(key, nil)
        }
    }

    /// What a start without the store needs, besides the keys.
    package var saved: SavedRecords {
        let passing = [
            SystemKeys.ingressStatuses, SystemKeys.certificateOrders, SystemKeys.floatingAddress,
        ]
        let own = values.filter { key, _ in !passing.contains { key.starts(with: $0) } }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }
        return SavedRecords(
            records: network.saved.records + own.map { SavedRecord(key: $0.key, value: $0.value) })
    }

    package func sites(at now: Instant) -> Sites {
        var certificates = installed
        // The record only says whose it is. It may arrive before or after the key.
        for name in installed.keys {
            certificates[name]?.directory = records.certificates[name]?.directory ?? ""
        }
        let (index, lost) = (CertificateIndex(certificates), network.lostInstances)
        var sites = Sites(listeners: listeners)
        for host in records.hosts where ServiceDomain(host: host) != nil {
            let record = records.domains[host] ?? DomainRecord()
            let certificate = index.best(for: host, at: now)?.certificate.id
            let isLocal = AcmeDirectory.isLocal(host) && records.directory.refusal(of: host) != nil
            sites.hosts.append(
                Sites.Host(
                    name: host, certificate: certificate, redirects: certificate != nil || !isLocal)
            )
            sites.generation = max(sites.generation, record.generation)
            for rule in record.rules { add(rule, of: host, record.namespace, lost, to: &sites) }
        }
        let thumbprint = records.account?.thumbprint ?? ""
        let isPlain = thumbprint.allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0))
        }
        sites.thumbprint = isPlain ? thumbprint : ""
        return sites
    }

    private func add(
        _ rule: IngressRule, of host: String, _ namespace: String, _ lost: [ServiceID: [Instance]],
        to sites: inout Sites
    ) {
        guard let domain = try? ServiceDomain(host + rule.path), domain.host == host,
            let first = rule.targets.first?.service, ServiceRegistration.isName(first)
        else { return }
        let identity = ([namespace] + rule.targets.map { "\($0.service) \($0.port)" }).joined(
            separator: "/")
        let name = "\(first).\(Hex.id(Hash64.of(Array(identity.utf8))))"
        sites.routes.append(Sites.Route(domain: domain.description, backend: name))
        guard sites.backends[name] == nil else { return }
        var seen: Set<String> = []
        sites.backends[name] = rule.targets.flatMap { target in
            let id = ServiceID(namespace: namespace, name: target.service)
            let live = network.routable(id)
            return servers(live ?? lost[id] ?? [], preferring: target.port)
        }.filter { seen.insert("\($0.address) \($0.port)").inserted }
    }

    /// A unit may register the service on several ports, and only one of them has the domain.
    private func servers(_ instances: [Instance], preferring port: UInt32) -> [Sites.Server] {
        let usable = instances.filter { $0.transport == .tcp }
        let matches = { (instance: Instance) in
            [instance.port, instance.containerPort].contains(port)
        }
        let matched = Set(usable.filter(matches).map { [$0.machine, $0.unit] })
        let chosen = usable.filter { matches($0) || !matched.contains([$0.machine, $0.unit]) }
            .compactMap { instance in server(instance).map { (instance.priority, $0) } }
        let priority = chosen.map(\.0).min()
        return chosen.filter { $0.0 == priority }.map(\.1)
    }

    /// Another machine's loopback address would lead to this machine's own local services.
    private func server(_ instance: Instance) -> Sites.Server? {
        guard let endpoint = network.plan.endpoint(of: instance, from: machine), endpoint.port > 0,
            AddressFamily(address: endpoint.address) != nil
        else { return nil }
        // An IPv6 address that begins with zeros is "::1", or stands for an IPv4 address.
        let isLoopback =
            IPv4Address(endpoint.address).map { $0.isLoopback || $0.number >> 24 == 0 }
            ?? endpoint.address.prefix { $0 != ":" }.allSatisfy { $0 == "0" }
        guard !isLoopback || instance.machine == machine else { return nil }
        return Sites.Server(
            address: endpoint.address, port: endpoint.port,
            weight: instance.weight == 0 ? 100 : min(instance.weight, Limits.weight))
    }

    /// A loopback route on port 80 or 443 and a listener on every address exclude each other.
    private var listeners: [String] {
        let routes = network.plan.services.values.compactMap { RouteAddress($0.route) }
            .filter { !$0.isUDP && IngressHost.ports.contains($0.port) }.map(\.host)
        guard !routes.isEmpty else { return ["0.0.0.0"] + (hasIPv6 ? ["::"] : []) }
        return (["127.0.0.1", records.settings.floatingAddress] + addresses).withoutRepeats
            .filter { AddressFamily(address: $0) != nil && !routes.contains($0) }
    }
}
