/// Compares what etcd holds now with what the store holds, after a copy.
package struct Comparison: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        package var key: [UInt8]
        /// Nil for a directory.
        package var value: [UInt8]?
        /// The lease of a v3 key, or 1 for a v2 node with a TTL. 0 if it does not expire.
        package var expiry: Int64

        package init(key: [UInt8], value: [UInt8]?, expiry: Int64) {
            self.key = key
            self.value = value
            self.expiry = expiry
        }
    }

    /// What the copy did with a key.
    package enum Outcome: Equatable, Sendable {
        case notSeen
        case copied
        /// Copied with a TTL. If that is over, the store may have deleted the key.
        case expiring(isOver: Bool)
        case refused(String)
    }

    package struct Difference: Equatable, Sendable {
        package var key: [UInt8]
        package var reason: String
    }

    package private(set) var matching = 0
    /// Keys whose copy has expired, while etcd still has them.
    package private(set) var expired = 0
    /// Keys that only the store has, and that the copy did not write.
    package private(set) var extra = 0
    package private(set) var differing = 0
    /// The first differences.
    package private(set) var differences: [Difference] = []

    package init() {}

    /// Adds both sides' entries for the same part of the keyspace.
    package mutating func add(etcd: [Entry], store: [Entry], outcome: ([UInt8]) -> Outcome) {
        var unmatched = Dictionary(store.map { ($0.key, $0) }) { first, _ in first }
        for entry in etcd {
            let copy = unmatched.removeValue(forKey: entry.key)
            if copy == entry { matching += 1 } else { add(entry, copy, outcome(entry.key)) }
        }
        for entry in store where unmatched.removeValue(forKey: entry.key) != nil {
            switch outcome(entry.key) {
            case .notSeen, .refused: extra += 1
            case .copied: differ(entry.key, "was deleted from etcd, but is still in the store")
            case .expiring: break
            }
        }
    }

    private mutating func add(_ entry: Entry, _ copy: Entry?, _ outcome: Outcome) {
        switch (outcome, copy) {
        case (.refused(let reason), _): differ(entry.key, "was not copied: \(reason)")
        case (.notSeen, _): differ(entry.key, "was added to etcd during the copy")
        case (.expiring(isOver: true), nil): expired += 1
        case (_, nil): differ(entry.key, "is missing from the store")
        case (_, let copy?):
            let field = copy.value == entry.value ? "lease or TTL" : "value"
            differ(entry.key, "has another \(field) in etcd than in the store")
        }
    }

    private mutating func differ(_ key: [UInt8], _ reason: String) {
        differing += 1
        guard differences.count < Limits.namedDifferences else { return }
        differences.append(Difference(key: key, reason: reason))
    }
}
