internal import Base
internal import Catalog
internal import DNS

/// Resolves the SkyDNS domain as SkyDNS 2 does.
extension NameResolver {
    /// An answer that depends on a read of the store is not cached, because no watch covers it.
    func resolveSkyDNS(_ question: Question, _ catalog: Catalog) -> Outcome {
        let outcome = skyOutcome(question, catalog)
        guard case .answer(let answer, let subject) = outcome else { return outcome }
        return .answer(answer.normalized, about: skyReadings.isEmpty ? subject : nil)
    }

    /// The key of a name, up to its first wildcard; nil if a label cannot be part of a path.
    private static func skyPath(of name: DomainName) -> String? {
        let labels = name.labels.reversed().prefix { !SkyTree.isWildcard($0) }
        let isPath = !labels.contains { $0.utf8.contains(0x2F) || $0 == "." || $0 == ".." }
        return isPath ? labels.map { "/\($0)" }.joined() : nil
    }

    private enum SkyLookup {
        case found([SkyTree.Found])
        /// There are no records.
        case empty(ResponseCode)
        case read(String)
    }

    /// A hidden name is read from the store. So is one without records, which may have hidden
    /// names below it.
    private func lookUp(_ name: DomainName) -> SkyLookup {
        let found = SkyTree.oneGroup(sky.find(name.labels.reversed()))
        let absent: ResponseCode = name == skyDomain ? .noError : .noSuchName
        let isExact = !name.labels.contains(where: SkyTree.isWildcard)
        guard seesSky, let path = NameResolver.skyPath(of: name),
            SkyTree.isHidden(path) || found.isEmpty && isExact
        else { return found.isEmpty ? .empty(absent) : .found(found) }
        guard let reading = skyReadings[path] else { return .read(path) }
        guard found.isEmpty else { return .found(found) }
        switch reading {
        case .directory: return .empty(isExact ? .noError : absent)
        case .noDirectory: return .empty(absent)
        case .unavailable: return .empty(SkyTree.isHidden(path) ? .failed : absent)
        }
    }

    private func skyOutcome(_ question: Question, _ catalog: Catalog) -> Outcome {
        if question.name == skyDomain, question.type == .soa {
            let record = Record(skyDomain, Limits.skyNegative, .authority(skyAuthority))
            return .answer(Answer([record]), about: .sky)
        }
        let isApex = question.name == skyDomain && question.type == .ns
        switch lookUp(isApex ? ["ns", "dns"] + skyDomain : question.name) {
        case .read(let path): return .read(path)
        case .empty(let code): return .answer(skyMissing(isApex ? .noError : code), about: .sky)
        case .found(let found): return skyOutcome(found, question, catalog)
        }
    }

    private func skyOutcome(
        _ found: [SkyTree.Found], _ question: Question, _ catalog: Catalog
    ) -> Outcome {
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
        case .ns where question.name == skyDomain: return skyOutcome(skyServers(found))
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
        guard code != .failed else { return Answer(code: code, isAuthoritative: false) }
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
            let found: [SkyTree.Found]
            switch lookUp(next) {
            case .read(let path): return .read(path)
            case .empty(let code):
                return .answer(answer.continued(by: skyMissing(code)), about: .sky)
            case .found(let records): found = records
            }
            let addresses = found.compactMap { found in
                IPAddress(found.record.host).map {
                    Record(next, found.record.timeToLive, .address($0))
                }
            }
            guard addresses.isEmpty, let host = found.first?.record.host, !host.isEmpty,
                let further = DomainName(host)
            else {
                let wanted = addresses.filter { question.wants($0.content.type) }
                let rest = wanted.isEmpty ? skyMissing(.noError) : Answer(wanted)
                return .answer(answer.continued(by: rest), about: .sky)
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
        return .answer(answer.continued(by: rest), about: nil)
    }

    /// Weights are percentages within one priority, rounded down.
    private func skyServices(_ found: [SkyTree.Found], _ question: Question) -> Answer {
        var answer = Answer()
        // Keys with equal values count once.
        var seen: Set<SkyRecord> = []
        let found = found.filter { !$0.record.host.isEmpty && seen.insert($0.record).inserted }
        let totals = Dictionary(
            found.map { ($0.record.priority, $0.record.weight) }, uniquingKeysWith: +)
        for (name, record) in found.map({ ($0.name, $0.record) }) {
            let (address, all) = (IPAddress(record.host), totals[record.priority]!)
            guard let target = NameResolver.target(of: record, at: name) else { continue }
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

    /// The host if it is a name, otherwise the record's own name. A `targetstrip` that would leave
    /// no label is ignored.
    private static func target(of record: SkyRecord, at name: DomainName) -> DomainName? {
        let target = IPAddress(record.host) == nil ? DomainName(record.host) : name
        guard let labels = target?.labels, record.targetStrip < labels.count else { return target }
        return DomainName(Array(labels.dropFirst(record.targetStrip)))
    }

    private func skyMail(_ found: [SkyTree.Found], _ question: Question) -> Answer {
        var answer = Answer()
        for (name, record) in found.map({ ($0.name, $0.record) }) where record.isMail {
            let address = IPAddress(record.host)
            guard let exchange = NameResolver.target(of: record, at: name) else { continue }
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

    /// Splits text, between code points, into TXT strings of at most 255 bytes.
    private static func strings(_ text: String) -> [String] {
        var strings = [""]
        for scalar in text.unicodeScalars {
            if strings.last!.utf8.count + scalar.utf8.count > 255 { strings.append("") }
            strings[strings.count - 1].unicodeScalars.append(scalar)
        }
        return strings
    }
}
