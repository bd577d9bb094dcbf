internal import Catalog
internal import DNS

/// Resolves the SkyDNS domain as SkyDNS 2 does.
extension NameResolver {
    func resolveSkyDNS(_ question: Question, _ catalog: Catalog) -> Outcome {
        if question.name == skyDomain, question.type == .soa {
            let record = Record(skyDomain, Limits.skyNegative, .authority(skyAuthority))
            return .answer(Answer([record]), about: .sky)
        }
        let isApex = question.name == skyDomain && question.type == .ns
        let name = isApex ? ["ns", "dns"] + skyDomain : question.name
        let found = SkyTree.oneGroup(sky.find(name.labels.reversed()))
        guard !found.isEmpty else { return .answer(skyMissing(.noSuchName), about: .sky) }
        switch question.type {
        case .srv: return skyOutcome(skyServices(found, question))
        case .mx: return skyOutcome(skyMail(found, question))
        case .txt:
            return skyOutcome(
                Answer(
                    found.filter { !$0.record.text.isEmpty }.map {
                        let strings = NameResolver.strings($0.record.text)
                        return Record(question.name, $0.record.timeToLive, .text(strings))
                    }))
        case .ns where isApex: return skyOutcome(skyServers(found))
        case .a, .aaaa, .any, .cname: return skyAddresses(found, question, catalog)
        default: return skyOutcome(Answer())
        }
    }

    private func skyOutcome(_ answer: Answer) -> Outcome {
        .answer(answer.records.isEmpty ? skyMissing(.noError) : answer, about: .sky)
    }

    private var skyAuthority: Authority {
        Authority(
            server: ["ns", "dns"] + skyDomain, mailbox: ["hostmaster"] + skyDomain, serial: serial,
            negative: Limits.skyNegative)
    }

    private func skyMissing(_ code: ResponseCode) -> Answer {
        let record = Record(skyDomain, Limits.skyNegative, .authority(skyAuthority))
        return Answer(code: code, authority: [record])
    }

    /// The addresses or, if there are only host names, a CNAME for the first one and its target.
    private func skyAddresses(
        _ found: [SkyTree.Found], _ question: Question, _ catalog: Catalog
    ) -> Outcome {
        let hosts = found.map { ($0.record, IPAddress($0.record.host)) }
        let addresses = hosts.compactMap { record, address in
            address.map { Record(question.name, record.timeToLive, .address($0)) }
        }
        let wanted = addresses.filter { question.wants($0.content.type) }
        guard addresses.isEmpty,
            let first = found.first(where: { !$0.record.host.isEmpty }),
            let target = DomainName(first.record.host), target != question.name
        else { return skyOutcome(Answer(wanted)) }
        let alias = Record(question.name, first.record.timeToLive, .alias(target))
        return question.type == .cname
            ? skyOutcome(Answer([alias])) : follow(alias, target, question, catalog)
    }

    /// Follows a CNAME chain, up to a limit.
    private func follow(
        _ alias: Record, _ target: DomainName, _ question: Question, _ catalog: Catalog
    ) -> Outcome {
        var answer = Answer([alias])
        var next = target
        while answer.records.count < Limits.aliases {
            guard next.labels(below: skyDomain) != nil else { break }
            let found = SkyTree.oneGroup(sky.find(next.labels.reversed()))
            let addresses = found.compactMap { found in
                IPAddress(found.record.host).map {
                    Record(next, found.record.timeToLive, .address($0))
                }
            }
            guard addresses.isEmpty, let host = found.first?.record.host,
                let further = DomainName(host)
            else {
                answer.records += addresses.filter { question.wants($0.content.type) }
                return .answer(answer, about: .sky)
            }
            answer.records.append(Record(next, found[0].record.timeToLive, .alias(further)))
            next = further
        }
        guard answer.records.count < Limits.aliases else {
            return .answer(Answer(code: .failed), about: .sky)
        }
        guard next.labels(below: domain) != nil else { return .follow(answer, next) }
        var asked = question
        asked.name = next
        guard case .answer(let rest, _) = resolve(asked, in: catalog) else { return .forward }
        answer.records += rest.records
        return .answer(answer, about: nil)
    }

    /// Weights are percentages within one priority, rounded down.
    private func skyServices(_ found: [SkyTree.Found], _ question: Question) -> Answer {
        var answer = Answer()
        for (name, record) in found.map({ ($0.name, $0.record) }) where !record.host.isEmpty {
            let all = found.filter {
                $0.record.priority == record.priority && !$0.record.host.isEmpty
            }
            .reduce(0) { $0 + $1.record.weight }
            let address = IPAddress(record.host)
            let ours = DomainName(Array(name.labels.dropFirst(record.targetStrip)))
            guard let target = address == nil ? DomainName(record.host) : ours else { continue }
            answer.records.append(
                Record(
                    question.name, record.timeToLive,
                    .service(
                        priority: record.priority, weight: UInt16(100 * record.weight / all),
                        port: record.port, target: target)))
            if let address {
                answer.additional.append(Record(target, record.timeToLive, .address(address)))
            }
        }
        return answer
    }

    private func skyMail(_ found: [SkyTree.Found], _ question: Question) -> Answer {
        var answer = Answer()
        for (name, record) in found.map({ ($0.name, $0.record) }) where record.isMail {
            let address = IPAddress(record.host)
            guard let exchange = address == nil ? DomainName(record.host) : name else { continue }
            answer.records.append(
                Record(
                    question.name, record.timeToLive,
                    .mail(preference: record.priority, exchange: exchange)))
            if let address {
                answer.additional.append(Record(exchange, record.timeToLive, .address(address)))
            }
        }
        return answer
    }

    private func skyServers(_ found: [SkyTree.Found]) -> Answer {
        let servers = found.compactMap { found in
            IPAddress(found.record.host).map { (found.name, found.record.timeToLive, $0) }
        }
        return Answer(
            servers.map { Record(skyDomain, $0.1, .nameServer($0.0)) },
            additional: servers.map { Record($0.0, $0.1, .address($0.2)) })
    }

    /// Splits text into TXT strings of at most 255 bytes.
    private static func strings(_ text: String) -> [String] {
        let bytes = Array(text.utf8)
        return stride(from: 0, to: bytes.count, by: 255).map {
            String(decoding: bytes[$0..<min($0 + 255, bytes.count)], as: UTF8.self)
        }
    }
}
