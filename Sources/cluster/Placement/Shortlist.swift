/// A small cache of candidate machines for units of one `Kind`.
///
/// Each unit takes the best entry, and a few randomly sampled machines replace worse entries. This
/// finds a good machine without scoring all of them.
///
/// Machines only fill up while a list is in use. So if the best entry's score is unchanged, no
/// other entry has become better.
struct Shortlist: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        var host: Int32
        /// By the label that siblings spread over.
        var zone: Int32
        /// What speaks against it, but for siblings in its zone.
        var score: Double
    }

    private(set) var kind: Int32 = -1
    private(set) var family: Int32?
    var entries: [Entry] = []
    /// The one that was taken last, and the one that is compared with a new one next.
    var taken = 0
    private var oldest = 0
    private var limit = 0

    func serves(_ kind: Int32, _ family: Int32?) -> Bool {
        self.kind == kind && self.family == family
    }

    mutating func begin(_ kind: Int32, _ family: Int32?, limit: Int) {
        self.kind = kind
        self.family = family
        self.limit = limit
        entries.removeAll(keepingCapacity: true)
    }

    mutating func end() { kind = -1 }

    mutating func add(_ entry: Entry) {
        guard entries.count == limit else { return entries.append(entry) }
        oldest = oldest + 1 < limit ? oldest + 1 : 0
        if entry.score < entries[oldest].score { entries[oldest] = entry }
    }

    mutating func remove(_ place: Int) {
        entries[place] = entries[entries.count - 1]
        entries.removeLast()
    }

    /// The place of the best; `siblings` are counted by zone.
    func best(_ siblings: [Int32]) -> Int? {
        var best = -1
        var least = Double.infinity
        for place in entries.indices {
            let zone = Int(entries[place].zone)
            var score = entries[place].score
            if zone < siblings.count { score += Double(siblings[zone]) * Limits.sibling }
            guard score <= least else { continue }
            if score == least, best >= 0, entries[best].host < entries[place].host { continue }
            best = place
            least = score
        }
        return best < 0 ? nil : best
    }
}

/// Those in use, each at a place that its kind and family give it, from where another may push it.
struct Shortlists: Equatable, Sendable {
    private var lists = [Shortlist](repeating: Shortlist(), count: Limits.shortlists)
    private var isEmpty = true

    static func place(_ kind: Int32, _ family: Int32?) -> Int {
        Int(UInt32(bitPattern: kind &* 31 &+ (family ?? -1))) % Limits.shortlists
    }

    /// Whoever takes it out brings it back: so it is never copied.
    mutating func exchange(_ place: Int, _ list: inout Shortlist) {
        isEmpty = false
        swap(&lists[place], &list)
    }

    /// Some machine has more room than before, or other labels.
    mutating func forget() {
        guard !isEmpty else { return }
        isEmpty = true
        for place in lists.indices { lists[place].end() }
    }
}
