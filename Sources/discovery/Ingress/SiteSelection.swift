internal import Base
internal import HostNetwork
internal import IngressModel
internal import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
internal import Wire

/// Turns a machine's records into what haproxy is to serve, and validates every text on the way.
struct SiteSelection {
    private(set) var sites: Sites
    private let state: IngressState
    private let previous: Sites?
    private let lost: [ServiceID: [Instance]]
    private let passwords: [String: Passwords]
    /// The oldest change that is not served yet, because its secret has yet to be read.
    private var awaited = UInt64.max

    init(_ state: IngressState, previous: Sites?, at now: Instant) {
        (self.state, self.previous, lost) = (state, previous, state.network.lostInstances)
        passwords = state.secrets.passwords(at: now)
        let records = state.records
        sites = Sites(listeners: SiteSelection.listeners(state))
        sites.trustedProxies = records.settings.trustedProxies.prefix(IngressLimits.trustedProxies)
            .filter { AddressFamily(range: $0) != nil }
        sites.isReady = state.isReady
        addHosts(at: now)
        for (name, record) in records.domains.sorted(by: { $0.key < $1.key }) {
            guard let port = ServiceDomain.port(of: name), let rule = record.rules.first else {
                continue
            }
            sites.generation = max(sites.generation, record.generation)
            if port.isUDP { check(port, rule, record) } else { add(port, rule, record) }
        }
        sites.generation = min(sites.generation, max(awaited, 1) - 1)
        let thumbprint = records.account?.thumbprint ?? ""
        let isPlain = thumbprint.allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0))
        }
        sites.thumbprint = isPlain ? thumbprint : ""
    }

    private mutating func addHosts(at now: Instant) {
        let records = state.records
        var certificates = state.installed
        // The record only says whose it is. It may arrive before or after the key.
        for name in state.installed.keys {
            certificates[name]?.directory = records.certificates[name]?.directory ?? ""
        }
        let index = CertificateIndex(certificates)
        for host in records.hosts where ServiceDomain(host: host) != nil {
            let record = records.domains[host] ?? DomainRecord()
            let certificate = index.best(for: host, at: now)?.certificate.id
            let isLocal = AcmeDirectory.isLocal(host) && records.directory.refusal(of: host) != nil
            let redirects = (certificate != nil || !isLocal) && !records.endsTLSInFront(of: host)
            sites.hosts.append(
                Sites.Host(name: host, certificate: certificate, redirects: redirects))
            sites.generation = max(sites.generation, record.generation)
            for rule in record.rules {
                guard let domain = try? ServiceDomain(host + rule.path), domain.host == host,
                    let backend = addBackend(of: domain, rule, record)
                else { continue }
                let staysLocal =
                    AcmeDirectory.isPrivate(host) && rule.knownOptions?.allowed.isEmpty != false
                sites.routes.append(
                    Sites.Route(domain: domain.description, backend: backend, isLocal: staysLocal))
            }
        }
    }

    private mutating func add(_ port: PortRange, _ rule: IngressRule, _ record: DomainRecord) {
        let (domain, number) = (ServiceDomain(port: port), port.numbers.lowerBound)
        guard !state.takenPorts.contains(number), !IngressHost.ports.contains(number) else {
            return fail(domain, "another program or a unit has port \(number)")
        }
        sites.ports[number] = addBackend(of: domain, rule, record)
    }

    /// The kernel forwards UDP, by the rules of `ServiceForwarding`.
    private mutating func check(_ port: PortRange, _ rule: IngressRule, _ record: DomainRecord) {
        guard state.network.plan.hasTunnels(state.machine) else {
            return fail(ServiceDomain(port: port), "a UDP port needs the container network")
        }
        let isServed = rule.services.contains { target in
            instances(of: target, record).contains { $0.transport == .udp }
        }
        if !isServed { sites.idlePorts.append(port.description) }
    }

    private mutating func fail(_ domain: ServiceDomain, _ reason: String) {
        sites.failures.append(DomainFailure(domain: domain.description, reason: reason))
    }

    /// Routes with the same services and options share a backend, unless it counts or admits clients.
    private mutating func addBackend(
        of domain: ServiceDomain, _ rule: IngressRule, _ record: DomainRecord
    ) -> String? {
        guard let first = rule.services.first?.service, ServiceRegistration.isName(first) else {
            return nil
        }
        let options = rule.knownOptions
        let isShared =
            options.map { $0.password == nil && $0.rateLimit == nil } == true && domain.port == nil
        let isPlain = isShared && rule.options.isEmpty
        let identity =
            [record.namespace] + rule.services.map { "\($0.service) \($0.port)" }
            + (isPlain ? [] : [isShared ? domain.path : domain.description] + rule.options)
        let name = "\(first).\(Hex.id(Hash64.of(Array(identity.joined(separator: "/").utf8))))"
        guard sites.backends[name] == nil else { return name }
        if !isPlain { sites.policies[name] = policy(of: domain, rule, record) }
        var seen: Set<String> = []
        let targets = sites.policies[name]?.options.redirect == nil ? rule.services : []
        sites.backends[name] = targets.flatMap {
            servers(instances(of: $0, record), preferring: $0.port)
        }
        .filter { seen.insert("\($0.address) \($0.port)").inserted }
        return name
    }

    private func instances(of target: IngressTarget, _ record: DomainRecord) -> [Instance] {
        let id = ServiceID(namespace: record.namespace, name: target.service)
        return state.network.routable(id) ?? lost[id] ?? []
    }

    private mutating func policy(
        of domain: ServiceDomain, _ rule: IngressRule, _ record: DomainRecord
    )
        -> Sites.Policy
    {
        var policy = Sites.Policy(path: domain.path, isClosed: true, isPort: domain.port != nil)
        guard let options = rule.knownOptions else {
            fail(domain, "it has an option that this machine's release does not know")
            return policy
        }
        policy.options = options
        let secret = options.secret(in: record.namespace)
        switch secret.flatMap({ passwords[$0] }) {
        case .logins(let logins): policy.logins = logins
        case .unusable(let reason): fail(domain, "the secret '\(secret ?? "")' \(reason)")
        case nil where secret != nil:
            awaited = min(awaited, record.generation)
            let route = previous?.routes.first { $0.domain == domain.description }
            policy.logins = route.flatMap { previous?.policies[$0.backend]?.logins }
        case nil: break
        }
        policy.isClosed = secret != nil && policy.logins == nil
        return policy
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
        guard let endpoint = state.network.plan.endpoint(of: instance, from: state.machine),
            endpoint.port > 0,
            AddressFamily(address: endpoint.address) != nil
        else { return nil }
        // An IPv6 address that begins with zeros is "::1", or stands for an IPv4 address.
        let isLoopback =
            IPv4Address(endpoint.address).map { $0.isLoopback || $0.number >> 24 == 0 }
            ?? endpoint.address.prefix { $0 != ":" }.allSatisfy { $0 == "0" }
        guard !isLoopback || instance.machine == state.machine else { return nil }
        return Sites.Server(
            address: endpoint.address, port: endpoint.port,
            weight: instance.weight == 0 ? 100 : min(instance.weight, Limits.weight),
            cookie: Hex.id(Hash64.of(Array("\(instance.machine) \(instance.unit)".utf8))))
    }

    /// A loopback route on port 80 or 443 and a listener on every address exclude each other.
    private static func listeners(_ state: IngressState) -> [String] {
        let routes = state.network.plan.services.values.compactMap { RouteAddress($0.route) }
            .filter { !$0.isUDP && IngressHost.ports.contains($0.port) }.map(\.host)
        guard !routes.isEmpty else { return ["0.0.0.0"] + (state.hasIPv6 ? ["::"] : []) }
        return (["127.0.0.1", state.records.settings.floatingAddress] + state.addresses)
            .withoutRepeats
            .filter { AddressFamily(address: $0) != nil && !routes.contains($0) }
    }
}
