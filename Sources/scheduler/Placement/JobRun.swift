/// One run of a job: which of its instances have ended, and how.
///
/// It is noted in the store whenever one has ended, so that none runs again when its machine is lost later, or
/// the leader.
package struct Run: Equatable, Sendable {
    /// When it was due, in seconds since 1970; 0 for a job without a schedule.
    package var due: UInt64
    /// Of what it is run by: with another one it is run anew.
    package var version: UInt64
    /// All from 1 to this have ended, and these beyond it, in order.
    package var through: Int
    package var beyond: [Int]
    package var failed: [Int]
    /// In seconds since 1970; 0: not yet.
    package var ended: UInt64

    package init(
        due: UInt64, version: UInt64, through: Int = 0, beyond: [Int] = [], failed: [Int] = [],
        ended: UInt64 = 0
    ) {
        self.due = due
        self.version = version
        self.through = through
        self.beyond = beyond
        self.failed = failed
        self.ended = ended
    }

    package func hasEnded(_ number: Int) -> Bool { number <= through || beyond.contains(number) }

    package mutating func end(_ number: Int, isWell: Bool) {
        guard !hasEnded(number) else { return }
        if !isWell, failed.count < Limits.failures { failed.append(number) }
        beyond.insert(number, at: beyond.firstIndex { $0 > number } ?? beyond.count)
        while beyond.first == through + 1 { through = beyond.removeFirst() }
    }

    /// Those that are to run now: the first that have not ended.
    package func next(_ width: Int, of count: Int) -> [Int] {
        guard through < count else { return [] }
        var numbers: [Int] = []
        let ended = Set(beyond)
        for number in (through + 1)...count where !ended.contains(number) {
            guard numbers.count < width else { break }
            numbers.append(number)
        }
        return numbers
    }
}
