/// An upstream server's response, prepared to be cached and sent to any client.
///
/// The OPT record describes one hop, so the server's is removed, and each client that uses EDNS
/// gets ours (RFC 6891, 6.1.1). All other records stay byte for byte, except for their TTLs.
package struct RelayedAnswer: Equatable, Sendable {
    private var message: [UInt8]
    /// The offset and the value of each TTL.
    private var times: [Time] = []
    private let additionalStart: Int
    /// Seconds for which it may be cached; 0 if it may not.
    package private(set) var lifetime: UInt32 = 0
    /// NOERROR or NXDOMAIN, as opposed to a failure or a refusal of the server.
    package let isFinal: Bool

    private struct Time: Equatable {
        var offset: Int
        var seconds: UInt32
    }

    private struct RecordSet: Hashable {
        var name: DomainName
        var type: RecordType
    }

    package var size: Int { message.count + times.count * MemoryLayout<Time>.stride }

    /// `response` must have been read from `bytes`.
    package init(_ bytes: [UInt8], _ response: Response, to question: Question) {
        // Additional records after OPT go with it: moving them would break name compression.
        message = Array(bytes.prefix(response.optStart ?? bytes.count))
        additionalStart = response.additionalStart
        isFinal = [ResponseCode.noError, .noSuchName].contains { $0.rawValue == response.code }
        let offsets = response.times.prefix { $0 < message.count }
        let isNegative = RelayedAnswer.isNegative(response, question)
        let seconds =
            RelayedAnswer.times(of: response.records)
            + RelayedAnswer.times(of: response.authority, isNegative: isNegative)
            + RelayedAnswer.times(of: response.additional)
        times = zip(offsets, seconds).map { Time(offset: $0, seconds: $1) }
        message.setWord(at: 10, times.count - response.records.count - response.authority.count)
        // Without an SOA record, a negative answer is not cached (RFC 2308, 5).
        let hasAuthority = response.authority.contains { $0.content.type == .soa }
        guard isFinal, !response.isCut, hasAuthority || !isNegative else { return }
        let limit = isNegative ? Limits.longestNegative : Limits.longestCaching
        lifetime = min(times.map(\.seconds).min() ?? 0, limit)
    }

    /// NXDOMAIN or NODATA, also at the end of a CNAME chain (RFC 2308, 2).
    private static func isNegative(_ response: Response, _ question: Question) -> Bool {
        response.code == ResponseCode.noSuchName.rawValue
            || !response.records.contains { question.wants($0.content.type) }
    }

    /// All records of a set have its lowest TTL, and one with the highest bit set is zero (RFC
    /// 2181, 5.2 and 8). The SOA of a negative answer is limited by its minimum (RFC 2308, 3).
    private static func times(of records: [Record], isNegative: Bool = false) -> [UInt32] {
        let sets = records.map { RecordSet(name: $0.name, type: $0.content.type) }
        let seconds = records.map { record in
            var times = [record.timeToLive]
            if isNegative, case .authority(let soa) = record.content { times.append(soa.negative) }
            return times.map { $0 > Int32.max ? 0 : $0 }.min()!
        }
        let lowest = Dictionary(zip(sets, seconds), uniquingKeysWith: min)
        return sets.map { lowest[$0]! }
    }

    /// The same for a cache that has held it for `seconds`. A cached answer is not authoritative.
    package func aged(by seconds: UInt32) -> RelayedAnswer {
        var answer = self
        answer.message[2] &= ~0x04
        for place in times.indices {
            answer.times[place].seconds -= min(seconds, times[place].seconds)
        }
        return answer
    }

    /// The message for one client, with its ID and the case of its name, in at most `limit` bytes.
    /// Omitting additional records does not set the TC flag (RFC 2181, 9).
    package func encoded(to question: Question, limit: Int) -> [UInt8] {
        var message = message
        for time in times {
            message.setWord(at: time.offset, Int(time.seconds >> 16))
            message.setWord(at: time.offset + 2, Int(time.seconds & 0xFFFF))
        }
        message.setWord(at: 0, Int(question.id))
        let nameEnd = Limits.head + question.wire.count
        message.replaceSubrange(Limits.head..<nameEnd, with: question.wire)
        let opt = question.extras.map { Answer.extras($0, .noError) } ?? []
        if message.count + opt.count > limit {
            message.removeSubrange(additionalStart...)
            message.setWord(at: 10, 0)
        }
        if message.count + opt.count > limit {
            message.removeSubrange((nameEnd + 4)...)
            message.replaceSubrange(6..<10, with: [0, 0, 0, 0])
            message[2] |= 0x02
        }
        if !opt.isEmpty { message.setWord(at: 10, (Int(message[10]) << 8 | Int(message[11])) + 1) }
        return message + opt
    }
}

extension [UInt8] {
    fileprivate mutating func setWord(at offset: Int, _ word: Int) {
        self[offset] = UInt8(truncatingIfNeeded: word >> 8)
        self[offset + 1] = UInt8(truncatingIfNeeded: word)
    }
}
