package import Base
package import Catalog
package import DNS
internal import NetworkModel
internal import Wire

/// Answers queries for the cluster's domain, the SkyDNS domain and their reverse names.
package struct NameResolver: Equatable, Sendable {
    /// How to respond to a query.
    package enum Outcome: Equatable, Sendable {
        /// `about` is the subject whose changes invalidate the answer; nil if it is not to be
        /// cached.
        case answer(Answer, about: Subject?)
        /// The name is an alias of an external name, whose records must be appended.
        case follow(Answer, DomainName)
        case forward
        /// Forward, and give this answer if no upstream server has one.
        case forwardOr(Answer)
        /// Read this path below `/skydns` from the store, update `sky`, and resolve again.
        case read(String)
    }

    package enum Subject: Hashable, Sendable {
        /// The last label of a service's name: "api" in "web.api".
        case service(String)
        case sky
    }

    package let domain: DomainName
    package let skyDomain: DomainName
    /// The server's own addresses, for NS answers.
    package var addresses: [IPAddress] = []
    /// The name of the server's machine.
    package var machine = ""
    /// The namespace of the container that asks, which may be empty; nil for any other client.
    package var clientNamespace: String?
    /// The networks of that container.
    package var clientNetworks: [String] = []
    package var serial: UInt32 = 1
    package var sky = SkyTree()
    /// The paths that were read for the current query; see `Outcome.read`.
    package var skyReadings: [String: SkyTree.Reading] = [:]
    private(set) var seesSky = true
    /// Maps lower-case names, as in queries, to service names that contain capitals.
    private var spelling: [String: String] = [:]
    /// The services visible to the client, in lower case; nil for all.
    private var visibleServices: Set<String>?

    package init(domain: DomainName, skyDomain: DomainName) {
        self.domain = domain
        self.skyDomain = skyDomain
    }

    package func resolve(_ question: Question, in catalog: Catalog) -> Outcome {
        guard question.extras?.version ?? 0 == 0 else {
            return .answer(Answer(code: .badVersion), about: nil)
        }
        guard question.isInternet else { return .answer(Answer(code: .refused), about: nil) }
        if let labels = question.name.labels(below: domain) {
            return resolve(Array(labels), question, catalog)
        }
        if question.name.labels(below: skyDomain) != nil { return resolveSkyDNS(question, catalog) }
        if let labels = question.name.labels(below: NameResolver.kubernetesDomain) {
            return resolveKubernetes(Array(labels), question, catalog)
        }
        if let address = IPAddress(reverse: question.name) {
            return resolveReverse(address, question, catalog)
        }
        // No upstream server knows podman's search domain.
        let isPodmans =
            clientNamespace != nil && question.name.labels.suffix(2) == ["dns", "podman"]
        return resolveShortName(question, catalog)
            ?? (isPodmans ? .answer(Answer(code: .noSuchName), about: nil) : .forward)
    }

    /// A copy for a client with a restricted view.
    /// - Parameters:
    ///   - services: the visible services, in lower case; nil for all.
    ///   - sky: whether SkyDNS records are visible.
    package func restricted(to services: Set<String>?, withSky sky: Bool) -> NameResolver {
        var names = self
        names.visibleServices = services
        names.seesSky = sky
        if !sky { names.sky = SkyTree() }
        return names
    }

    func isVisible(_ service: String) -> Bool {
        visibleServices?.contains(service.lowercased()) ?? true
    }

    /// The number of rotations cached per answer.
    package static let rotations = Limits.turns

    /// The name servers listed in a resolv.conf.
    package static func servers(in file: [UInt8]) -> [IPAddress] {
        // Like the C library, this tolerates any bytes in the other lines.
        let text = (try? TextFile.removingByteOrderMark(file)) ?? file
        return TextFile.normalizingLineEnds(text).split(separator: 0x0A).compactMap { line in
            let words = String(decoding: line, as: UTF8.self).split { $0 == " " || $0 == "\t" }
            return words.first == "nameserver" && words.count > 1
                ? IPAddress(String(words[1])) : nil
        }
    }

    /// Must be called on every change of a service. Returns the cache subject to invalidate.
    package mutating func serviceChanged(_ service: String, in catalog: Catalog) -> Subject {
        let lower = service.lowercased()
        if lower != service {
            spelling[lower] = catalog.services(named: service).isEmpty ? nil : service
        }
        serial &+= 1
        return NameResolver.subject(lower)
    }

    static func subject(_ service: String) -> Subject {
        .service(String(service.split(separator: ".").last ?? ""))
    }

    // MARK: The cluster's domain

    private func resolve(_ labels: [String], _ question: Question, _ catalog: Catalog) -> Outcome {
        guard let last = labels.last else { return .answer(apex(question), about: nil) }
        // A zone may be called "route", too.
        if labels.count == 2, last == "route", !NameResolver.kinds.contains(labels[0]) {
            return route(labels[0], question, catalog)
        }
        if last == "svc",
            !NameResolver.kinds.contains(labels.dropLast().last ?? "") || !hasZone(last, catalog)
        {
            return resolveService(labels.dropLast(), question, catalog)
        }
        let isPlain = NameResolver.kinds.contains(last)
        let kind = isPlain ? last : labels.dropLast().last ?? ""
        let rest = Array(labels.dropLast(isPlain ? 1 : 2))
        let zone = isPlain ? nil : last
        switch kind {
        case "service" where !rest.isEmpty: return service(rest, zone, question, catalog)
        case "node" where rest.count == 1:
            return .answer(node(rest[0], zone, question, catalog), about: nil)
        case "addr" where rest.count == 1 && zone == nil:
            return .answer(address(rest[0], question), about: nil)
        case "service", "node", "addr":
            return .answer(rest.isEmpty ? noData() : missing(), about: nil)
        default:
            guard labels != ["ns"] else { return .answer(records(addresses, question), about: nil) }
            let isZone = labels.count == 1 && (last == "route" || hasZone(last, catalog))
            return .answer(isZone ? noData() : missing(), about: nil)
        }
    }

    private func hasZone(_ zone: String, _ catalog: Catalog) -> Bool {
        catalog.nodes.contains { $0.zone.lowercased() == zone }
            || catalog.names.contains { name in
                isVisible(name) && catalog[name].instances.contains { $0.zone.lowercased() == zone }
            }
    }

    private static let kinds = ["service", "node", "addr"]

    private func apex(_ question: Question) -> Answer {
        let server = ["ns"] + domain
        switch question.type {
        case .soa, .any: return Answer([Record(domain, 0, .authority(authority(domain, server)))])
        case .ns:
            return Answer(
                [Record(domain, 0, .nameServer(server))],
                additional: addresses.map { Record(server, 0, .address($0)) })
        default: return noData()
        }
    }

    private func authority(
        _ domain: DomainName, _ server: DomainName, _ negative: UInt32 = Limits.negative
    ) -> Authority {
        Authority(
            server: server, mailbox: ["hostmaster"] + domain, serial: serial, negative: negative)
    }

    /// NODATA: the name exists, but has no records of the requested type.
    private func noData() -> Answer { missing(.noError) }

    func missing(_ code: ResponseCode = .noSuchName) -> Answer {
        let authority = authority(domain, ["ns"] + domain)
        return Answer(
            code: code, authority: [Record(domain, Limits.negative, .authority(authority))])
    }

    /// The addresses of the requested type, without duplicates.
    func records(_ addresses: [IPAddress], _ question: Question) -> Answer {
        let found = addresses.map { Record(question.name, Limits.timeToLive, .address($0)) }
            .filter { question.wants($0.content.type) }.normalized
        return found.isEmpty ? noData() : Answer(found)
    }

    private func node(
        _ name: String, _ zone: String?, _ question: Question, _ catalog: Catalog
    ) -> Answer {
        let found = catalog.nodes.first {
            $0.name.lowercased() == name && (zone == nil || $0.zone.lowercased() == zone)
        }
        guard let found else { return missing() }
        if question.type == .txt, !found.zone.isEmpty {
            return Answer([Record(question.name, Limits.timeToLive, .text(["zone=\(found.zone)"]))])
        }
        return records(found.addresses.compactMap { IPAddress($0) }, question)
    }

    /// Resolves a name that encodes its address in hexadecimal.
    private func address(_ digits: String, _ question: Question) -> Answer {
        let bytes = stride(from: 0, to: digits.utf8.count, by: 2).compactMap {
            UInt8(digits.dropFirst($0).prefix(2), radix: 16)
        }
        guard let address = IPAddress(bytes: bytes), NameResolver.digits(of: address) == digits
        else {
            return missing()
        }
        return records([address], question)
    }

    private static func digits(of address: IPAddress) -> String {
        address.bytes.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
    }

    // MARK: Services

    private func service(
        _ labels: [String], _ zone: String?, _ question: Question, _ catalog: Catalog
    ) -> Outcome {
        let selector = ServiceSelector(labels, zone) {
            isVisible($0) && self.service(named: $0, catalog) != nil
        }
        let service = self.service(named: selector.name, catalog).map { catalog[$0] } ?? Service()
        let subject = cacheSubject(selector.name, catalog)
        guard isVisible(selector.name), service.instances.contains(where: selector.matches) else {
            guard hasNames(below: labels, zone, catalog) else {
                return .answer(missing(), about: labels[0].hasPrefix("_") ? nil : subject)
            }
            return .answer(noData(), about: nil)
        }
        let routable = service.routable.filter(selector.matches).compactMap { located($0, catalog) }
        return .answer(answer(routable, question, catalog), about: subject)
    }

    /// Whether the labels are the end of a longer name, as `_tcp` is of `_web._tcp`.
    private func hasNames(below labels: [String], _ zone: String?, _ catalog: Catalog) -> Bool {
        let suffix = "." + labels.joined(separator: ".")
        let isProtocol = labels.count == 1 && labels[0].hasPrefix("_")
        let selector = ServiceSelector(isProtocol ? ["_"] + labels : [], zone) { _ in true }
        return catalog.names.contains { name in
            (isProtocol || name.utf8.contains(0x2E) && name.lowercased().hasSuffix(suffix))
                && isVisible(name) && catalog[name].instances.contains(where: selector.matches)
        }
    }

    func spelled(_ name: String) -> String { spelling[name] ?? name }

    private func answer(
        _ instances: [Instance], _ question: Question, _ catalog: Catalog
    ) -> Answer {
        switch question.type {
        case .srv: return services(instances, question, catalog)
        case .txt:
            let texts = instances.map {
                Record(question.name, Limits.timeToLive, .text(NameResolver.attributes($0)))
            }
            return texts.isEmpty ? noData() : Answer(texts.normalized)
        default:
            let first = instances.map(\.priority).min()
            let chosen = instances.filter { $0.priority == first }
            return records(chosen.compactMap { IPAddress($0.address) }, question)
        }
    }

    private func services(
        _ instances: [Instance], _ question: Question, _ catalog: Catalog
    ) -> Answer {
        var answer = Answer()
        for instance in instances where instance.hasPort {
            guard let address = IPAddress(instance.address) else { continue }
            let target = target(instance, address, catalog)
            answer.records.append(
                Record(
                    question.name, Limits.timeToLive,
                    .service(
                        priority: UInt16(clamping: instance.priority),
                        weight: UInt16(clamping: instance.weight == 0 ? 100 : instance.weight),
                        port: UInt16(clamping: instance.port), target: target)))
            answer.additional.append(Record(target, Limits.timeToLive, .address(address)))
        }
        return answer.records.isEmpty ? noData() : answer.normalized
    }

    /// The SRV target: the machine's name if it has this address, otherwise an `addr` name.
    private func target(
        _ instance: Instance, _ address: IPAddress, _ catalog: Catalog
    ) -> DomainName {
        let node = catalog.nodes.first { $0.name == instance.machine }
        let name = [instance.machine.lowercased(), "node"] + domain
        let isKnown = node?.addresses.contains { IPAddress($0) == address } == true
        return isKnown && !instance.machine.contains(".") && name.isSound
            ? name : [NameResolver.digits(of: address), "addr"] + domain
    }

    /// TXT attributes in the format of RFC 1464.
    private static func attributes(_ instance: Instance) -> [String] {
        ["machine=\(instance.machine)", "port=\(instance.port)"]
            + instance.tags.map { "tag=\($0)" } + instance.labels.map { "\($0.name)=\($0.value)" }
    }

    // MARK: Reverse lookups

    private func resolveReverse(
        _ address: IPAddress, _ question: Question, _ catalog: Catalog
    ) -> Outcome {
        let written = sky.find(question.name.labels.reversed()).compactMap {
            DomainName($0.record.host)
        }
        let names = written.isEmpty ? self.names(of: address, catalog) : written
        guard question.wants(.ptr), !names.isEmpty else { return .forward }
        let records = names.map { Record(question.name, Limits.timeToLive, .pointer($0)) }
        return .answer(Answer(records.normalized, isAuthoritative: false), about: nil)
    }

    private func names(of address: IPAddress, _ catalog: Catalog) -> [DomainName] {
        let text = "\(address)"
        let nodes = catalog.nodes.filter { $0.addresses.contains(text) }
            .map { [$0.name.lowercased(), "node"] + domain }
        guard nodes.isEmpty else { return nodes.filter(\.isSound) }
        return catalog.names.filter { name in
            isVisible(name) && catalog[name].instances.contains { $0.address == text }
        }.compactMap { DomainName("\($0).service.\(domain)") }
    }
}

