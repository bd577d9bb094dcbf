internal import Base
internal import Wire

/// Finds the open problems that the webhook should hear of again: those that have another cause, and
/// those that have returned while they were kept open.
struct CauseChanges: Equatable, Sendable {
    private struct Cause: Equatable {
        let hash: Int64
        let since: Instant
    }

    private var causes: [String: Cause] = [:]

    /// `present` has the records of the problems that are found at this moment.
    mutating func observe(_ present: [(id: String, record: ProblemRecord)], at now: Instant) {
        let previous = exchange(&causes, with: [:])
        for (id, record) in present where record.announcedTo != 0 {
            let hash = record.causeHash
            let since = previous[id].flatMap { $0.hash == hash ? min($0.since, now) : nil }
            causes[id] = Cause(hash: hash, since: since ?? now)
        }
    }

    /// A cause is news once, so that two which take turns do not flood the webhook.
    func isNews(_ id: String, _ record: ProblemRecord, at now: Instant) -> Bool {
        guard let cause = causes[id] else { return false }
        return now.since(cause.since) >= Limits.changeDelay
            && !record.announcedCauses.contains(cause.hash)
    }
}

extension ProblemRecord {
    /// Identifies the kind, the beginning and the cause. Counts, sizes and times change all the time,
    /// so a word with a digit is left out, and so is the unit that follows a number.
    var causeHash: Int64 {
        let words = cause.split(separator: " ")
        let kept = zip([""] + words, words).filter { before, word in
            !word.contains(where: \.isNumber) && Int(before) == nil
        }
        let text = "\(kind) \(since) " + kept.map(\.1).joined(separator: " ")
        return Int64(bitPattern: Hash64.of(Array(text.utf8)))
    }

    mutating func noteAnnouncement(of sent: ProblemRecord) {
        announcedCauses = (announcedCauses + [sent.causeHash]).suffix(Limits.keptCauses)
    }
}
