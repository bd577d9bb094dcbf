/// What one machine's part of the ingress should be; see proto/ingress.proto.
///
/// - `IngressState` holds the records, and `SiteSelection` chooses the sites and their instances.
/// - `ProxyConfig` renders haproxy's files from `Listeners`, `HTTPFrontend` and `Backend`, and the
///   commands that change its instances.
/// - `PasswordSecrets` and `TakenPorts` decide which passwords and ports can be served.
/// - `ReadinessCheck` decides how long a shutdown waits for load balancers.
/// - `CertificateOrders` decides what the ordering machine does next.
/// - `FloatingAddress` decides when this machine takes, keeps and gives up that address.
///
/// Invariants:
/// - Every name, path and address is validated again before it is rendered, whoever has stored it.
/// - haproxy's files alone describe what it serves. Its commands only spare a reload.
/// - A host is sent to the instances of its own namespace only.
/// - A route whose restriction cannot be applied refuses everybody.
///
/// Imports: `AccessLog`, `HostNetwork`, `IngressModel`, `NetworkModel`, `ServiceRegistration`,
/// `UnitFiles`, `Wire`, `Base`. Never: sockets, files, clocks, keys, the store.
package import Base
package import HostNetwork
package import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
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
    package var secrets = PasswordSecrets()
    /// Those of `tcpPorts` on which another program listens.
    package var takenPorts: Set<UInt16> = []
    package var isReady = true
    private var values: [[UInt8]: [UInt8]] = [:]

    package init(machine: String) {
        self.machine = machine
        network = NetworkRecords(machine: machine)
    }

    package var head: IngressHead { network.plan.ingress ?? IngressHead() }
    package var isIngressMachine: Bool { head.machines.contains(machine) }

    /// One that seems to be offline counts too, because its haproxy serves without the store.
    package var hasOtherIngressMachines: Bool { head.machines.contains { $0 != machine } }

    package var tcpPorts: [UInt16] {
        records.domains.keys.compactMap(ServiceDomain.port).filter { !$0.isUDP }
            .map(\.numbers.lowerBound).sorted()
    }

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
            SystemKeys.renewalWindows,
        ]
        let own = values.filter { key, _ in !passing.contains { key.starts(with: $0) } }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }
        return SavedRecords(
            records: network.saved.records + own.map { SavedRecord(key: $0.key, value: $0.value) })
    }

    /// While a route's new secret has yet to be read, it keeps the passwords that it has in `previous`.
    package func sites(at now: Instant, after previous: Sites? = nil) -> Sites {
        SiteSelection(self, previous: previous, at: now).sites
    }
}
