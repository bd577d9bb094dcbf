package import Base

/// The name of a watcher in its registry.
/// Public although nobody outside sees it, as in `Base.Bytes`: every event looks at it many times.
public struct WatcherID: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    @inlinable
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    fileprivate init(number: UInt64, place: Int) {
        precondition(place < 1 << WatcherID.placeBits, "watchers keep to their limit")
        rawValue = number << WatcherID.placeBits | UInt64(place)
    }

    @usableFromInline static let placeBits = 20

    /// Below the highest count of watchers so far. Given again when its watcher is gone, so that a list
    /// can hold what belongs to each, and nothing need be searched.
    @inlinable
    public var place: Int { Int(rawValue & (1 << WatcherID.placeBits - 1)) }

    @inlinable
    public static func == (left: WatcherID, right: WatcherID) -> Bool {
        left.rawValue == right.rawValue
    }

    @inlinable
    public static func < (left: WatcherID, right: WatcherID) -> Bool {
        left.rawValue < right.rawValue
    }
}

/// Who watches what. Watchers of one key stand in a table by the key's hash; watchers of an interval
/// in a search tree by its lower end, in which every node knows the highest upper end below it, so
/// that whole branches that end before a key are passed by.
package struct Watchers: Equatable, Sendable {
    private struct Single: Equatable, Sendable {
        var id: WatcherID
        var isGone = false
    }

    /// Watchers of one key, by name. Those that are gone keep their place until they are half of it, so
    /// that many that end together take a step each and not the bucket's length.
    private struct Bucket: Equatable, Sendable {
        let key: [UInt8]
        var singles: [Single] = []
        var gone = 0

        mutating func remove(_ id: WatcherID) {
            let place = singles.partition { $0.id >= id }
            guard place < singles.count, singles[place].id == id else { return }
            singles[place].isGone = true
            gone += 1
            guard gone * 2 >= singles.count else { return }
            singles.removeAll { $0.isGone }
            gone = 0
        }
    }

    private var ranges: [WatcherID: KeyRange] = [:]
    /// Nearly always one for each hash.
    private var buckets: [UInt64: [Bucket]] = [:]
    private var intervals = Intervals()
    private var last: UInt64 = 0
    /// Places of watchers that are gone.
    private var free: [Int] = []

    package init() {}

    package var count: Int { ranges.count }

    /// Registers a watcher. Names are not given twice.
    package mutating func add(_ range: KeyRange) throws(Failure) -> WatcherID {
        guard count < Limits.watchers else { throw .tooManyWatchers(limit: Limits.watchers) }
        last += 1
        let id = WatcherID(number: last, place: free.popLast() ?? count)
        ranges[id] = range
        if range.isSingle { add(id, range.lower) } else { intervals.insert(id, range) }
        return id
    }

    private mutating func add(_ id: WatcherID, _ key: [UInt8]) {
        let hash = Hash64.of(key)
        let place = buckets[hash]?.firstIndex { $0.key == key }
        if place == nil { buckets[hash, default: []].append(Bucket(key: key)) }
        buckets[hash]![place ?? buckets[hash]!.count - 1].singles.append(Single(id: id))
    }

    /// Does nothing when there is no such watcher.
    package mutating func remove(_ id: WatcherID) {
        guard let range = ranges.removeValue(forKey: id) else { return }
        free.append(id.place)
        guard range.isSingle else { return intervals.remove(id, range) }
        let hash = Hash64.of(range.lower)
        guard let place = buckets[hash]?.firstIndex(where: { $0.key == range.lower }) else {
            return
        }
        buckets[hash]![place].remove(id)
        guard buckets[hash]![place].singles.isEmpty else { return }
        buckets[hash]!.remove(at: place)
        if buckets[hash]!.isEmpty { buckets[hash] = nil }
    }

    /// Adds those who watch `key`, in ascending order.
    package func match(_ key: Bytes, into found: inout [WatcherID]) {
        guard !ranges.isEmpty else { return }
        let start = found.count
        for bucket in buckets[Hash64.of(key)] ?? []
        where bucket.key.span.compared(to: key) == 0 {
            for single in bucket.singles where !single.isGone { found.append(single.id) }
        }
        let ofKey = found.count
        intervals.match(key, into: &found)
        if found.count > ofKey { found[start...].sort() }
    }

    package func match(_ key: Bytes) -> [WatcherID] {
        var found: [WatcherID] = []
        match(key, into: &found)
        return found
    }
}

