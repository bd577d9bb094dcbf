package import Base

/// Caches encoded local answers, keyed by the bytes of the query.
package struct AnswerCache: Sendable {
    private struct Entry: Sendable {
        var question: [UInt8]
        /// The rotations of the answer's records.
        var answers: [[UInt8]]
        var turn = 0
    }

    private let seed: UInt64
    private var entries: [UInt64: Entry] = [:]
    private var subjects: [NameResolver.Subject: [UInt64]] = [:]
    private var bytes = 0

    /// `seed` must be unpredictable to clients, to prevent hash flooding.
    package init(seed: UInt64) { self.seed = seed }

    package var count: Int { entries.count }

    /// The query without its ID.
    @_lifetime(copy question)
    private static func cacheKey(_ question: Bytes) -> Bytes {
        question.extracting(min(2, question.count)..<question.count)
    }

    /// Appends the cached answer to `out`; false on a miss.
    package mutating func answer(_ question: Bytes, into out: inout [UInt8]) -> Bool {
        let essence = AnswerCache.cacheKey(question)
        guard let place = entries.index(forKey: Hash64.of(essence, seed: seed)) else {
            return false
        }
        let asked = entries.values[place].question
        guard asked.span.compared(to: essence) == 0 else { return false }
        let turn = entries.values[place].turn
        let start = out.count
        out += entries.values[place].answers[turn]
        out[start] = question[0]
        out[start + 1] = question[1]
        if entries.values[place].answers.count > 1 {
            entries.values[place].turn = (turn + 1) % entries.values[place].answers.count
        }
        return true
    }

    /// `answers` must not be empty. Exceeding the size limit clears the cache.
    package mutating func store(
        _ question: Bytes, _ answers: [[UInt8]], about subject: NameResolver.Subject
    ) {
        let essence = AnswerCache.cacheKey(question)
        let size = answers.reduce(essence.count + Limits.perAnswer) { $0 + $1.count }
        if bytes + size > Limits.shelf { invalidate() }
        bytes += size
        let key = Hash64.of(essence, seed: seed)
        // The first rotation has just been sent.
        entries[key] = Entry(question: essence.array, answers: answers, turn: 1 % answers.count)
        subjects[subject, default: []].append(key)
    }

    package mutating func invalidate(_ subject: NameResolver.Subject) {
        for key in subjects.removeValue(forKey: subject) ?? [] {
            guard let gone = entries.removeValue(forKey: key) else { continue }
            bytes -= gone.answers.reduce(gone.question.count + Limits.perAnswer) { $0 + $1.count }
        }
    }

    package mutating func invalidate() {
        entries = [:]
        subjects = [:]
        bytes = 0
    }
}
