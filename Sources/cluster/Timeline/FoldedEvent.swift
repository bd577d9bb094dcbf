package import Base

/// An event with its repeats.
package struct FoldedEvent: Equatable, Sendable {
    /// The latest one.
    package fileprivate(set) var event: TimelineEvent
    package fileprivate(set) var count = 1
    /// When the first one happened, in milliseconds since 1970.
    package let first: Int64

    /// Such as "is running (3 times since …)".
    package var text: String {
        count == 1
            ? event.text
            : "\(event.text) (\(count) times since \(UTC.text(seconds: UInt64(first / 1_000))))"
    }

    package var json: JSON {
        .object(
            (event.json.members ?? []) + [
                .init("count", .integer(Int64(count))), .init("first_time_ms", .integer(first)),
            ])
    }
}

extension Timeline {
    /// A repeat after a longer pause, in milliseconds, stands on its own.
    private static let foldingPause: Int64 = 10 * 60 * 1_000

    /// Folds the repeats of changes in health and placement into their latest one. Nothing is folded
    /// across a request or a change to a unit's file, so that its effects follow it.
    package static func entries(_ events: [TimelineEvent], isFolded: Bool) -> [FoldedEvent] {
        guard isFolded else { return events.map { FoldedEvent(event: $0, first: $0.time) } }
        var folded: [FoldedEvent?] = []
        // The positions of the events that may still repeat, by template or unit and then by content.
        var open: [Substring: [[String]: Int]] = [:]
        for event in events {
            var entry = FoldedEvent(event: event, first: event.time)
            let families = event.units.map { $0.prefix { $0 != "@" } }
            if let family = families.first, event.kind == .health || event.kind == .placement {
                let content = [event.machine, event.text] + event.units
                if let index = open[family, default: [:]].updateValue(
                    folded.count, forKey: content),
                    let earlier = folded[index], event.time - earlier.event.time <= foldingPause
                {
                    entry = FoldedEvent(
                        event: event, count: earlier.count + 1, first: earlier.first)
                    folded[index] = nil
                }
            } else {
                for family in families { open[family] = nil }
            }
            folded.append(entry)
        }
        return folded.compactMap { $0 }
    }
}
