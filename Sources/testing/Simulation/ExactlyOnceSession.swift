import Wire

/// A client's session for exactly-once writes. Each write gets a sequence number and is retried
/// with that number until its outcome is known.
struct ExactlyOnceSession {
    struct Entry {
        let sequence: Int64
        let request: Request
        /// The operation in flight for this write.
        var attempt: Int?
    }

    /// The session id, if there is a session.
    var session: Int64?
    /// The operation that is opening the session.
    var opening: Int?
    var isOpen = false
    private(set) var entries: [Entry] = []
    /// The most recently completed write.
    private var done: Entry?
    private var last: Int64 = 0

    var isFull: Bool { entries.count >= 4 }

    /// The index of a write with no operation in flight.
    var idle: Int? { entries.firstIndex { $0.attempt == nil } }

    mutating func add(_ request: Request) {
        last += 1
        entries.append(Entry(sequence: last, request: request))
    }

    func once(_ place: Int) -> Once {
        Once(
            session: session!, sequence: entries[place].sequence,
            acknowledgedBelow: entries[0].sequence, request: entries[place].request)
    }

    /// A delayed duplicate of a completed write.
    var straggler: Once? {
        done.map { Once(session: session!, sequence: $0.sequence, request: $0.request) }
    }

    /// A keep-alive that acknowledges everything before the oldest pending write.
    var renewal: Once {
        Once(session: session!, acknowledgedBelow: entries.first?.sequence ?? last + 1)
    }

    mutating func attempt(_ place: Int, by operation: Int) { entries[place].attempt = operation }

    /// Ends an attempt. `isFinal` means that a retry would return the same result.
    mutating func finishAttempt(_ operation: Int, isFinal: Bool) {
        guard let place = entries.firstIndex(where: { $0.attempt == operation }) else { return }
        if isFinal { done = entries.remove(at: place) } else { entries[place].attempt = nil }
    }
}

/// The locks that a client believes it holds.
struct HeldLocks {
    struct Hold {
        var name: [UInt8]
        var place: Model.Place
        var isElection: Bool
    }

    var all: [Hold] = []

    mutating func lose(_ key: [UInt8]) { all.removeAll { $0.place.key == key } }
}
