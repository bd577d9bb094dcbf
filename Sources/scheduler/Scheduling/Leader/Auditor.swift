internal import Base
internal import Wire

/// Reads each machine's assignments again every few minutes, so that an error in the leader's cache
/// does not last.
///
/// A result is compared one step later, when the changes that were under way have arrived. A machine
/// whose assignments changed in between waits for the next round.
struct Auditor {
    private(set) var due = Instant.never
    /// The machines whose reads have not completed.
    private(set) var reading: [String] = []
    private var queue: [String] = []
    private var results: [(machine: String, pairs: [KeyValue])] = []
    private var changed: Set<String> = []

    mutating func start(at now: Instant) { if due == .never { due = now } }

    mutating func noteChange(on machine: String) { changed.insert(machine) }

    /// `pairs` is nil if the read failed.
    mutating func record(_ pairs: [KeyValue]?, of machine: String) {
        reading.removeAll { $0 == machine }
        if let pairs { results.append((machine, pairs)) }
    }

    /// Returns the results to compare, and replaces `reading` with the next machines.
    mutating func advance(
        among machines: @autoclosure () -> [String], at now: Instant
    ) -> [(machine: String, pairs: [KeyValue])] {
        let ready = results.filter { !changed.contains($0.machine) }
        results = []
        changed = []
        if queue.isEmpty { queue = machines() }
        let count = max(1, queue.count)
        reading = queue.suffix(1 + count * Limits.auditStep / Limits.auditRound)
        queue.removeLast(reading.count)
        due = now + .seconds(UInt64(max(Limits.auditStep, Limits.auditRound / count)))
        return ready
    }
}