/// A treap (Aragon and Seidel, 1989) of intervals, ordered by lower end, then watcher. Priorities are
/// hashes of the names, so its shape depends on what is in it alone.
struct Intervals: Equatable, Sendable {
    private static let none: Int32 = -1

    private struct Node: Equatable, Sendable {
        var id: WatcherID
        var range: KeyRange
        var priority: UInt64
        var left = Intervals.none
        var right = Intervals.none
        /// The highest upper end here or below; nil: one has no end.
        var reach: [UInt8]?
    }

    private var nodes: [Node] = []
    private var free: [Int32] = []
    private var root = Intervals.none

    mutating func insert(_ id: WatcherID, _ range: KeyRange) {
        let priority = Hash64.of([], seed: id.rawValue)
        let node = Node(id: id, range: range, priority: priority, reach: range.upper)
        let place = free.popLast() ?? Int32(nodes.count)
        if Int(place) == nodes.count { nodes.append(node) } else { nodes[Int(place)] = node }
        let (left, right) = split(root, id, range.lower)
        root = merge(merge(left, place), right)
    }

    mutating func remove(_ id: WatcherID, _ range: KeyRange) {
        root = remove(id, range.lower, from: root)
    }

    func match(_ key: Bytes, into found: inout [WatcherID]) {
        match(key, at: root, into: &found)
    }

    private func match(_ key: Bytes, at place: Int32, into found: inout [WatcherID]) {
        guard place != Self.none else { return }
        let node = nodes[Int(place)]
        if let reach = node.reach, reach.span.compared(to: key) <= 0 { return }
        match(key, at: node.left, into: &found)
        guard node.range.lower.span.compared(to: key) <= 0 else { return }
        if node.range.contains(key) { found.append(node.id) }
        match(key, at: node.right, into: &found)
    }

    private func precedes(_ node: Node, _ id: WatcherID, _ lower: [UInt8]) -> Bool {
        let order = node.range.lower.span.compared(to: lower.span)
        return order != 0 ? order < 0 : node.id < id
    }

    /// Those before (lower, id), and the others.
    private mutating func split(
        _ place: Int32, _ id: WatcherID, _ lower: [UInt8]
    ) -> (Int32, Int32) {
        guard place != Self.none else { return (Self.none, Self.none) }
        if precedes(nodes[Int(place)], id, lower) {
            let (left, right) = split(nodes[Int(place)].right, id, lower)
            nodes[Int(place)].right = left
            update(place)
            return (place, right)
        }
        let (left, right) = split(nodes[Int(place)].left, id, lower)
        nodes[Int(place)].left = right
        update(place)
        return (left, place)
    }

    /// All of `left` are before all of `right`.
    private mutating func merge(_ left: Int32, _ right: Int32) -> Int32 {
        if left == Self.none { return right }
        if right == Self.none { return left }
        if nodes[Int(left)].priority > nodes[Int(right)].priority {
            nodes[Int(left)].right = merge(nodes[Int(left)].right, right)
            update(left)
            return left
        }
        nodes[Int(right)].left = merge(left, nodes[Int(right)].left)
        update(right)
        return right
    }

    private mutating func remove(_ id: WatcherID, _ lower: [UInt8], from place: Int32) -> Int32 {
        guard place != Self.none else { return place }
        let node = nodes[Int(place)]
        if node.id == id {
            free.append(place)
            nodes[Int(place)].range = .single([])
            nodes[Int(place)].reach = nil
            return merge(node.left, node.right)
        }
        if precedes(node, id, lower) {
            nodes[Int(place)].right = remove(id, lower, from: node.right)
        } else {
            nodes[Int(place)].left = remove(id, lower, from: node.left)
        }
        update(place)
        return place
    }

    private mutating func update(_ place: Int32) {
        var reach = nodes[Int(place)].range.upper
        for child in [nodes[Int(place)].left, nodes[Int(place)].right] where child != Self.none {
            guard let own = reach, let other = nodes[Int(child)].reach else {
                reach = nil
                break
            }
            if own.span.compared(to: other.span) < 0 { reach = other }
        }
        nodes[Int(place)].reach = reach
    }
}
