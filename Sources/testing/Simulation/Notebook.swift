import Wire

/// How a client has its writes carried out once: it gives each a number, and asks again with the same
/// number until it knows what came of it.
struct Notebook {
    struct Entry {
        let sequence: Int64
        let request: Request
        /// The operation that is under way for it.
        var attempt: Int?
    }

    /// Nil while there is none.
    var session: Int64?
    /// The operation that opens it, until it is known to be open.
    var opening: Int?
    var isOpen = false
    private(set) var entries: [Entry] = []
    /// The one that was known last.
    private var done: Entry?
    private var last: Int64 = 0

    var isFull: Bool { entries.count >= 4 }

    /// Of an entry that nobody works on.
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

    /// A copy of a request that is long answered, late on its way.
    var straggler: Once? {
        done.map { Once(session: session!, sequence: $0.sequence, request: $0.request) }
    }

    /// Everything below the oldest open entry is known.
    var renewal: Once {
        Once(session: session!, acknowledgedBelow: entries.first?.sequence ?? last + 1)
    }

    mutating func attempt(_ place: Int, by operation: Int) { entries[place].attempt = operation }

    /// What came of an operation; `isFinal` when asking again would tell nothing new.
    mutating func settle(_ operation: Int, isFinal: Bool) {
        guard let place = entries.firstIndex(where: { $0.attempt == operation }) else { return }
        if isFinal { done = entries.remove(at: place) } else { entries[place].attempt = nil }
    }
}

/// The locks that a client believes to hold.
struct Holdings {
    struct Hold {
        var name: [UInt8]
        var place: Model.Place
        var isElection: Bool
    }

    var all: [Hold] = []

    mutating func lose(_ key: [UInt8]) { all.removeAll { $0.place.key == key } }
}