/// The service that a query names, and its filters on zone, tag and transport.
private struct ServiceSelector {
    var name: String
    var zone: String?
    var tag: String?
    var transport: ServiceTransport?

    /// `exists` tells whether a service exists, to distinguish a dotted name from a tag and a name.
    init(_ labels: [String], _ zone: String?, exists: (String) -> Bool) {
        self.zone = zone
        name = labels.joined(separator: ".")
        if labels.count == 2, labels.allSatisfy({ $0.hasPrefix("_") }) {
            name = String(labels[0].dropFirst())
            switch labels[1] {
            case "_tcp": transport = .tcp
            case "_udp": transport = .udp
            default: tag = String(labels[1].dropFirst())
            }
        } else if labels.count > 1, !exists(name) {
            tag = labels[0]
            name = labels.dropFirst().joined(separator: ".")
        }
    }

    func matches(_ instance: Instance) -> Bool {
        (zone == nil || instance.zone.lowercased() == zone)
            && (tag == nil || instance.tags.contains { $0.lowercased() == tag })
            && (transport == nil || instance.transport == transport)
    }
}

extension IPAddress {
    /// From a name below in-addr.arpa or ip6.arpa.
    fileprivate init?(reverse name: DomainName) {
        if let labels = name.labels(below: DomainName(["in-addr", "arpa"])), labels.count == 4 {
            self.init(bytes: labels.reversed().compactMap { UInt8($0) })
        } else if let labels = name.labels(below: DomainName(["ip6", "arpa"])), labels.count == 32 {
            let digits = labels.reversed().compactMap { UInt8($0, radix: 16) }.filter { $0 < 16 }
            guard digits.count == 32 else { return nil }
            self.init(bytes: (0..<16).map { digits[2 * $0] << 4 | digits[2 * $0 + 1] })
        } else {
            return nil
        }
    }
}
