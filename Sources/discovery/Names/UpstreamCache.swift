package import Base
package import DNS

/// Caches upstream responses until their TTL expires.
package struct UpstreamCache: Sendable {
    fileprivate struct Entry: Sendable {
        var message: [UInt8]
        var times: [Int]
        var since: Instant
        var until: Instant
    }

    /// Two generations: when the young one reaches half of the size limit, it replaces the old one.
    private var young: [[UInt8]: Entry] = [:]
    private var old: [[UInt8]: Entry] = [:]
    private var bytes = 0

    package init() {}

    package var count: Int { young.count + old.count }

    /// The cached response, with the query's ID and case and the remaining TTLs; nil on a miss.
    package mutating func answer(_ question: Question, at now: Instant) -> [UInt8]? {
        let key = question.essence
        if let kept = young[key] { return kept.until > now ? kept.aged(question, now) : nil }
        guard let kept = old.removeValue(forKey: key), kept.until > now else { return nil }
        put(kept, key)
        return kept.aged(question, now)
    }

    package mutating func store(
        _ message: [UInt8], _ response: Response, for question: Question, at now: Instant
    ) {
        let isFinal =
            response.code == ResponseCode.noError.rawValue
            || response.code == ResponseCode.noSuchName.rawValue
        let seconds = min(response.timeToLive, Limits.longest)
        guard isFinal, !response.isCut, seconds > 0 else { return }
        put(
            Entry(
                message: message, times: response.times, since: now,
                until: now + .seconds(UInt64(seconds))), question.essence)
    }

    private mutating func put(_ kept: Entry, _ key: [UInt8]) {
        bytes += key.count + kept.message.count + Limits.perAnswer
        if bytes > Limits.cache / 2 {
            old = young
            young = [:]
            bytes = key.count + kept.message.count + Limits.perAnswer
        }
        young[key] = kept
    }
}

extension UpstreamCache.Entry {
    fileprivate func aged(_ question: Question, _ now: Instant) -> [UInt8] {
        var message = question.claim(message)
        let age = UInt32(clamping: now.since(since).nanoseconds / 1_000_000_000)
        for place in times {
            let old = message[place..<place + 4].reduce(0) { $0 << 8 | UInt32($1) }
            let left = old > age ? old - age : 0
            for byte in 0..<4 {
                message[place + byte] = UInt8(truncatingIfNeeded: left >> (24 - 8 * byte))
            }
        }
        return message
    }
}
