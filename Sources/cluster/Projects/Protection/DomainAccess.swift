internal import Base
internal import ClusterModel
internal import ServiceRegistration
internal import UnitFiles

/// Who may reach a project's domains, and its ports of the ingress.
struct DomainAccess {
    typealias Rule = (domain: ServiceDomain, options: DomainOptions)

    private var options: [ServiceDomain: DomainOptions] = [:]
    private var byHost: [String: [ServiceDomain]] = [:]
    private var byService: [String: [ServiceDomain]] = [:]
    private var claims: [(domain: ServiceDomain, service: String)] = []
    /// The ports of the services' own machines, where no `allow` applies.
    private var published: [(opening: PortOpening, service: String)] = []

    init(_ units: [ServiceUnit]) {
        // Of two units that set one option of a domain, the first by name counts.
        for unit in units.sorted(by: { $0.name.description < $1.name.description }) {
            let services = ServiceSections.declared(in: unit.text, of: unit.name) { 1 }
            for entry in services.flatMap(\.ingressEntries) {
                let earlier = options[entry.domain]
                options[entry.domain] = earlier?.completed(by: entry.options) ?? entry.options
                if earlier == nil { byHost[entry.domain.host, default: []].append(entry.domain) }
                byService[unit.service, default: []].append(entry.domain)
                claims.append((entry.domain, unit.service))
            }
            published += unit.openings.map { ($0, unit.service) }
        }
    }

    /// The domain that gets this one's requests: the longest path of its host, or of the wildcard.
    private func rule(for domain: ServiceDomain) -> Rule? {
        let paths =
            byHost[domain.host] ?? ServiceDomain.wildcard(of: domain.host).flatMap { byHost[$0] }
        return paths?.filter { (domain.path + "/").hasPrefix($0.path + "/") }
            .max { $0.path.count < $1.path.count }
            .flatMap { found in options[found].map { (found, $0) } }
    }

    /// Nil unless a service answers there.
    private func serving(_ domain: ServiceDomain) -> DomainOptions? {
        rule(for: domain).flatMap { $0.options.redirect == nil ? $0.options : nil }
    }

    /// What now restricts the requests that are to get the `wanted` options. A new domain without any
    /// restriction opens a service that has only restricted ones.
    func restriction(of domain: ServiceDomain, wanted: DomainOptions, for service: String)
        -> DomainOptions?
    {
        guard wanted.redirect == nil else { return nil }
        if let present = serving(domain) { return present }
        let others = (byService[service] ?? []).filter { ($0.port == nil) == (domain.port == nil) }
            .compactMap(serving)
        return !wanted.isRestricted && others.allSatisfy(\.isRestricted) ? others.first : nil
    }

    /// The restricted paths that `next` lacks, and whose requests its `domain` would get.
    func paths(fallingTo domain: ServiceDomain, in next: DomainAccess) -> [Rule] {
        (byHost[domain.host] ?? []).compactMap { path in
            guard path != domain, let own = serving(path), own.isRestricted,
                next.rule(for: path)?.domain == domain
            else { return nil }
            return (path, own)
        }
    }

    /// A phrase for each way in which more clients would reach a service.
    func losses(to next: DomainAccess) -> [String] {
        let bypasses = next.published.compactMap { loss(by: $0.opening, for: $0.service) }
        return (lossesAtIngress(to: next) + bypasses).withoutRepeats
    }

    /// It admits more than it did, takes the number of a restricted port, or opens a service that has
    /// only restricted ones.
    private func loss(by opening: PortOpening, for service: String) -> String? {
        let (own, ports) = (
            published.filter { $0.service == service }.map(\.opening), opening.ports
        )
        guard opening.isOpen else { return nil }
        let clients = opening.reach == .everyone ? "all addresses" : opening.reach.clients
        if let present = own.first(where: { $0.ports == ports }) {
            let isWider = opening.reach == .everyone && present.reach == .privateAddresses
            return isWider
                ? "opens the port \(ports) of '\(service)' to \(clients), and not only to private ones"
                : nil
        }
        let same = claims.map(\.domain).filter {
            $0.port?.isUDP == ports.isUDP && $0.port?.numbers.overlaps(ports.numbers) == true
        }
        let others = own.isEmpty ? (byService[service] ?? []).filter { $0.port != nil } : []
        let lists = (same.isEmpty ? others : same).compactMap(serving).map(\.allowed)
        guard let allowed = lists.first, !lists.contains([]) else { return nil }
        return "publishes the port \(ports) of '\(service)' to \(clients), and not only to "
            + allowed.joined(separator: ", ")
    }

    private func lossesAtIngress(to next: DomainAccess) -> [String] {
        (claims + next.claims).flatMap { domain, service -> [String] in
            guard let new = next.serving(domain),
                let old = restriction(of: domain, wanted: new, for: service)
            else { return [] }
            let title = ServiceDomain.title(of: domain.description)
            let gained = DomainAccess.addresses(in: new.allowed, beyond: old.allowed)
            let losesPassword = old.password != nil && new.password == nil
            return [
                gained.map {
                    "opens \(title) to \($0), and not only to \(old.allowed.joined(separator: ", "))"
                }, losesPassword ? "opens \(title) to clients without the password" : nil,
            ].compactMap { $0 }
        }
    }

    /// Nil if there are none. An empty list allows all.
    private static func addresses(in new: [String], beyond old: [String]) -> String? {
        guard !old.isEmpty else { return nil }
        guard !new.isEmpty else { return "all addresses" }
        let known = Set(old.map(bits))
        let added = new.filter { range in
            let own = bits(of: range)
            return !own.indices.contains { known.contains(Array(own[...$0])) }
        }
        return added.isEmpty ? nil : added.joined(separator: ", ")
    }

    /// Whether the range is of IPv4, and then the bits of its prefix.
    private static func bits(of range: String) -> [Bool] {
        let address = IPAddress(String(range.prefix { $0 != "/" }))
        let all = (address?.bytes ?? []).flatMap { (byte: UInt8) -> [Bool] in
            (0..<8).map { (shift: UInt8) -> Bool in (byte << shift) & 0x80 != 0 }
        }
        let length = Int(range.drop { $0 != "/" }.dropFirst()) ?? all.count
        return [address?.isIPv4 == true] + Array(all.prefix(length))
    }
}
