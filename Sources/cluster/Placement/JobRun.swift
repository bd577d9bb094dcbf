/// One run of a job: which of its instances have ended, and how.
///
/// It is noted in the store whenever one has ended, so that none runs again when its machine is lost later, or
/// the leader.
package struct Run: Equatable, Sendable {
    /// The last attempt of a finished instance.
    package struct Attempt: Equatable, Sendable {
        package var instance: Int
        package var machine: String
        /// Why it failed; empty if it succeeded or its machine gave no reason.
        package var reason: String
        package var exitCode: Int32

        package init(instance: Int, machine: String, reason: String, exitCode: Int32 = 0) {
            self.instance = instance
            self.machine = machine
            self.reason = reason
            self.exitCode = exitCode
        }
    }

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
    /// For the first few instances that failed, and the latest that succeeded.
    package var attempts: [Attempt]
    /// The unit is no job, but a service with `Ends=`.
    package var isService: Bool

    package init(
        due: UInt64, version: UInt64, through: Int = 0, beyond: [Int] = [], failed: [Int] = [],
        ended: UInt64 = 0, attempts: [Attempt] = [], isService: Bool = false
    ) {
        self.due = due
        self.version = version
        self.through = through
        self.beyond = beyond
        self.failed = failed
        self.ended = ended
        self.attempts = attempts
        self.isService = isService
    }

    package func hasEnded(_ number: Int) -> Bool { number <= through || beyond.contains(number) }

    package mutating func end(_ number: Int, isWell: Bool) {
        guard !hasEnded(number) else { return }
        if !isWell, failed.count < Limits.failures { failed.append(number) }
        beyond.insert(number, at: beyond.firstIndex { $0 > number } ?? beyond.count)
        while beyond.first == through + 1 { through = beyond.removeFirst() }
    }

    /// Ends an instance and keeps its last attempt, within the limits.
    mutating func end(_ attempt: Attempt, isWell: Bool) {
        guard !hasEnded(attempt.instance) else { return }
        if isWell { attempts.removeAll { [failed] in !failed.contains($0.instance) } }
        if isWell || failed.count < Limits.failedAttempts { attempts.append(attempt) }
        end(attempt.instance, isWell: isWell)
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
