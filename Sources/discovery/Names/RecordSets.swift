internal import DNS

extension [Record] {
    /// Without duplicates, and with the lowest TTL for all records of one name (RFC 2181, 5).
    var normalized: [Record] {
        guard count > 1 else { return self }
        let lowest = Dictionary(map { ($0.name, $0.timeToLive) }, uniquingKeysWith: Swift.min)
        var seen: Set<Record> = []
        return map { Record($0.name, lowest[$0.name]!, $0.content) }
            .filter { seen.insert($0).inserted }
    }
}

extension Answer {
    var normalized: Answer {
        var answer = self
        (answer.records, answer.additional) = (records.normalized, additional.normalized)
        return answer
    }
}
