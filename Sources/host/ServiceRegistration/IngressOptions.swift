internal import UnitFiles
internal import Wire

/// `Domain=` and `IngressPort=`.
extension ServiceRegistration {
    /// A domain, or a port of the ingress machines, that leads to the service.
    package struct IngressEntry: Equatable, Sendable {
        package let domain: ServiceDomain
        package let options: DomainOptions
    }

    /// The ports on which every machine, or every member, listens itself.
    private static let reservedPorts: [PortRange: String] = [
        PortRange(22): "the machines' SSH server has it; use 2222, for example",
        PortRange(80): "the ingress serves the domains there; use Domain=",
        PortRange(443): "the ingress serves the domains there; use Domain=",
        PortRange(2384, isUDP: true): "the container network has it",
    ].merging(
        [2379, 2380, 2385, 2386, 2387, 2390, 4001].map { (PortRange($0), "Martlet has it") }
    ) { first, _ in first }

    package var ingressEntries: [IngressEntry] {
        domains.map { IngressEntry(domain: $0, options: domainOptions[$0] ?? DomainOptions()) }
            + ingressPorts.sorted { $0.key < $1.key }.map {
                IngressEntry(domain: ServiceDomain(port: range($0)), options: $1)
            }
    }

    private func range(_ port: UInt16) -> PortRange { PortRange(port, isUDP: transport == .udp) }

    /// What is wrong once the whole section is known.
    var ingressFault: String? {
        guard domains.isEmpty || transport == .tcp else { return "Domain= needs a TCP port" }
        for (port, options) in ingressPorts.sorted(by: { $0.key < $1.key }) {
            if let reason = ServiceRegistration.reservedPorts[range(port)] {
                return "the ingress cannot have the port \(range(port)): \(reason)"
            }
            if transport == .udp, options != DomainOptions() {
                return "the UDP port \(port) cannot have options"
            }
        }
        return nil
    }

    /// As in systemd's list options, an empty value resets the list.
    mutating func addDomains(_ value: String) throws(ServiceDomain.Invalid) {
        if value.isEmpty { (domains, domainOptions) = ([], [:]) }
        let (names, options) = try ServiceRegistration.read(value, DomainOptions.Name.ofDomains)
        for name in names {
            let domain: ServiceDomain
            do { domain = try ServiceDomain(name) } catch {
                throw .init(description: "invalid domain '\(name)': \(error)")
            }
            if let target = options.redirect, "\(target)/".hasPrefix("\(domain)/") {
                throw .init(description: "'\(domain)' would redirect to itself")
            }
            let earlier = domainOptions[domain]
            domainOptions[domain] = options.completed(by: earlier ?? DomainOptions())
            if earlier == nil { domains.append(domain) }
        }
        guard domains.count <= ServiceDomain.limit else {
            throw .init(
                description: "a service can have at most \(ServiceDomain.limit) domains; divide "
                    + "them among services")
        }
    }

    mutating func addIngressPorts(_ value: String) throws(ServiceDomain.Invalid) {
        if value.isEmpty { ingressPorts = [:] }
        let (names, options) = try ServiceRegistration.read(value, DomainOptions.Name.ofPorts)
        for name in names {
            guard let port = UInt16(name), port > 0, ingressPorts.count < ServiceDomain.limit else {
                throw .init(
                    description: "invalid port '\(name)' in IngressPort=: expected up to "
                        + "\(ServiceDomain.limit) numbers from 1 to 65535; Protocol= chooses UDP")
            }
            ingressPorts[port] = options
        }
    }

    private static func read(_ value: String, _ known: [DomainOptions.Name])
        throws(ServiceDomain.Invalid) -> (names: [String], options: DomainOptions)
    {
        let words = IngressWords(value)
        guard !words.names.isEmpty || words.options.isEmpty else {
            throw .init(description: "options need a domain or port on the same line")
        }
        return (words.names, try DomainOptions(words.options, among: known))
    }
}
