internal import Base

/// What was written since a checkpoint: every version, in order, and an index by key.
struct Overlay: Sendable {
    private(set) var versions = Versions()
    private var tree = KeyTree()
    /// The last version that bears each lease; the others are linked from it.
    private var leases: [LeaseID: UInt32] = [:]

    var isEmpty: Bool { versions.count == 0 }
    var byteCount: Int { versions.byteCount + tree.byteCount }

    func find(_ key: Bytes) -> Keys.Place { versions.keys.find(key) }

    /// The number of the key's newest version, or none.
    func newest(_ key: Bytes) -> UInt32 {
        isEmpty ? Version.none : newest(at: find(key))
    }

    func newest(at place: Keys.Place) -> UInt32 {
        place.isFound ? versions.keys.newest(of: place.number) : Version.none
    }

    /// A place in a walk over the keys, and the versions that come next.
    ///
    /// What belongs to neighbouring keys lies all over the memory. So it is asked for a batch at a time:
    /// then the memory works on all of it at once.
    struct Cursor {
        fileprivate var place: KeyTree.Cursor
        fileprivate var ahead = Versions.NumberBatch(repeating: 0)
        fileprivate var next = 0
        fileprivate var count = 0
    }

    /// Where a walk over the keys from `key` on begins.
    func cursor(from key: Bytes) -> Cursor {
        Cursor(place: tree.cursor(from: key, in: versions.keys))
    }

    /// The newest version of the key at the cursor, and moves it on; nil at the end.
    func next(_ cursor: inout Cursor) -> UInt32? {
        if cursor.next == cursor.count { lookAhead(&cursor) }
        guard cursor.next < cursor.count else { return nil }
        cursor.next += 1
        return cursor.ahead[cursor.next - 1]
    }

    /// Visits the newest version of each key in their order, a batch at a time.
    func handfuls(_ visit: (Swift.Span<UInt32>) -> Void) {
        var cursor = cursor(from: Bytes())
        while true {
            lookAhead(&cursor)
            guard cursor.count > 0 else { return }
            visit(cursor.ahead.span.extracting(first: cursor.count))
        }
    }

    private func lookAhead(_ cursor: inout Cursor) {
        // Many walks end soon.
        let wanted = min(2 * cursor.count + 2, Versions.NumberBatch.count)
        var count = 0
        while count < wanted, let key = tree.next(&cursor.place) {
            cursor.ahead[count] = key
            count += 1
        }
        versions.prefetchNewest(of: &cursor.ahead, count: count, values: true)
        cursor.next = 0
        cursor.count = count
    }

    /// The newest of the versions of one key, from `number` back, that is not after `revision`.
    func visible(_ number: UInt32, at revision: Revision) -> UInt32 {
        var number = number
        while number != Version.none && versions[number].mod > revision.rawValue {
            number = versions[number].previous
        }
        return number
    }

    mutating func lend(_ entry: [UInt8]) { versions.lend(entry) }

    mutating func write(_ write: Write, key: Bytes, value: Bytes, at place: Keys.Place) {
        let number = versions.append(
            write, key: place.isFound ? place.number : add(key, hash: place.hash), value: value)
        guard write.facts.lease != .none else { return }
        versions.link(number, sameLease: leases[write.facts.lease] ?? Version.none)
        leases[write.facts.lease] = number
    }

    private mutating func add(_ key: Bytes, hash: UInt32) -> UInt32 {
        let number = versions.add(key, hash: hash)
        tree.insert(number, at: tree.find(key, in: versions.keys), in: versions.keys)
        return number
    }

    /// Visits the numbers of all versions that bear a lease.
    func versions(bearing lease: LeaseID, _ visit: (UInt32) -> Void) {
        var number = leases[lease] ?? Version.none
        while number != Version.none {
            visit(number)
            number = versions[number].sameLease
        }
    }

    mutating func removeAll() {
        guard !isEmpty else { return }
        versions.removeAll()
        tree.removeAll()
        leases.removeAll(keepingCapacity: true)
    }
}
