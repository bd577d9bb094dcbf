package import Base

/// Our answers as they left, each by the very bytes of its question: most are asked again and again.
package struct Shelf: Sendable {
    private struct Kept: Sendable {
        var question: [UInt8]
        /// The same records, each time another one first.
        var answers: [[UInt8]]
        var turn = 0
    }

    private let seed: UInt64
    private var kept: [UInt64: Kept] = [:]
    private var subjects: [Names.Subject: [UInt64]] = [:]
    private var bytes = 0

    /// `seed` is one that askers cannot know.
    package init(seed: UInt64) { self.seed = seed }

    package var count: Int { kept.count }

    /// The number of a question does not matter for its answer.
    @_lifetime(copy question)
    private static func essence(_ question: Bytes) -> Bytes {
        question.extracting(min(2, question.count)..<question.count)
    }

    /// Adds the answer to `out`, if there is one.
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

    /// `answers` has one at least. What is too much makes room by forgetting all.
    package mutating func keep(
        _ question: Bytes, _ answers: [[UInt8]], about subject: Names.Subject
    ) {
        let essence = Shelf.essence(question)
        let size = answers.reduce(essence.count + Limits.perAnswer) { $0 + $1.count }
        if bytes + size > Limits.shelf { forget() }
        bytes += size
        let key = Hash64.of(essence, seed: seed)
        // One answer has been given.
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
