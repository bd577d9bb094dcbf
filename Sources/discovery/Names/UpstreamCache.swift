package import Base
package import DNS

/// Caches upstream responses until their TTL expires.
package struct UpstreamCache: Sendable {
    private struct Entry: Sendable {
        var answer: RelayedAnswer
        var since: Instant

        /// Nil once it has expired.
        func aged(at now: Instant) -> RelayedAnswer? {
            let age = UInt32(clamping: now.since(since).nanoseconds / 1_000_000_000)
            return age < answer.lifetime ? answer.aged(by: age) : nil
        }
    }

    /// Two generations: when the young one reaches half of the size limit, it replaces the old one.
    private var young: [[UInt8]: Entry] = [:]
    private var old: [[UInt8]: Entry] = [:]
    private var bytes = 0

    package init() {}

    package var count: Int { young.count + old.count }

    /// The cached answer with the remaining TTLs; nil on a miss.
    package mutating func answer(_ question: Question, at now: Instant) -> RelayedAnswer? {
        let key = question.essence
        if let kept = young[key] { return kept.aged(at: now) }
        guard let kept = old.removeValue(forKey: key), let answer = kept.aged(at: now) else {
            return nil
        }
        put(kept, key)
        return answer
    }

    package mutating func store(_ answer: RelayedAnswer, for question: Question, at now: Instant) {
        if answer.lifetime > 0 { put(Entry(answer: answer, since: now), question.essence) }
    }

    private mutating func put(_ kept: Entry, _ key: [UInt8]) {
        let size = key.count + kept.answer.size + Limits.perAnswer
        if bytes + size > Limits.cache / 2 { (old, young, bytes) = (young, [:], 0) }
        bytes += size
        young[key] = kept
    }
}
