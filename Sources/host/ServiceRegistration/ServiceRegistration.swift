/// The services registered on one machine: their `[X-Service]` sections, health and draining.
///
/// - `ServiceSections` parses unit files into `ServiceRegistration`s, by the table in
///   `ServiceOption`. An invalid section disables only its own service.
/// - `LocalServices` combines unit states, probe results (`HealthState`) and drain requests, and
///   reports which catalog records changed. It never starts or stops a unit.
/// - `LegacyRecordFormat` converts instances to and from registrator and SkyDNS keys.
///
/// Invariants:
/// - A record's ID consists of service, machine, unit and port, so it is stable across restarts.
/// - A unit that is down has no records, whatever its checks report.
/// - Time and randomness are arguments.
///
/// Imports: `UnitFiles`, `Wire`, `Base`. Never: sockets, files, systemd, the store.
package import Base
package import Wire

/// One service, as declared by an `[X-Service]` section.
package struct ServiceRegistration: Equatable, Sendable {
    package var name: String
    package var port: UInt16 = 0
    /// `Port=none`: the name leads to the instance's address, and `port` stays 0.
    package var isPortless = false
    package var transport = ServiceTransport.tcp
    /// If empty, the machine's address is used.
    package var address = ""
    /// See `Instance.containerAddress` and `Instance.containerPort`.
    package var containerAddress = ""
    package var containerPort: UInt16 = 0
    package var tags: [String] = []
    package var weight: UInt32 = 100
    package var priority: UInt32 = 0
    package var minimum: UInt32 = 0
    package var zone = ""
    package var labels: [ServiceLabel] = []
    package var domains: [ServiceDomain] = []
    var domainOptions: [ServiceDomain: DomainOptions] = [:]
    var ingressPorts: [UInt16: DomainOptions] = [:]
    package var check = Check.tcp
    package var probeSettings = ProbeSettings()
    package var drain = Limits.drain

    package init(name: String) { self.name = name }

    var optionThatNeedsPort: String? {
        if check.needsPort { return "a Check= that connects" }
        if !domains.isEmpty { return "Domain=" }
        if !ingressPorts.isEmpty { return "IngressPort=" }
        return labels.contains { $0.name == "Route" } ? "Meta.Route=" : nil
    }

    /// Whether `text` is usable as a DNS label, as service names, tags and zones must be.
    package static func isName(_ text: String) -> Bool {
        let bytes = Array(text.utf8)
        guard let first = bytes.first, let last = bytes.last, bytes.count <= Limits.name else {
            return false
        }
        let dash = UInt8(ascii: "-")
        return first != dash && last != dash
            && bytes.allSatisfy { byte in
                switch byte {
                case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, dash, UInt8(ascii: "_"): true
                default: false
                }
            }
    }

    static func isAddress(_ text: String) -> Bool {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        if parts.count == 4, parts.allSatisfy({ UInt8($0) != nil }) { return true }
        return text.contains(":")
            && text.utf8.allSatisfy {
                Hex.value($0) != nil || $0 == UInt8(ascii: ":") || $0 == 0x2E
            }
    }
}
