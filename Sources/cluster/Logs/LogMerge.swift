internal import Wire

/// Orders the lines of several streams by time. A stream is a number that the caller chooses.
///
/// A line waits for as long as a stream that is still reading its past could bring an earlier one.
package struct LogMerge {
    private struct Item {
        let line: LogLine
        /// Its time, or that of the line before it if that is later.
        let order: UInt64
        let isPast: Bool
    }

    private struct Stream {
        var items: ArraySlice<Item> = []
        var order: UInt64 = 0
        var isAwaited = true
    }

    private var streams: [Stream] = []
    /// The past lines that are kept of each unit; nil for all, and once they have been taken.
    private var tail: Int?

    package init(tail: Int?) { self.tail = tail }

    package mutating func addStream(isAwaited: Bool) -> Int {
        streams.append(Stream(isAwaited: isAwaited))
        return streams.count - 1
    }

    package mutating func add(_ line: LogLine, to stream: Int) {
        streams[stream].order = max(streams[stream].order, line.entry.timeUs)
        streams[stream].items.append(
            Item(line: line, order: streams[stream].order, isPast: streams[stream].isAwaited))
    }

    /// The stream has no more past lines, or has failed.
    package mutating func release(_ stream: Int) { streams[stream].isAwaited = false }

    package var isWaiting: Bool { streams.contains(where: \.isAwaited) }

    /// Whether the stream should pause until its lines have been taken. A tail is taken as a whole.
    package func isAhead(_ stream: Int) -> Bool {
        !streams[stream].items.isEmpty && streams[stream].isAwaited && tail == nil
    }

    package mutating func take() -> [LogLine] {
        guard tail == nil || !isWaiting else { return [] }
        let limit = streams.filter(\.isAwaited).map(\.order).min() ?? .max
        var items: [Item] = []
        for index in streams.indices where !streams[index].items.isEmpty {
            let due = streams[index].items.prefix { $0.order <= limit }
            items += due
            streams[index].items = streams[index].items[due.endIndex...]
            if streams[index].items.isEmpty { streams[index].items = [] }
        }
        items.sort { $0.order < $1.order }
        return (tail.take().map { LogMerge.last($0, of: items) } ?? items).map(\.line)
    }

    private static func last(_ count: Int, of items: [Item]) -> [Item] {
        var seen: [String: Int] = [:]
        return items.reversed().filter { item in
            guard item.isPast else { return true }
            seen[item.line.entry.unit, default: 0] += 1
            return seen[item.line.entry.unit]! <= count
        }.reversed()
    }
}
