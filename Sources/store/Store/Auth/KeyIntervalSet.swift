internal import Base
internal import MVCC

/// A set of keys stored as sorted, non-adjacent intervals: the union of some permissions' ranges.
struct KeyIntervalSet: Equatable {
    private struct Interval: Equatable {
        var from: [UInt8]
        /// The exclusive end; nil if unbounded.
        var to: [UInt8]?
    }

    private var intervals: [Interval] = []

    init() {}

    init(_ ranges: [KeyRange]) {
        let sorted = ranges.map { Interval(from: KeyIntervalSet.lower($0), to: $0.upper) }
            .sorted { $0.from.span.compared(to: $1.from.span) < 0 }
        for next in sorted {
            guard let last = intervals.last, KeyIntervalSet.reaches(last.to, next.from) else {
                intervals.append(next)
                continue
            }
            precondition(last.from.span.compared(to: next.from.span) <= 0, "intervals are in order")
            intervals[intervals.count - 1].to = KeyIntervalSet.higher(last.to, next.to)
        }
        precondition(intervals.count <= ranges.count, "what touches is one")
    }

    /// Keys are never empty, so an empty lower bound becomes the smallest possible key.
    private static func lower(_ range: KeyRange) -> [UInt8] {
        range.lower.isEmpty ? [0] : range.lower
    }

    private static func reaches(_ end: [UInt8]?, _ key: [UInt8]) -> Bool {
        guard let end else { return true }
        return end.span.compared(to: key.span) >= 0
    }

    private static func higher(_ left: [UInt8]?, _ right: [UInt8]?) -> [UInt8]? {
        precondition(left?.isEmpty != true && right?.isEmpty != true, "no key is empty")
        guard let left, let right else { return nil }
        return left.span.compared(to: right.span) < 0 ? right : left
    }

    var isEmpty: Bool { intervals.isEmpty }

    /// Whether the set contains every possible key.
    var coversAllKeys: Bool { covers(.all) }

    /// Whether the set contains every possible key of the range.
    func covers(_ range: KeyRange) -> Bool {
        let from = KeyIntervalSet.lower(range)
        guard let interval = interval(around: from.span) else { return false }
        precondition(
            interval.from.span.compared(to: from.span) <= 0,
            "the interval begins at the key or before")
        guard let end = interval.to else { return true }
        if range.isSingle { return from.span.compared(to: end.span) < 0 }
        precondition(interval.from.span.compared(to: end.span) < 0, "an interval holds a key")
        guard let upper = range.upper else { return false }
        return upper.span.compared(to: end.span) <= 0
    }

    func covers(key: Bytes) -> Bool {
        guard let interval = interval(around: key) else { return false }
        precondition(
            interval.from.span.compared(to: key) <= 0, "the interval begins at the key or before")
        return interval.to.map { key.compared(to: $0.span) < 0 } ?? true
    }

    /// The last interval that starts at or before `key`.
    private func interval(around key: Bytes) -> Interval? {
        var low = 0
        var high = intervals.count
        while low < high {
            let middle = (low + high) / 2
            let from = intervals[middle].from
            if from.span.compared(to: key) <= 0 {
                low = middle + 1
            } else {
                high = middle
            }
        }
        precondition(low == high, "the search has closed in")
        precondition(low <= intervals.count, "the search stays among the intervals")
        return low == 0 ? nil : intervals[low - 1]
    }
}
