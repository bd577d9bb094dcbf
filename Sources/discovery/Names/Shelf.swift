package import Base

/// Caches encoded local answers, keyed by the bytes of the query.
package struct Shelf: Sendable {
    private struct Kept: Sendable {
        var question: [UInt8]
        /// The rotations of the answer's records.
        var answers: [[UInt8]]
        var turn = 0
    }

    private let seed: UInt64
    private var kept: [UInt64: Kept] = [:]
    private var subjects: [Names.Subject: [UInt64]] = [:]
    private var bytes = 0

    /// `seed` must be unpredictable to clients, to prevent hash flooding.
    package init(seed: UInt64) { self.seed = seed }

    package var count: Int { kept.count }

    /// The query without its ID.
    @_lifetime(copy question)
    private static func essence(_ question: Bytes) -> Bytes {
        question.extracting(min(2, question.count)..<question.count)
    }

    /// Appends the cached answer to `out`; false on a miss.
    package mutating func answer(_ question: Bytes, into out: inout [UInt8]) -> Bool {
        let essence = Shelf.essence(question)
        guard let place = kept.index(forKey: Hash64.of(essence, seed: seed)) else { return false }
        let asked = kept.values[place].question
        guard asked.span.compared(to: essence) == 0 else { return false }
        let turn = kept.values[place].turn
        let start = out.count
        out += kept.values[place].answers[turn]
        out[start] = question[0]
        out[start + 1] = question[1]
        if kept.values[place].answers.count > 1 {
            kept.values[place].turn = (turn + 1) % kept.values[place].answers.count
        }
        return true
    }

    /// `answers` must not be empty. Exceeding the size limit clears the cache.
    package mutating func keep(
        _ question: Bytes, _ answers: [[UInt8]], about subject: Names.Subject
    ) {
        let essence = Shelf.essence(question)
        let size = answers.reduce(essence.count + Limits.perAnswer) { $0 + $1.count }
        if bytes + size > Limits.shelf { forget() }
        bytes += size
        let key = Hash64.of(essence, seed: seed)
        // The first rotation has just been sent.
        kept[key] = Kept(question: essence.array, answers: answers, turn: 1 % answers.count)
        subjects[subject, default: []].append(key)
    }

    package mutating func forget(_ subject: Names.Subject) {
        for key in subjects.removeValue(forKey: subject) ?? [] {
            guard let gone = kept.removeValue(forKey: key) else { continue }
            bytes -= gone.answers.reduce(gone.question.count + Limits.perAnswer) { $0 + $1.count }
        }
    }

    package mutating func forget() {
        kept = [:]
        subjects = [:]
        bytes = 0
    }
}
